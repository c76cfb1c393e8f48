/**
 * Generates the scenarios of property tests. A swarm has thousands of runs, so `drawScenario` can leave each fault to chance. A test has
 * a few dozen, so here most scenarios contain every requested fault, and outages last until the failure detector reacts.
 */
import { suspicionSpan } from '../../src/protocol/settings/formulas.ts'
import type { Settings } from '../../src/protocol/settings/settings.ts'
import { FAULT_KINDS, type FaultKind } from '../kernel/faults.ts'
import type { Moment } from '../kernel/moments.ts'
import type { LinkOptions } from '../network/link-options.ts'
import { type Application, assemble } from './assemble.ts'
import { faultKinds, PROPERTY_FAULTS, type PropertyFault } from './constraints.ts'
import { Dice } from './dice.ts'
import { drawClock, linkFaults } from './environment.ts'
import { drawAimed, drawGroups, INCIDENTS, namesake, seedThatRuns } from './incidents.ts'
import type { Plan } from './plan.ts'
import { endMs, firstHosts, type Scenario, type Step } from './scenario.ts'
import type { Workload } from './workload.ts'

export interface Target extends Application, Workload {
  readonly members: number
  /** Those of the members, at least one. The slowest determine how long outages last. */
  readonly settings: readonly Settings[]
  readonly faults: readonly PropertyFault[]
  readonly lengthAtMostMs?: number | undefined
  readonly moments?: readonly Moment[] | undefined
  readonly namesakes?: boolean | undefined
  /** A kind of fault to leave out of the scenario, whose other faults stay where they are. */
  readonly without?: FaultKind | undefined
}

interface TargetedPlan extends Plan {
  readonly faults: readonly PropertyFault[]
  /** An outage of this length gets a member removed. */
  readonly removalMs: number
  /** Whether outages may begin after `lengthMs`, since nobody has asked for that length. */
  readonly mayRunLong: boolean
}

/** The share of scenarios with a given fault. The rest show bugs that this fault would hide. */
const INCLUDED = 0.9
/** The chance of a further incident of the same kind, of any length. */
const REPEATED = 0.5
/** The chance that a stopped host is restarted. */
const RESTARTED = 0.8
/** The share of scenarios whose outages do not overlap, and the most outages for which that does not take too long. */
const IN_TURN = 0.75
const MAX_IN_TURN = 4
/** The share of those that begin with a rolling outage. */
const ROLLING = 0.6
/** Long enough for a default lease to move, with the `lan` settings. */
const ROLLING_MS = 7000
const MAX_ROLLING_HOSTS = 5
/** The time for a cluster to form and elect a holder, or to recover. */
const SETTLE_MS = 4000
/** Probe intervals to allow for an unreachable member to become suspected. */
const PROBES_TO_SUSPECT = 5
/** Some incidents do not apply to every host or time, and are generated again up to this often. */
const ATTEMPTS = 10

/** Faults that only show as the consequence of another. */
const PREREQUISITES: Readonly<Partial<Record<PropertyFault, PropertyFault>>> = {
  cut: 'partition',
  buffer: 'pause',
  refused: 'crash',
}

export function targetedScenario(seed: number, target: Target): Scenario {
  const plan = planFor(seed, target)
  const incidents = [
    ...outages(plan, target.without),
    ...randomIncidents(plan),
    ...addedHosts(plan),
    ...drawAimed(plan),
  ]
  const network = faultyLinks(plan)
  // Calls and link faults go on through the recovery from the last outage.
  const whole = { ...plan, lengthMs: Math.max(plan.lengthMs, endMs({ steps: incidents })) + 2000 * plan.scale }
  const steps = [...incidents, ...seedThatRuns(whole, incidents)]
  if (network !== undefined) steps.push({ atMs: whole.lengthMs, do: 'heal' })
  return assemble(whole, { network, ...faultyMachines(plan), steps }, target)
}

