/** The long faults of a targeted scenario, which get a member removed or a lease moved. */
import type { FaultKind } from '../kernel/faults.ts'
import type { Moment } from '../kernel/moments.ts'
import { faultKinds, type PropertyFault } from './constraints.ts'
import { Dice } from './dice.ts'
import { drawGroups } from './incidents.ts'
import type { Plan } from './plan.ts'
import { endMs, firstHosts, latestMs, type Step } from './scenario.ts'

export interface TargetedPlan extends Plan {
  readonly faults: readonly PropertyFault[]
  /** An outage of this length gets a member removed. */
  readonly removalMs: number
  /** Whether outages may begin after `lengthMs`, since nobody has requested that length. */
  readonly mayRunLong: boolean
  /** The length that was requested, or Infinity. */
  readonly latestStartMs: number
  readonly hasBackends: boolean
  /** The moments at which a process may end in a short scenario. */
  readonly aims: readonly Moment[]
}

/** The chance of a further incident of the same kind, of any length. */
export const REPEATED = 0.5
/** The chance that a stopped host is restarted after a long outage. */
const RESTARTED = 0.8
/** The share of scenarios whose outages do not overlap, and the most outages for which that does not take too long. */
const IN_TURN = 0.75
export const MAX_IN_TURN = 4
/** The share of those that begin with {@link pausesAfterSend}, if there is a backend. */
const AFTER_SEND = 0.7
/** How long those pauses wait for a periodic job, with the `lan` settings. */
const JOB_PERIOD_MS = 5000
/** The share that go on with a rolling outage. */
const ROLLING = 0.6
/** Long enough for a default lease to move, with the `lan` settings. */
const ROLLING_MS = 7000
const MAX_ROLLING_HOSTS = 5
/** Repeated by weight. A cut has two directions, and is only in a plan together with a partition. */
const ROLLING_FAULTS: readonly PropertyFault[] = ['pause', 'partition', 'partition', 'cut', 'cut', 'cut', 'cut']
/** The time for a cluster to form and elect a holder, or to recover. */
const SETTLE_MS = 4000

/** Leaves the cluster time to form, since only a member that has joined can be removed. */
export function startTime(dice: Dice, { lengthMs, scale }: Plan): number {
  const earliestMs = Math.min(3000 * scale, lengthMs / 2)
  return Math.min(lengthMs, dice.time(earliestMs, lengthMs))
}

export interface Period {
  readonly host: string
  readonly atMs: number
  readonly forMs: number
}

type Outage = (period: Period, dice: Dice, plan: TargetedPlan) => readonly Step[]

export const OUTAGES: Readonly<Partial<Record<PropertyFault, Outage>>> = {
  partition: (period, dice, plan) => (plan.members === 1 ? [] : partition(drawGroups(dice, period.host, plan), period)),
  crash: stop('crash'),
  exit: stop('exit'),
  vanish: stop('vanish'),
  leave: stop('leave'),
  pause: (period) => [{ ...period, do: 'pause' }],
  blocked: (period) => [{ ...period, do: 'block' }],
  'blocked-service': (period) => [{ ...period, do: 'block-service' }],
  disconnected: (period) => [{ ...period, do: 'disconnect' }],
  held: ({ host, ...times }, _dice, plan) => {
    const to = firstHosts(plan).filter((other) => other !== host)
    return to.length === 0 ? [] : [{ ...times, do: 'hold', from: [host], to }]
  },
  'full-disk': (period, _dice, plan) => firstHosts(plan).map((host) => ({ ...period, host, do: 'full-disk' })),
  'slow-disk': (period, dice, plan) =>
    firstHosts(plan).map((host) => ({ ...period, host, do: 'slow-disk', byMs: dice.scaled(10, 3000) })),
  'new-address': ({ host, atMs }) => [{ atMs, do: 'restart', host, newAddress: true }],
}

/** Steps, and the fault that they belong to. */
interface Phase {
  readonly fault: PropertyFault
  readonly steps: readonly Step[]
}

/**
 * One long outage of each kind. Hosts take turns, because a fault does nothing to a host that is already down. In most
 * scenarios so do the outages, because a cluster with several at once has no majority and does little.
 */
export function outages(
  plan: TargetedPlan,
  without: FaultKind | undefined,
): { readonly steps: readonly Step[]; readonly callsFromMs: number } {
  const dice = new Dice(plan.seed, 'outages')
  const first = dice.whole(0, plan.members - 1)
  const faults = plan.faults.filter((fault) => fault in OUTAGES)
  const periods = faults.map((_, index) => ({
    host: `m${(first + index) % plan.members}`,
    atMs: startTime(dice, plan),
    forMs: dice.time(plan.removalMs, 1.5 * plan.removalMs),
  }))
  const isInTurn = plan.mayRunLong && dice.chance(IN_TURN)
  const formedMs = SETTLE_MS * plan.scale
  const aimed = isInTurn && plan.hasBackends && dice.chance(AFTER_SEND) ? pausesAfterSend(dice, plan, formedMs) : []
  const rolling = isInTurn && dice.chance(ROLLING) ? rollingOutage(dice, plan, endOf(aimed, formedMs)) : []
  const timed = isInTurn ? inTurn(dice, plan, periods, endOf([...aimed, ...rolling], formedMs)) : periods
  const long = faults.map((fault, index) => {
    const period = timed[index] as Period
    const isFirst = aimed.length + rolling.length === 0
    const earlier = fault === 'partition' && isFirst ? earlierPartition(period, dice, plan) : []
    return { fault, steps: [...earlier, ...(OUTAGES[fault]?.(period, dice, plan) ?? [])] }
  })
  const kept = [...aimed, ...rolling, ...long].filter(
    ({ fault }) => !faultKinds([fault]).some((kind) => kind === without),
  )
  return {
    steps: kept.flatMap(({ steps }) => steps),
    callsFromMs: Math.max(0, ...aimed.flatMap(({ steps }) => steps.map(latestMs))),
  }
}

