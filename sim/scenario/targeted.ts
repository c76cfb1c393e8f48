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
import { PROPERTY_FAULTS, type PropertyFault } from './constraints.ts'
import { Dice } from './dice.ts'
import { drawClock, linkFaults } from './environment.ts'
import { drawAimed, INCIDENTS, namesake, seedThatRuns } from './incidents.ts'
import { MAX_IN_TURN, OUTAGES, outages, REPEATED, startTime, type TargetedPlan } from './outages.ts'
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

/** The share of scenarios with a given fault. The rest show bugs that this fault would hide. */
const INCLUDED = 0.9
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
  const { steps: long, callsFromMs } = outages(plan, target.without)
  const incidents = [...long, ...randomIncidents(plan), ...addedHosts(plan), ...drawAimed(plan)]
  const network = faultyLinks(plan)
  // Calls and link faults go on through the recovery from the last outage.
  const whole = {
    ...plan,
    callsFromMs,
    lengthMs: Math.max(plan.lengthMs, endMs({ steps: incidents })) + 2000 * plan.scale,
  }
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
    hasBackends: (target.backends ?? []).length > 0,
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
