/** Separates programs that start in the same millisecond, to learn whether a failure depends on that. */
import { firstHosts, isTimed, type Scenario } from '../scenario/scenario.ts'

/**
 * The scenario with tied starts 1 ms apart, in their order and in reverse: any change of timing may hide a failure once by chance.
 * Empty if no starts are tied.
 */
export function withSeparateStarts(scenario: Scenario): readonly Scenario[] {
  const hosts = firstHosts(scenario)
  const restarts = scenario.steps.filter((step) => (step.do === 'restart' || step.do === 'add') && isTimed(step))
  const times = [...hosts.map((host) => scenario.startMs?.[host] ?? 0), ...restarts.map(({ atMs }) => atMs)]
  if (new Set(times).size === times.length) return []
  return [distinct(times), distinct(times.toReversed()).toReversed()].map((separate) => ({
    ...scenario,
    startMs: Object.fromEntries(
      hosts.map((host, index) => [host, separate[index] ?? 0] as const).filter(([, ms]) => ms > 0),
    ),
    steps: scenario.steps
      .map((step) =>
        restarts.includes(step) ? { ...step, atMs: separate[hosts.length + restarts.indexOf(step)] ?? 0 } : step,
      )
      .sort((one, other) => one.atMs - other.atMs),
  }))
}

/** Moves each time that is taken to the next free millisecond. */
function distinct(times: readonly number[]): readonly number[] {
  const taken = new Set<number>()
  for (let ms of times) {
    while (taken.has(ms)) ms++
    taken.add(ms)
  }
  return [...taken]
}
