/** Runs whole commands on a simulated host, beside a cluster of ordinary members, and loses chosen datagrams of that host. */
import { type SimulatedPacket, Simulation } from '../../../sim/index.ts'
import { runProgram } from '../../../src/cli/program.ts'
import { ROLLCALL } from '../../../src/cli/rollcall.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { hostOf, OPERATOR, OPERATOR_OPTIONS } from '../../programs/why/ask.ts'

export const [SEED, PEER, THIRD] = podNames(3)

/** `index` counts the datagrams to and from the command, from 0. */
type Loss = (packet: SimulatedPacket, index: number, elapsedMs: number) => boolean

export interface Setting {
  readonly state?: 'whole' | 'split' | 'crashed' | 'vanished'
  /** The round trip from the command to a member, if it is not that of a LAN. */
  readonly roundTripsMs?: Readonly<Record<string, number>>
  readonly options?: object
}

/** The commands copy their surroundings, which would lose the methods of a class. */
function surroundingsOf(sim: Simulation) {
  const host = sim.surroundingsOf(OPERATOR)
  // As on real sockets, a connected datagram leaves after the plain ones of the same turn.
  const bind = async (...given: Parameters<typeof host.bind>) => {
    const transport = await host.bind(...given)
    const sendConnected = transport.sendConnected.bind(transport)
    transport.sendConnected = (...sent) => void host.timer(1, () => sendConnected(...sent), { unref: false })
    return transport
  }
  const methods = Object.getOwnPropertyNames(Object.getPrototypeOf(host)).filter(
    (name) => typeof Object.getOwnPropertyDescriptor(Object.getPrototypeOf(host), name)?.value === 'function',
  )
  return {
    randomness: host.randomness,
    ...Object.fromEntries(methods.map((name) => [name, host[name].bind(host)])),
    bind,
  }
}

export class Operator implements AsyncDisposable {
  readonly sim: Simulation
  /** Replaces parts of the command's surroundings. */
  overrides: (surroundings) => object = () => ({})
  /** Ends `watch`. */
  readonly interruption = new AbortController()
  #onPacket: ((packet: SimulatedPacket) => boolean) | undefined
  #warnings: string[] = []

  private constructor(options: object) {
    this.sim = new Simulation({
      seed: 1,
      members: [SEED, PEER, THIRD],
      checks: false,
      options: (host) =>
        host === OPERATOR ? OPERATOR_OPTIONS : { ...ordinaryOptions(host), cluster: 'shop', ...options },
    })
    this.sim.on('warning', (host, { code }) => void this.#warnings.push(`${host}: ${code}`))
    this.sim.on('packet', (packet) =>
      [packet.from, packet.to].includes(OPERATOR) && this.#onPacket?.(packet) ? 'drop' : 'pass',
    )
  }

  /** A fault befalls {@link THIRD}. The command reaches both sides of a split. */
  static async beside({ state = 'whole', roundTripsMs = {}, options = {} }: Setting = {}): Promise<Operator> {
    const operator = new Operator(options)
    const { sim } = operator
    await sim.runUntil(() => sim.converged())
    sim.add(OPERATOR)
    // Constant latencies keep the order of the datagrams from run to run.
    for (const [index, name] of [SEED, PEER, THIRD].entries()) {
      const latencyMs = (roundTripsMs[name] ?? 0.7 + index / 9) / 2
      sim.link(OPERATOR, name, { latencyMs })
      sim.link(name, OPERATOR, { latencyMs })
    }
    await sim.run(7310)
    if (state === 'split') sim.cut([SEED, PEER], [THIRD], { both: true })
    if (state === 'crashed') sim.crash(THIRD)
    if (state === 'vanished') sim.vanish(THIRD)
    if (state === 'whole') return operator
    await sim.runUntil(() => sim.cluster(SEED).size === 2 && sim.cluster(PEER).size === 2, { withinMs: 120_000 })
    if (state === 'split') await sim.runUntil(() => sim.cluster(THIRD).size === 1, { withinMs: 120_000 })
    await sim.run(11_700)
    return operator
  }

  /** `seeds` are names of members, each with an optional `:port`. Other seeds go into `words`. The key comes from `ROLLCALL_KEY`. */
  async run(words: readonly string[], seeds: readonly string[] = [SEED], isLost: Loss = () => false) {
    const { sim } = this
    const beganMs = sim.now
    const run = { output: '', errors: '', datagrams: 0, lost: [] as string[] }
    this.#warnings = []
    this.#onPacket = (packet) => {
      const loses = isLost(packet, run.datagrams++, sim.now - beganMs)
      if (loses) run.lost.push(`${packet.kind} from ${packet.from} to ${packet.to}`)
      return loses
    }
    const flags = words.includes('--cluster') ? [] : ['--cluster', 'shop']
    const surroundings = surroundingsOf(sim)
    const status = await sim.settle(
      runProgram(
        ROLLCALL,
        [...words, ...seeds.map((seed) => seed.replace(/^[^:]+/, (name) => hostOf(sim, name))), ...flags],
        {
          output: { write: (text) => (run.output += text) },
          errors: { write: (text) => (run.errors += text) },
          program: 'rollcall',
          now: () => sim.now,
          interruption: () => this.interruption.signal,
          surroundings: { ...surroundings, ...this.overrides(surroundings) },
        },
      ),
    )
    const tookMs = sim.now - beganMs
    this.#onPacket = undefined
    // Its last datagrams arrive, and must not count as those of the next command.
    await sim.run(1130)
    const text = (run.output + run.errors).replaceAll(/\s+/g, ' ')
    return { ...run, text, status, tookMs, warnings: this.#warnings }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.sim[Symbol.asyncDispose]()
  }
}
