/** Generated scenarios with one fault each, and what `rollcall why` makes of them. */
import { Simulation } from '../../../sim/index.ts'
import { Streams } from '../../../sim/kernel/random.ts'
import type { Explanation } from '../../../src/cli/why/verdict.ts'
import { below, fraction } from '../../../src/protocol/tools/random.ts'
import { askWhy, hostOf, OPERATOR, OPERATOR_OPTIONS } from './ask.ts'

const KEY = Buffer.alloc(32, 'why').toString('base64')
const OTHER_KEY = Buffer.alloc(32, 'not').toString('base64')
const JOINER = 'joiner'
const HUNG_AFTER_MS = 6100

interface Stage {
  readonly sim: Simulation
  readonly victim: string
  /** Every other host, the operator's included. */
  readonly others: readonly string[]
  readonly forMs: number
}

interface Fault {
  /** The explanations that name it. */
  readonly is: readonly Explanation[]
  /** The victim's options. */
  readonly options?: object
  /** The victim is a new host, and the question is about its address. */
  readonly joins?: true
  readonly inject?: (stage: Stage) => void
}

function cut({ sim, forMs }: Stage, from: readonly string[], to: readonly string[]): void {
  sim.cut(from, to)
  sim.at(sim.now + forMs, () => sim.heal())
}

/** As a REJECT rule does: the port refuses, while the process runs on and can send. */
function reject({ sim, victim, forMs }: Stage): void {
  const { machine } = sim.memberOf(victim)!
  const listener = machine.listenerAt(7390, machine.address)!
  machine.release(7390, listener)
  sim.at(sim.now + forMs, () => machine.listen('0.0.0.0', 7390, listener))
}

export const FAULTS: Readonly<Record<string, Fault>> = {
  leave: { is: ['left'], inject: ({ sim, victim }) => sim.leave(victim) },
  exit: { is: ['exited'], inject: ({ sim, victim }) => sim.exit(victim) },
  kill: { is: ['killed'], inject: ({ sim, victim }) => sim.crash(victim) },
  restart: {
    is: ['restarted', 'killed'],
    inject({ sim, victim, forMs }) {
      sim.crash(victim)
      sim.at(sim.now + (forMs % 4000), () => sim.restart(victim))
    },
  },
  vanish: { is: ['machine-lost'], inject: ({ sim, victim }) => sim.vanish(victim) },
  pause: { is: ['frozen'], inject: ({ sim, victim, forMs }) => sim.pause(victim, forMs) },
  'blocked loop': {
    is: ['busy'],
    options: { thread: false },
    inject: ({ sim, victim, forMs }) => sim.blockService(victim, forMs),
  },
  hang: {
    is: ['hung'],
    options: { thread: true, hungAfterMs: HUNG_AFTER_MS },
    inject: ({ sim, victim, forMs }) => sim.blockService(victim, forMs),
  },
  'firewall drop': {
    is: ['dropped'],
    inject(stage) {
      cut(stage, stage.others, [stage.victim])
      stage.sim.cut([stage.victim], stage.others)
    },
  },
  'firewall reject': { is: ['rejected'], inject: reject },
  'inbound cut': { is: ['dropped'], inject: (stage) => cut(stage, stage.others, [stage.victim]) },
  'outbound cut': { is: ['dropped'], inject: (stage) => cut(stage, [stage.victim], stage.others) },
  'wrong key': { is: ['wrong-key'], joins: true, options: { keys: OTHER_KEY } },
  'wrong cluster': { is: ['wrong-cluster'], joins: true, options: { cluster: 'staging' } },
  'not allowed': {
    is: ['not-allowed'],
    joins: true,
    inject: ({ sim }) => sim.addresses(JOINER, ['10.77.0.1']),
  },
  'blocked port': {
    is: ['never-arrived'],
    joins: true,
    inject: ({ sim, others }) => sim.cut([JOINER], others),
  },
  'blocked replies': {
    is: ['replies-dropped'],
    joins: true,
    inject: ({ sim, others }) => sim.cut(others, [JOINER]),
  },
}

/** Faults take turns, and everything else is drawn from the seed. */
export async function play(seed: number) {
  const [name, fault] = Object.entries(FAULTS)[seed % Object.keys(FAULTS).length]!
  const random = new Streams(seed).open('host', OPERATOR, 0, 'timing')
  const between = (least: number, most: number): number => least + fraction(random) * (most - least)
  const isLarge = below(random, 25) === 0
  const members = Array.from({ length: isLarge ? 30 + below(random, 21) : 2 + below(random, 11) }, (_, n) => `m${n}`)
  const victim = fault.joins ? JOINER : members[below(random, members.length)]!
  const key = below(random, 2) === 0 ? KEY : undefined
  const threaded = new Set([...members, JOINER].filter(() => below(random, 4) === 0))
  const allow = name === 'not allowed' ? ['10.0.0.0/16'] : undefined
  await using sim = new Simulation({
    seed,
    members,
    checks: false,
    network: { latencyMs: [0.2, between(1, 20)], loss: below(random, 2) * between(0, 0.05) },
    clocks: () => ({ aheadMs: Math.round(between(-30_000, 30_000)), upForMs: between(0, 1e9) }),
    options: (host) =>
      host === OPERATOR
        ? OPERATOR_OPTIONS
        : { keys: key, allow, thread: threaded.has(host), ...(host === victim && fault.options) },
  })
  await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  await sim.run(between(1000, 4000))
  sim.add(OPERATOR)
  if (fault.joins) sim.add(JOINER)

  const forMs = between(12_000, 20_000)
  fault.inject?.({ sim, victim, forMs, others: sim.hosts.filter((host) => host !== victim) })
  // One question in four comes while the fault lasts.
  const isOver = below(random, 4) > 0
  await sim.run(fault.joins ? between(2000, 6000) : isOver ? forMs + between(5000, 15_000) : forMs - 1700)
  const answer = await askWhy(sim, fault.joins ? hostOf(sim, JOINER) : victim, members.slice(0, 3), key)
  const isNamed = answer.fits.some((fit) => fault.is.includes(fit))
  return { seed, fault: name, ...answer, isNamed, isCertain: answer.fits.length === 1 }
}
