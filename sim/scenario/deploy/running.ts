/** Which members run when, as far as the timed steps of a scenario tell. */
import { endsProcess, firstHosts, isTimed, type Scenario, type Step } from '../scenario.ts'

type Steps = Pick<Scenario, 'members' | 'names' | 'steps'>

/** The grace period, if the step stops a process as an orchestrator does. */
export function graceMsOf(step: Step): number | undefined {
  return 'graceMs' in step ? step.graceMs : undefined
}

/** The graceful stops that belong to a deployment. */
export function plannedStops({ unplannedStops, steps }: Scenario): readonly Step[] {
  return unplannedStops === true ? [] : steps.filter((step) => graceMsOf(step) !== undefined)
}

/** Whether the scenario stops or starts processes as an orchestrator does. */
export function hasOrchestrator(scenario: Scenario): boolean {
  const { deployment, steps } = scenario
  return deployment === true || steps.some((step) => step.waits === true) || plannedStops(scenario).length > 0
}

/** The most members that are missing from the initial size when a step that waits stops one. */
export function mostMissing(scenario: Steps & Pick<Scenario, 'backends'>): number {
  const members = new Set(firstHosts(scenario))
  let most = 0
  for (const step of timed(scenario)) {
    if (!('host' in step) || scenario.backends?.includes(step.host) === true) continue
    const stops = (endsProcess(step) || step.do === 'restart') && members.delete(step.host)
    if (stops && step.waits === true) most = Math.max(most, scenario.members - members.size)
    if (step.do === 'add' || step.do === 'restart') members.add(step.host)
  }
  return most
}

/** Those that have been started by then, and not told to stop. */
export function membersAt(scenario: Steps, atMs: number): readonly string[] {
  const members = new Set(firstHosts(scenario))
  for (const step of timed(scenario).filter((one) => one.atMs <= atMs)) {
    if (step.do === 'add' || step.do === 'restart') members.add(step.host)
    else if (endsProcess(step)) members.delete(step.host)
  }
  return [...members]
}

/** The first time at which no member is sure to run, since any may take its whole grace period to stop. Undefined if one always is. */
export function allDownAtMs(scenario: Steps & Pick<Scenario, 'backends'>): number | undefined {
  /** By host: from when it runs. */
  const runsFromMs = new Map(firstHosts(scenario).map((host) => [host, 0]))
  const endedMs = new Map<string, number>()
  const anyRunsAt = (atMs: number): boolean => runsFromMs.values().some((fromMs) => fromMs <= atMs)
  for (const step of timed(scenario)) {
    if (!('host' in step) || scenario.backends?.includes(step.host) === true) continue
    const { host, atMs } = step
    if (endsProcess(step) || step.do === 'restart') {
      const graceMs = graceMsOf(step)
      if (runsFromMs.delete(host) || graceMs === undefined) endedMs.set(host, atMs + (graceMs ?? 0))
    }
    if (step.do === 'restart' && step.waits === true) {
      if (!anyRunsAt(atMs)) return atMs
      // The later steps come only after the old process has ended.
      endedMs.delete(host)
    }
    if (step.do === 'add' || step.do === 'restart') runsFromMs.set(host, Math.max(atMs, endedMs.get(host) ?? 0))
    if (!anyRunsAt(atMs)) return atMs
  }
  return undefined
}

function timed({ steps }: Steps): readonly Step[] {
  return steps.filter(isTimed).toSorted((one, other) => one.atMs - other.atMs)
}