function planFor(seed: number, target: Target): TargetedPlan {
  const { members, settings, moments = [], namesakes = false } = target
  const faults = chosenFaults(seed, target.faults)
  const probeIntervalMs = Math.max(...settings.map((one) => one.probeIntervalMs))
  const suspicionMs = Math.max(...settings.map((one) => suspicionSpan(one, members).mostMs))
  const removalMs = Math.ceil(PROBES_TO_SUSPECT * probeIntervalMs + suspicionMs)
  const outageCount = faults.filter((fault) => fault in OUTAGES).length
  return {
    seed,
    members,
    moments,
    namesakes,
    faults,
    removalMs,
    mayRunLong: target.lengthAtMostMs === undefined && outageCount <= MAX_IN_TURN,
    lengthMs: target.lengthAtMostMs ?? removalMs * Math.max(1, outageCount),
    scale: probeIntervalMs / 1000,
    kinds: new Set(FAULT_KINDS.filter((kind) => faults.includes(kind) && kind !== target.without)),
    hasService: true,
    forcesLayout: true,
  }
}

function chosenFaults(seed: number, requested: readonly PropertyFault[]): readonly PropertyFault[] {
  const included = requested.filter((fault) => new Dice(seed, 'include', fault).chance(INCLUDED))
  const chosen = (included.length === 0 ? requested : included).flatMap((fault) => [fault, PREREQUISITES[fault]])
  return PROPERTY_FAULTS.filter((fault) => chosen.includes(fault))
}

/** Leaves the cluster time to form, since only a member that has joined can be removed. */
function startTime(dice: Dice, { lengthMs, scale }: Plan): number {
  const earliestMs = Math.min(3000 * scale, lengthMs / 2)
  return Math.min(lengthMs, dice.round(earliestMs, lengthMs, 100 * scale))
}

interface Period {
  readonly host: string
  readonly atMs: number
  readonly forMs: number
}

type Outage = (period: Period, dice: Dice, plan: Plan) => readonly Step[]

