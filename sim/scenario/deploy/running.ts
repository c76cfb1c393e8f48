/** Which members run when, as far as the timed steps of a scenario tell. */
import { endsProcess, firstHosts, isTimed, type Scenario, type Step } from '../scenario.ts'

type Steps = Pick<Scenario, 'members' | 'names' | 'steps'>

/** The grace period, if the step stops a process as an orchestrator does. */
export function graceMsOf(step: Step): number | undefined {
  return 'graceMs' in step ? step.graceMs : undefined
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
  for (const step of timed(scenario)) {
    if (!('host' in step) || scenario.backends?.includes(step.host) === true) continue
    const { host, atMs } = step
    if (endsProcess(step) || step.do === 'restart') {
      const graceMs = graceMsOf(step)
      if (runsFromMs.delete(host) || graceMs === undefined) endedMs.set(host, atMs + (graceMs ?? 0))
    }
    if (step.do === 'add' || step.do === 'restart') runsFromMs.set(host, Math.max(atMs, endedMs.get(host) ?? 0))
    if (![...runsFromMs.values()].some((fromMs) => fromMs <= atMs)) return atMs
  }
  return undefined
}

function timed({ steps }: Steps): readonly Step[] {
  return steps.filter(isTimed).toSorted((one, other) => one.atMs - other.atMs)
}
