/** How `checkProperty` and swarms judge a generated scenario. */
import type { Scenario } from '../scenario/scenario.ts'
import type { RunOptions } from '../play/options.ts'
import { retryWithLongCalm, runScenario } from '../play/play.ts'
import type { Run } from '../play/run.ts'

/** If a final condition needed a long fault-free phase to be judged, the result's scenario has that phase. */
export async function examine<S, M>(scenario: Scenario, options: RunOptions<S, M>): Promise<Run<S, M>> {
  const run = await runScenario(scenario, options)
  return (await retryWithLongCalm(run)) ?? run
}