const OUTAGES: Readonly<Partial<Record<PropertyFault, Outage>>> = {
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

/**
 * One long outage of each kind. Hosts take turns, because a fault does nothing to a host that is already down. In most
 * scenarios so do the outages, because a cluster with several at once has no majority and does little.
 */
function outages(plan: TargetedPlan, without: FaultKind | undefined): readonly Step[] {
  const dice = new Dice(plan.seed, 'outages')
  const first = dice.whole(0, plan.members - 1)
  const faults = plan.faults.filter((fault) => fault in OUTAGES)
  const periods = faults.map((_, index) => ({
    host: `m${(first + index) % plan.members}`,
    atMs: startTime(dice, plan),
    forMs: dice.round(plan.removalMs, 1.5 * plan.removalMs, 100 * plan.scale),
  }))
  const isInTurn = plan.mayRunLong && dice.chance(IN_TURN)
  const rolling = isInTurn && dice.chance(ROLLING) ? rollingOutages(dice, plan) : []
  const timed = isInTurn ? inTurn(dice, plan, periods, rolling.at(-1)?.period) : periods
  const all = faults.map((fault, index) => {
    const period = timed[index] as Period
    const earlier = fault === 'partition' && rolling.length === 0 ? earlierPartition(period, dice, plan) : []
    return { fault, steps: [...earlier, ...(OUTAGES[fault]?.(period, dice, plan) ?? [])] }
  })
  return [...rolling, ...all].flatMap(({ fault, steps }) =>
    faultKinds([fault]).some((kind) => kind === without) ? [] : steps,
  )
}

/** The same periods one after the other, in the order of their starts. */
function inTurn(dice: Dice, plan: Plan, periods: readonly Period[], after: Period | undefined): readonly Period[] {
  const timed = [...periods]
  let endedMs = after === undefined ? SETTLE_MS * plan.scale : after.atMs + after.forMs
  for (const [index, period] of [...periods.entries()].sort(([, one], [, other]) => one.atMs - other.atMs)) {
    const atMs = dice.round(endedMs + 1000 * plan.scale, endedMs + SETTLE_MS * plan.scale, 100 * plan.scale)
    timed[index] = { ...period, atMs }
    endedMs = atMs + period.forMs
  }
  return timed
}

/** Isolates or pauses one host after the other, and so whichever has a role, such as holding a lease. */
function rollingOutages(
  dice: Dice,
  plan: TargetedPlan,
): readonly { fault: PropertyFault; period: Period; steps: readonly Step[] }[] {
  const faults = plan.faults.filter((fault) => fault === 'pause' || (fault === 'partition' && plan.members > 1))
  if (faults.length === 0) return []
  const fault = faults.includes('partition') && dice.chance(0.7) ? 'partition' : dice.one(faults)
  const forMs = ROLLING_MS * plan.scale
  return dice.some(firstHosts(plan), MAX_ROLLING_HOSTS).map((host, index) => {
    const atMs = 1.5 * SETTLE_MS * plan.scale + index * (forMs + 1000 * plan.scale)
    const period = { host, atMs, forMs }
    const steps: readonly Step[] = fault === 'pause' ? [{ ...period, do: 'pause' }] : partition([[host]], period)
    return { fault, period, steps }
  })
}

function stop(how: 'crash' | 'exit' | 'vanish' | 'leave'): Outage {
  return ({ host, atMs, forMs }, dice) => {
    const stopped: Step = { atMs, do: how, host }
    return dice.chance(RESTARTED) ? [stopped, { atMs: atMs + forMs, do: 'restart', host }] : [stopped]
  }
}

function partition(groups: readonly (readonly string[])[], { atMs, forMs }: Omit<Period, 'host'>): readonly Step[] {
  return [
    { atMs, do: 'partition', groups },
    { atMs: atMs + forMs, do: 'heal' },
  ]
}

/** Sometimes one that ends before the long one, which would replace it. */
function earlierPartition({ host, atMs }: Period, dice: Dice, plan: Plan): readonly Step[] {
  const healedMs = dice.round(0, atMs - 2000 * plan.scale, 100 * plan.scale)
  if (plan.members === 1 || healedMs === 0 || !dice.chance(REPEATED)) return []
  const fromMs = dice.round(0, healedMs - 1, 100 * plan.scale)
  return partition(drawGroups(dice, host, plan), { atMs: fromMs, forMs: healedMs - fromMs })
}

/** The incidents of `drawScenario`, which are often brief: at least one of each kind that has no outage. */
function randomIncidents(plan: TargetedPlan): readonly Step[] {
  // An address is only reused after a crash.
  const withCrashes = { ...plan, kinds: new Set<FaultKind>([...plan.kinds, 'crash']) }
  return Object.entries(INCIDENTS).flatMap(([name, { kind, draw }]) => {
    if (kind === undefined || name === 'partition' || !plan.kinds.has(kind)) return []
    const dice = new Dice(plan.seed, name)
    const count = (kind in OUTAGES ? 0 : 1) + (dice.chance(REPEATED) ? 1 : 0)
    const attempts = Array.from({ length: ATTEMPTS }, () =>
      draw(dice, dice.one(firstHosts(plan)), startTime(dice, plan), withCrashes),
    )
    const steps = attempts
      .filter((attempt) => attempt.length > 0)
      .slice(0, count)
      .flat()
    // Healing a one-way cut would also open the partition, so cuts last until the next full heal.
    return steps.filter((step) => step.do !== 'heal')
  })
}

function addedHosts(plan: TargetedPlan): readonly Step[] {
  if (!plan.faults.includes('add')) return namesake(plan, 0)
  const atMs = startTime(new Dice(plan.seed, 'add'), plan)
  return [{ atMs, do: 'add', host: `m${plan.members}` }, ...namesake(plan, 1)]
}

/** A small cluster has few links and sends little, so the milder limits of `drawScenario` would never be reached. */
function faultyLinks(plan: Plan): LinkOptions | undefined {
  const dice = new Dice(plan.seed, 'limits')
  const links = { ...linkFaults(plan, 'network', 1) }
  if (links.mtu !== undefined) links.mtu = dice.round(100, 160, 10)
  if (links.slowPairs !== undefined) links.slowPairs = { ...links.slowPairs, share: 0.5 }
  return Object.keys(links).length === 0 ? undefined : links
}

function faultyMachines(plan: Plan): Pick<Scenario, 'clocks' | 'receiveBufferBytes'> {
  const dice = new Dice(plan.seed, 'machines')
  const skewed = dice.some(firstHosts(plan), dice.whole(1, plan.members))
  return {
    clocks: plan.kinds.has('clock-offset')
      ? Object.fromEntries(skewed.map((host) => [host, drawClock(dice)]))
      : undefined,
    receiveBufferBytes: plan.kinds.has('buffer') ? dice.round(2000, 8000, 1000) : undefined,
  }
}
