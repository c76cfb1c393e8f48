/** Builds scenarios from what a property-testing library has chosen. Smaller choices give a smaller scenario. */
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import { type Constraints, faultKinds } from './constraints.ts'
import { Dice } from './dice.ts'
import { type Draw, isLateNetwork } from './incidents.ts'
import { drawLayout } from './layout.ts'
import { NEAR_MS, type Plan } from './plan.ts'
import { endMs, firstHosts, isLeaseStep, type Scenario, seedRunsInTheEnd, type Step } from './scenario.ts'

/** How long a fault may go on after the latest time at which a step begins. */
const OVERRUN_MS = 20_000

const MAX_STEPS_PER_INCIDENT = 10

/** The share of incidents that follow the previous step by a log-uniform delay. Shrinking gives them a time of their own. */
const FOLLOWS = 0.4

interface Draft extends Omit<Scenario, 'steps'> {
  readonly layout: readonly (readonly [kind: FaultKind, host: number])[]
  readonly incidents: readonly (readonly [draw: Draw, choices: readonly number[]])[]
}

export function planFor(members: number, constraints: Constraints): Plan {
  const { lengthAtMostMs = 60_000, faults = COMMON_FAULTS, calls, moments } = constraints
  return {
    seed: 0,
    members,
    lengthMs: lengthAtMostMs + OVERRUN_MS,
    scale: 1,
    kinds: new Set(faultKinds(faults)),
    namesakes: false,
    moments: moments ?? [],
    hasService: (calls ?? moments) !== undefined,
    layout: [],
    omitsOneWayCuts: faults.includes('partition') && !faults.includes('cut'),
  }
}

/** The first steps of an incident, usually all: a partition can shrink to one without its heal. */
export function chosenIncident(draw: Draw, choices: readonly number[], plan: Plan, previousMs = 0): readonly Step[] {
  const dice = new Dice(choices)
  const latestMs = Math.floor(plan.lengthMs - OVERRUN_MS)
  const count = dice.whole(1, MAX_STEPS_PER_INCIDENT)
  // The reuse of an address is only drawn with crashes, but also works without them.
  const withCrashes = { ...plan, kinds: new Set<FaultKind>([...plan.kinds, 'crash']) }
  const host = dice.one(firstHosts(plan))
  const atMs = dice.chance(FOLLOWS) ? Math.min(latestMs, previousMs + dice.delay(1, NEAR_MS)) : dice.time(0, latestMs)
  return draw(dice, host, atMs, withCrashes)
    .filter((step) => (step.do === 'crash' ? plan.kinds.has('crash') : suitsAnyService(step)))
    .slice(0, count)
    .map((step) => ({ ...step, atMs: Math.min(step.atMs, latestMs) }))
}

/** Any of these scenarios may be played with a service, which has its own leases and need not survive a suspend. */
function suitsAnyService(step: Step): boolean {
  return !isLeaseStep(step) && !('suspend' in step)
}

/** The incidents are drawn for the chosen size, so fewer members do not mean fewer steps. */
export function chosenScenario({ layout, incidents, ...cluster }: Draft, widest: Plan, stepsAtMost: number): Scenario {
  const { members } = cluster
  const connected = layout.map(([kind, host]) => ({ kind, host: `m${host % members}` }))
  const plan = { ...widest, members, layout: connected.filter(({ kind }) => widest.kinds.has(kind)) }
  let added = members
  const drawn = incidents
    .reduce<readonly Step[]>(
      (steps, [draw, choices]) => [...steps, ...chosenIncident(draw, choices, plan, steps.at(-1)?.atMs)],
      [],
    )
    .slice(0, stepsAtMost - drawLayout(plan, []).steps.length)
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
  const scenario = { seed: cluster.seed, members, ...Object.fromEntries(fields), steps: [...connections, ...faults] }
  if (seedRunsInTheEnd(scenario)) return scenario
  return { ...scenario, steps: [...scenario.steps, { atMs: endMs(scenario), do: 'restart', host: 'm0' }] }
}
