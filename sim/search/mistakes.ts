/** Tells a mistake in the test from a failure of the service. No smaller scenario would explain a mistake. */
import { causesOf, isMisuse, type SimulationError } from '../kernel/errors.ts'
import { hasFailed, type Run } from '../play/run.ts'

/** The error with which the simulator refused a call of the test, or an API that it does not support. */
export function mistakeIn<S, M>(run: Run<S, M>): SimulationError | undefined {
  if (!hasFailed(run)) return run.calls.misuse
  // A final condition may go on after the simulator has refused something, and then fail for that reason.
  const { firstFailure } = run.sim
  if (firstFailure?.code === 'SIMULATION_OUTSIDE') return firstFailure
  return causesOf(run.error).findLast(isMisuse) ?? run.calls.misuse
}
