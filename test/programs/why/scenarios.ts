/** Generated scenarios with a fault, a load and a past, and what `rollcall why` makes of them. */
import { Simulation } from '../../../sim/index.ts'
import { Streams } from '../../../sim/kernel/random.ts'
import type { Explanation } from '../../../src/cli/why/explanations.ts'
import { below, fraction } from '../../../src/protocol/tools/random.ts'
import { ordinaryMetadata, podName, podNames } from '../../ordinary.ts'
import { askWhy, hostOf, OPERATOR, OPERATOR_OPTIONS } from './ask.ts'

const KEY = Buffer.alloc(32, 'why').toString('base64')
const OTHER_KEY = Buffer.alloc(32, 'not').toString('base64')
const JOINER = podName(99)
const HUNG_AFTER_MS = 6100

interface Stage {
  readonly sim: Simulation
  readonly victim: string
  /** Every other host, the operator's included. */
  readonly others: readonly string[]
  /** The victim, and up to half of the members with it. */
  readonly zone: readonly string[]
  readonly members: readonly string[]
  readonly forMs: number
}

interface Fault {
  /** The explanations that name it. */
  readonly is: readonly Explanation[]
  /** The victim's options. */
  readonly options?: object
  /** The victim is a new host, and the question is about its address. */
  readonly joins?: true
  readonly leastMembers?: number
  /** The victim's peers rotate to this key. */
  readonly newKey?: string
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
  split: {
    is: ['partition'],
    leastMembers: 4,
    inject(stage) {
      const rest = stage.members.filter((host) => !stage.zone.includes(host))
      cut(stage, stage.zone, rest)
      stage.sim.cut(rest, stage.zone)
    },
  },
  'lost zone': {
    is: ['machine-lost'],
    leastMembers: 4,
    inject({ sim, zone }) {
      for (const host of zone) sim.vanish(host)
    },
  },
  'crash loop': {
    is: ['restarted', 'killed'],
    inject({ sim, victim, forMs }) {
      for (const share of [0, 0.25, 0.5]) {
        sim.at(sim.now + share * forMs, () => sim.crash(victim))
        sim.at(sim.now + share * forMs + (forMs % 2000), () => sim.restart(victim))
      }
    },
  },
  'missed key': {
    is: ['wrong-key'],
    newKey: OTHER_KEY,
    inject({ sim, victim, members, forMs }) {
      const rotate = (hosts: readonly string[]): void => {
        for (const step of ['add', 'use'] as const) for (const host of hosts) sim.cluster(host).keys[step](OTHER_KEY)
      }
      rotate(members.filter((host) => host !== victim))
      sim.at(sim.now + forMs, () => rotate([victim]))
    },
  },
  'taken name': { is: ['name-taken'], joins: true, options: { name: podName(0) } },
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

/** Each is over within 13 seconds. */
const EARLIER_INCIDENTS: readonly ((sim: Simulation, host: string) => void)[] = [
  (sim, host) => sim.restart(host),
  (sim, host) => sim.pause(host, 9300),
  (sim, host) => sim.blockService(host, 1700),
  (sim, host) => {
    sim.partition([host])
    sim.at(sim.now + 12_700, () => sim.heal())
  },
]

/** Short requests that take this share of a core. */
async function serve(sim: Simulation, host: string, share: number, forMs: number): Promise<void> {
  for (let ms = 0; ms < forMs; ms += 50) {
    sim.blockService(host, 50 * share)
    await sim.run(50)
  }
}

/** Faults take turns, and everything else is drawn from the seed. */
export async function play(seed: number) {
  const [name, fault] = Object.entries(FAULTS)[seed % Object.keys(FAULTS).length]!
  const random = new Streams(seed).open('host', OPERATOR, 0, 'timing')
  const between = (least: number, most: number): number => least + fraction(random) * (most - least)
  const isLarge = below(random, 25) === 0
  const size = Math.max(fault.leastMembers ?? 0, isLarge ? 30 + below(random, 21) : 2 + below(random, 11))
  const members = podNames(size)
  const victim = fault.joins ? JOINER : members[below(random, members.length)]!
  const peers = members.filter((host) => host !== victim)
  const zone =
    fault.leastMembers === undefined ? [victim] : [victim, ...peers.slice(-1 - below(random, (size >> 1) - 1))]
  const [hasDefaultNames, hasLoad, hasPast, hasRestarts] = Array.from({ length: 4 }, () => below(random, 3) === 0)
  const naming = hasDefaultNames && name !== 'taken name' && { name: undefined }
  let key = below(random, 2) === 0 || fault.newKey !== undefined ? KEY : undefined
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
        : {
            keys: key,
            metadata: ordinaryMetadata(host),
            allow,
            thread: threaded.has(host),
            ...naming,
            ...(host === victim && fault.options),
          },
  })
  await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  await sim.run(between(1000, 4000))
  if (hasPast) {
    const host = fault.joins || below(random, 2) === 0 ? peers[below(random, peers.length)]! : victim
    EARLIER_INCIDENTS[below(random, EARLIER_INCIDENTS.length)]!(sim, host)
    await sim.run(between(25_000, 45_000))
    await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  }
  if (hasLoad && !fault.joins) await serve(sim, victim, between(0.2, 0.95), between(1500, 3000))
  sim.add(OPERATOR)
  if (fault.joins) sim.add(JOINER)

  const forMs = between(12_000, 20_000)
  fault.inject?.({ sim, victim, zone, members, forMs, others: sim.hosts.filter((host) => host !== victim) })
  key = fault.newKey ?? key
  // One question in four comes while the fault lasts.
  const isOver = below(random, 4) > 0
  await sim.run(fault.joins ? between(2000, 6000) : isOver ? forMs + between(5000, 15_000) : forMs - 1700)
  if (hasRestarts && isOver && !fault.joins) {
    // The seeds come first. One witness remains.
    for (const host of peers
      .filter((each) => !zone.includes(each))
      .slice(0, -1)
      .slice(0, 4)) {
      sim.leave(host)
      await sim.run(between(1200, 2000))
      sim.restart(host)
      await sim.run(between(2000, 4000))
    }
  }
  const answer = await askWhy(sim, fault.joins ? hostOf(sim, JOINER) : victim, members.slice(0, 4), key)
  const isNamed = answer.fits.some((fit) => fault.is.includes(fit))
  return { seed, fault: name, ...answer, isNamed, isCertain: answer.fits.length === 1 }
}
