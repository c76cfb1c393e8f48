/** How `checkProperty` and swarms judge a generated scenario. */
import type { Scenario } from '../scenario/scenario.ts'
import type { RunOptions } from './options.ts'
import { runScenario } from './play.ts'
import type { Run } from './run.ts'
import { LONG_CALM_MS } from './supervisor.ts'

/**
 * A run of programs ends soon after their members agree, when a slow application may still be recovering. So a failed
 * final condition counts only if it also fails with a long fault-free phase, which the result's scenario then has.
 */
export async function examine<S, M>(scenario: Scenario, options: RunOptions<S, M>): Promise<Run<S, M>> {
  const run = await runScenario(scenario, options)
  const { outcome } = run.report
  const failedFinally = !outcome.ok && Object.hasOwn(options.finally ?? {}, outcome.checker ?? '')
  if (!failedFinally || options.program === undefined) return run
  return runScenario({ ...scenario, calmMs: LONG_CALM_MS }, options)
}
