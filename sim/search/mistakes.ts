/** Tells a mistake in the test from a failure of the service. No smaller scenario would explain a mistake. */
import { causesOf, isMisuse, type SimulationError } from '../kernel/errors.ts'
import type { RunOptions } from '../play/options.ts'
import { runScenario } from '../play/play.ts'
import { announceRerun } from '../play/reruns.ts'
import { hasFailed, type Run } from '../play/run.ts'
import { isHarmless, withoutFaults } from '../scenario/harmless.ts'

/** Whether the run was refused for a reason that no bug of the service can cause, such as an API that is not simulated. */
export function isCertainMistake<S, M>(run: Run<S, M>): boolean {
  const refusal = refusalIn(run)
  return refusal !== undefined && !isAboutArgument(refusal)
}

/**
 * The error with which the simulator refused a call of the test, or an API that it does not support. A bad argument may come from
 * the service, such as the name of a leader that it has lost. So it is a mistake only if it also occurs without faults.
 */
export async function mistakeIn<S, M>(run: Run<S, M>, options: RunOptions<S, M>): Promise<SimulationError | undefined> {
  const refusal = refusalIn(run)
  if (refusal === undefined || !isAboutArgument(refusal)) return refusal
  const { network, clocks } = run.scenario
  const { steps, signals } = run.sim.record
  if ((network ?? clocks) === undefined && steps.every(isHarmless) && signals.length === 0) return refusal
  announceRerun(run.scenario, options, 'mistake')
  const control = await runScenario(withoutFaults(run.scenario), options)
  return refusalIn(control)?.code === refusal.code ? refusal : undefined
}

/** Calls are allowed to fail, so their misuse explains a failure only if none has succeeded. */
function refusalIn<S, M>(run: Run<S, M>): SimulationError | undefined {
  if (run.payloadError !== undefined) return run.payloadError
  const ofCalls = run.calls.counts.succeeded === 0 ? run.calls.misuse : undefined
  if (!hasFailed(run)) return ofCalls
  // A final condition may go on after the simulator has refused something, and then fail for that reason.
  const { firstFailure } = run.sim
  if (firstFailure?.code === 'SIMULATION_OUTSIDE') return firstFailure
  return causesOf(run.error).findLast(isMisuse) ?? ofCalls
}

function isAboutArgument({ code }: SimulationError): boolean {
  return code === 'SIMULATION_OPTIONS' || code === 'SIMULATION_HOST'
}
