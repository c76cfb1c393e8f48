/** Plays a situation on a build's simulator. Members and pools are the real ones; the backends' services are a model. */
import type { Simulation } from '../../../sim/index.ts'
import { fork } from '../../../sim/kernel/random.ts'
import type { Pool } from '../../../src/index.ts'
import { below, fraction, type Random } from '../../../src/protocol/tools/random.ts'
import { type OrdinaryMetadata, ordinaryMetadata, ordinaryOptions, podName, podNames } from '../../ordinary.ts'
import { arrivalTimes, KEEP_FAILED_MS } from '../bench/pool-load.ts'
import type { Change, Reply, Situation } from './situation.ts'

const SETTLE_MS = 1500
/** A call that is still open so long after the load has ended is lost. */
const DRAIN_MS = 2500
const ERROR_MS = 2
const KEYS = 5000

/** A scored call. */
export interface Call {
  /** The backend of its first try, if it had one. */
  backend?: number
  /** Undefined if it is lost. */
  ms?: number
}

interface Client {
  readonly backend: number
  readonly second: number
}

export async function play(simulator: typeof Simulation, situation: Situation, seed: number): Promise<Call[]> {
  return new Run(simulator, situation, seed).play()
}

class Run {
  readonly #situation: Situation
  readonly #seed: number
  readonly #sim: Simulation<undefined, OrdinaryMetadata>
  readonly #callers: readonly string[]
  readonly #backends: string[]
  readonly #crashed = new Set<number>()
  /** For each backend, when its accepted calls end. */
  readonly #queues: number[][] = []
  readonly #calls: Call[] = []

  constructor(simulator: typeof Simulation, situation: Situation, seed: number) {
    const members = podNames(situation.callers + situation.backends)
    this.#situation = situation
    this.#seed = seed
    this.#callers = members.slice(0, situation.callers)
    this.#backends = members.slice(situation.callers)
    const options = (name: string) => ({ ...ordinaryOptions(name), metadata: this.#metadataOf(name) })
    this.#sim = new simulator({ seed, members, warm: true, checks: false, options })
  }

  async play(): Promise<Call[]> {
    const { perSecond, seconds, changes = [] } = this.#situation
    const sim = this.#sim
    try {
      await sim.run(SETTLE_MS)
      const pools = this.#callers.map((name) => this.#poolOf(name))
      const times = [...arrivalTimes(fork(this.#seed, 'arrivals'), perSecond, 0, seconds * 1000)]
      // Each call has its own random numbers, so that it meets the same luck in every build.
      for (const [index, atMs] of times.entries())
        sim.at(SETTLE_MS + atMs, () => this.#call(pools, fork(this.#seed, 'call', index)))
      for (const change of changes) sim.at(SETTLE_MS + change.second * 1000, () => this.#apply(change))
      await sim.run(seconds * 1000 + DRAIN_MS)
      return this.#calls
    } finally {
      await sim[Symbol.asyncDispose]()
    }
  }

  get #second(): number {
    return (this.#sim.now - SETTLE_MS) / 1000
  }

  #metadataOf(name: string): OrdinaryMetadata {
    const backend = this.#backends.indexOf(name)
    const weight = this.#situation.weights?.[backend] ?? 1
    return { ...ordinaryMetadata(name), role: backend < 0 ? 'storefront' : 'api', weight }
  }

  #poolOf(caller: string): Pool<Client, OrdinaryMetadata> {
    const { timeoutMs, weights, keepsFailed } = this.#situation
    return this.#sim.cluster(caller).pool<Client>({
      endpoint: ({ name, metadata }) => (metadata?.role === 'api' ? name : undefined),
      open: (name) => ({ backend: this.#backends.indexOf(name), second: this.#second }),
      weight: weights && (({ metadata }) => metadata?.weight ?? 0),
      timeoutMs,
      keepFailedMs: keepsFailed ? KEEP_FAILED_MS : undefined,
    })
  }

  #apply(change: Change): void {
    switch (change.type) {
      case 'add': {
        const name = podName(this.#callers.length + this.#backends.length)
        this.#backends.push(name)
        return this.#sim.add(name)
      }
      case 'crash':
        this.#crashed.add(change.backend)
        return this.#sim.crash(this.#backends[change.backend])
      case 'weigh': {
        const name = this.#backends[change.backend]
        return void this.#sim.cluster(name).setMetadata({ ...this.#metadataOf(name), weight: change.weight })
      }
      case 'block-gossip':
        return this.#sim.cut(this.#callers, this.#backends, { both: true, protocol: 'udp' })
      case 'heal':
        return this.#sim.heal()
      default:
        return change satisfies never
    }
  }

  #call(pools: readonly Pool<Client, OrdinaryMetadata>[], random: Random): void {
    const { reply, bad, hasKeys, retry, abortAfterMs, fromSecond } = this.#situation
    const chance = (probability: number): boolean => fraction(random) < probability
    const pool = pools[below(random, pools.length)]
    const key = hasKeys ? below(random, KEYS) : undefined
    const badReply = bad !== undefined && chance(bad.share) ? bad.reply : undefined
    const signal = abortAfterMs === undefined ? undefined : this.#abortAfter(abortAfterMs)
    const beganAt = this.#sim.now
    const call: Call = {}
    if (badReply === undefined && this.#second >= fromSecond) this.#calls.push(call)

    const send = async ({ backend, second: clientSecond }: Client): Promise<void> => {
      call.backend ??= backend
      if (!this.#crashed.has(backend))
        await this.#serve(backend, badReply ?? reply({ backend, second: this.#second, clientSecond, chance }), random)
      // A crash also resets the calls that were open.
      if (this.#crashed.has(backend)) await this.#fail()
    }
    pool.run(send, { key, retry, signal }).then(
      () => (call.ms = this.#sim.now - beganAt),
      () => {},
    )
  }

  #serve(backend: number, reply: Reply, random: Random): Promise<void> {
    const [{ queue, workers = 1 }, { now }] = [this.#situation, this.#sim]
    if (reply === 'error') return this.#fail()
    if (reply === 'hang') return new Promise(() => {})
    if ('waitMs' in reply) return this.#until(now + reply.waitMs)
    const workMs = reply.workMs * (0.5 + fraction(random))
    const endAt = (atMs: number) => (reply.fails ? this.#until(atMs).then(() => this.#fail()) : this.#until(atMs))
    if (queue === undefined) return endAt(now + workMs)

    const ends = (this.#queues[backend] ?? []).filter((at) => at > now)
    if (ends.length >= queue + workers) return this.#fail()
    const end = (ends.at(-workers) ?? now) + workMs
    this.#queues[backend] = [...ends, end].sort((one, other) => one - other)
    return endAt(end)
  }

  async #fail(): Promise<never> {
    await this.#until(this.#sim.now + ERROR_MS)
    throw new Error('status 503')
  }

  #until(atMs: number): Promise<void> {
    return new Promise((resolve) => this.#sim.at(atMs, resolve))
  }

  #abortAfter(ms: number): AbortSignal {
    const controller = new AbortController()
    this.#sim.at(this.#sim.now + ms, () => controller.abort())
    return controller.signal
  }
}
