/** Builds scenarios from what a property-testing library has chosen. Smaller choices give a smaller scenario. */
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import { type Constraints, faultKinds } from './constraints.ts'
import { Dice } from './dice.ts'
import { type Draw, isLateNetwork } from './incidents.ts'
import { drawLayout } from './layout.ts'
import { NEAR_MS, type Plan } from './plan.ts'
import { endMs, firstHosts, type Scenario, seedRunsInTheEnd, type Step } from './scenario.ts'
import { preempts } from './sole-fault.ts'

/** How long a fault may go on after the latest time at which a step begins. */
const OVERRUN_MS = 20_000

const MAX_STEPS_PER_INCIDENT = 10

/** The share of incidents that follow the previous step by a log-uniform delay. Shrinking gives them a time of their own. */
const FOLLOWS = 0.4

/** Incidents begin within this share of the time, so that the last one can last too. */
const STARTS_WITHIN = 0.9

type Incident = readonly [draw: Draw, choices: readonly number[]]

interface Draft extends Omit<Scenario, 'steps'> {
  readonly layout: readonly (readonly [kind: FaultKind, host: number])[]
  readonly incidents: readonly Incident[]
  /** The incident of the only kind that was asked for. */
  readonly sole: Incident | undefined
  /** How long faults without an end of their own go on after the last step. */
  readonly tailMs: number
}

export function planFor(members: number, constraints: Constraints): Plan {
  const { lengthAtMostMs = 60_000, faults = COMMON_FAULTS, moments } = constraints
  return {
    seed: 0,
    members,
    lengthMs: lengthAtMostMs + OVERRUN_MS,
    scale: 1,
    kinds: new Set(faultKinds(faults)),
    namesakes: false,
    moments: moments ?? [],
    // Any of these scenarios may be played with a service.
    hasService: true,
    layout: [],
    omitsOneWayCuts: faults.includes('partition') && !faults.includes('cut'),
  }
}

function latestStepMs({ lengthMs }: Plan): number {
  return Math.floor(lengthMs - OVERRUN_MS)
}

/** The first steps of an incident, usually all: a crash can shrink to one without its restart. */
export function chosenIncident(draw: Draw, choices: readonly number[], plan: Plan, previousMs = 0): readonly Step[] {
  const dice = new Dice(choices)
  const latestMs = Math.floor(STARTS_WITHIN * latestStepMs(plan))
  const count = dice.whole(1, MAX_STEPS_PER_INCIDENT)
  const host = dice.one(firstHosts(plan))
  const atMs = dice.chance(FOLLOWS) ? Math.min(latestMs, previousMs + dice.delay(1, NEAR_MS)) : dice.time(0, latestMs)
  return allowedSteps(draw, dice, host, atMs, plan).slice(0, count)
}

/** A whole incident, late enough for the members to have met and early enough to last. */
function soleIncident([draw, choices]: Incident, plan: Plan): readonly Step[] {
  const dice = new Dice(choices)
  const hosts = firstHosts(plan)
  const atMs = dice.time(latestStepMs(plan) / 20, latestStepMs(plan) / 2)
  // Not every host will do: none can reuse its own address.
  for (const host of [dice.one(hosts), ...hosts]) {
    const steps = allowedSteps(draw, new Dice(choices.slice(2)), host, atMs, plan)
    if (steps.length > 0) return steps
  }
  return []
}

function allowedSteps(draw: Draw, dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  // The reuse of an address is only drawn with crashes, but also works without them.
  const withCrashes = { ...plan, kinds: new Set<FaultKind>([...plan.kinds, 'crash']) }
  const omitsCrashes = plan.kinds.has('address-reuse') && !plan.kinds.has('crash')
  return draw(dice, host, atMs, withCrashes)
    .filter((step) => step.do !== 'crash' || !omitsCrashes)
    .map((step) => ({ ...step, atMs: Math.min(step.atMs, latestStepMs(plan)) }))
}

/** The scenario of a draft, in which every fault has time to act and a seed runs in the end. */
export function chosenScenario({ tailMs, ...draft }: Draft, widest: Plan, stepsAtMost: number): Scenario {
  const full = assembled(draft, widest, stepsAtMost)
  const needsRoom = hasOpenFault(full) && full.steps.length === stepsAtMost && stepsAtMost > 1
  const scenario = needsRoom ? assembled(draft, widest, stepsAtMost - 1) : full
  const atMs = Math.max(endMs(scenario), Math.min(endMs(scenario) + tailMs, latestStepMs(widest)))
  const endingWith = (step: Step): Scenario => ({ ...scenario, steps: [...scenario.steps, step] })
  if (!seedRunsInTheEnd(scenario)) return endingWith({ atMs, do: 'restart', host: 'm0' })
  const canLast = atMs > endMs(scenario) && scenario.steps.length < stepsAtMost
  return canLast && hasOpenFault(scenario) ? endingWith({ atMs, do: 'heal' }) : scenario
}

/** Whether a fault may go on until the last step, which ends all faults. */
function hasOpenFault({ network = {}, steps }: Scenario): boolean {
  const healed = steps.findLastIndex((step) => step.do === 'heal' && step.groups === undefined)
  return (
    Object.keys(network).some((option) => option !== 'latencyMs') ||
    steps.some((step) => step.do === 'network' || step.do === 'link' || step.do === 'drift') ||
    steps.slice(healed + 1).some((step) => step.do === 'partition' || step.do === 'cut')
  )
}

/** The incidents are drawn for the chosen size, so fewer members do not mean fewer steps. */
function assembled(
  { layout, incidents, sole, ...cluster }: Omit<Draft, 'tailMs'>,
  widest: Plan,
  stepsAtMost: number,
): Scenario {
  const { members } = cluster
  const connected = layout.map(([kind, host]) => ({ kind, host: `m${host % members}` }))
  const plan = { ...widest, members, layout: connected.filter(({ kind }) => widest.kinds.has(kind)) }
  const certain = sole === undefined ? [] : soleIncident(sole, plan)
  const others = incidents.reduce<readonly Step[]>(
    (steps, [draw, choices]) => [...steps, ...chosenIncident(draw, choices, plan, steps.at(-1)?.atMs)],
    [],
  )
  let added = members
  const drawn = [...certain, ...others.filter((step) => !preempts(step, certain))]
    .slice(0, Math.max(0, stepsAtMost - drawLayout(plan, []).steps.length))
    .sort((one, other) => one.atMs - other.atMs)
    .map((step) => (step.do === 'add' ? { ...step, host: `m${added++}` } : step))
  const faults = drawn.filter((step) => plan.kinds.has('late-network') || !isLateNetwork(step, drawn))
  const { options, steps: connections } = drawLayout(plan, faults)
  const clocks = Object.entries(cluster.clocks ?? {}).filter(([host]) => firstHosts(plan).includes(host))
  const fields = Object.entries({
    ...cluster,
    ...options,
    clocks: clocks.length === 0 ? undefined : Object.fromEntries(clocks),
    sealed: faults.some((step) => step.do === 'replay') || undefined,
    silentPorts: !plan.kinds.has('refused') || undefined,
  }).filter(([, value]) => value !== undefined)
  return { seed: cluster.seed, members, ...Object.fromEntries(fields), steps: [...connections, ...faults] }
}
