/** One run of a scenario, with all that a search needs to know about it. */
import type { Scenario } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'
import type { Calls } from './calls.ts'
import type { Conditions } from './conditions.ts'
import type { RunOptions } from './options.ts'
import type { PlayFailure, PlayReport } from './report.ts'

export interface Run<S, M> {
  readonly scenario: Scenario
  readonly options: RunOptions<S, M>
  readonly report: PlayReport
  /** Kept so that the HTML report shows this very run, even if it cannot be repeated. */
  readonly sim: Simulation<S, M>
  readonly conditions: Conditions<S, M>
  readonly calls: Calls<S, M>
}

export type FailedRun<S, M> = Run<S, M> & { readonly report: { readonly outcome: PlayFailure } }

export function hasFailed<S, M>(run: Run<S, M>): run is FailedRun<S, M> {
  return !run.report.outcome.ok
}

/** What the failed condition threw, if anything. */
export function causeOf<S, M>({ report: { outcome }, conditions }: FailedRun<S, M>): unknown {
  return outcome.checker === undefined ? undefined : conditions.thrown.get(outcome.checker)
}