function endOf(phases: readonly Phase[], leastMs: number): number {
  return Math.max(leastMs, ...phases.map(endMs))
}

/** The same periods one after the other, in the order of their starts. */
function inTurn(dice: Dice, plan: Plan, periods: readonly Period[], fromMs: number): readonly Period[] {
  const timed = [...periods]
  let endedMs = fromMs
  for (const [index, period] of [...periods.entries()].sort(([, one], [, other]) => one.atMs - other.atMs)) {
    const atMs = dice.time(endedMs + 1000 * plan.scale, endedMs + SETTLE_MS * plan.scale)
    timed[index] = { ...period, atMs }
    endedMs = atMs + period.forMs
  }
  return timed
}

/**
 * Pauses whichever host sends something by itself, right after it has. That catches a periodic job between its read
 * and its write, a gap that a fault at a set time never hits. There must be no calls meanwhile, or all hosts would pause.
 */
function pausesAfterSend(dice: Dice, plan: TargetedPlan, fromMs: number): readonly Phase[] {
  if (!plan.faults.includes('pause')) return []
  const withinMs = JOB_PERIOD_MS * plan.scale
  const after = { moment: 'send', count: dice.one([1, 1, 2, 3]), withinMs } as const
  const pause = {
    atMs: fromMs + 3000 * plan.scale,
    do: 'pause',
    forMs: ROLLING_MS * plan.scale + withinMs,
    after,
  } as const
  return [{ fault: 'pause', steps: firstHosts(plan).map((host) => ({ ...pause, host })) }]
}

/** Isolates or pauses one host after the other, and so whichever has a role, such as holding a lease. */
function rollingOutage(dice: Dice, plan: TargetedPlan, fromMs: number): readonly Phase[] {
  const faults = ROLLING_FAULTS.filter(
    (fault) => plan.faults.includes(fault) && (plan.members > 1 || fault === 'pause'),
  )
  if (faults.length === 0) return []
  const fault = dice.one(faults)
  const isOutwards = dice.chance(0.5)
  const hosts = firstHosts(plan)
  let endedMs = fromMs + 1000 * plan.scale
  return dice.shuffled(dice.some(hosts, MAX_ROLLING_HOSTS)).map((host) => {
    const atMs = endedMs + dice.time(1000 * plan.scale, 2000 * plan.scale)
    const period = { host, atMs, forMs: dice.time(ROLLING_MS * plan.scale, 1.2 * ROLLING_MS * plan.scale) }
    endedMs = atMs + period.forMs
    if (fault === 'pause') return { fault, steps: [{ ...period, do: 'pause' }] }
    const others = hosts.filter((other) => other !== host)
    return { fault, steps: fault === 'cut' ? cutOff(period, others, isOutwards) : partition([[host]], period) }
  })
}

/** Cuts the links between a host and these peers in one direction. */
export function cutOff({ host, atMs, forMs }: Period, peers: readonly string[], isOutwards: boolean): readonly Step[] {
  const [from, to] = isOutwards ? [[host], peers] : [peers, [host]]
  return [
    { atMs, do: 'cut', from, to },
    { atMs: atMs + forMs, do: 'heal' },
  ]
}

function stop(how: 'crash' | 'exit' | 'vanish' | 'leave'): Outage {
  return ({ host, atMs, forMs }, dice, { removalMs }) => {
    const stopped: Step = { atMs, do: how, host }
    // The first host is the seed that must run in the end.
    const restarts = dice.chance(RESTARTED) || forMs < removalMs || host === 'm0'
    return restarts ? [stopped, { atMs: atMs + forMs, do: 'restart', host }] : [stopped]
  }
}

export function partition(
  groups: readonly (readonly string[])[],
  { atMs, forMs }: Omit<Period, 'host'>,
): readonly Step[] {
  return [
    { atMs, do: 'partition', groups },
    { atMs: atMs + forMs, do: 'heal' },
  ]
}

/** Sometimes one that ends before the long one, which would replace it. */
function earlierPartition({ host, atMs }: Period, dice: Dice, plan: Plan): readonly Step[] {
  const healedMs = dice.time(0, atMs - 2000 * plan.scale)
  if (plan.members === 1 || healedMs === 0 || !dice.chance(REPEATED)) return []
  const fromMs = dice.time(0, healedMs - 1)
  return partition(drawGroups(dice, host, plan), { atMs: fromMs, forMs: healedMs - fromMs })
}
