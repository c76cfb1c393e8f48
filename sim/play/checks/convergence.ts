/**
 * The second phase of a run. Its faults have ended, and within the bound that settings and size promise all members must see each
 * other as they are. If they do not, the run says who lacks, suspects or still holds whom. If they do, the checkers are told; the
 * time it took, as a fraction of the bound, shows whether the bound means anything. Then the views must stay in agreement: see
 * calm.ts. Metadata may go on changing meanwhile: see recent-metadata.ts.
 */
import { SimulationError } from '../../kernel/errors.ts'
import type { Simulation } from '../../simulation/simulation.ts'
import type { CheckerName } from '../../checks/checker.ts'
import type { RecentMetadata } from './recent-metadata.ts'

const NAME: CheckerName = 'convergence'

interface Converged {
  readonly tookMs: number
  readonly withinMs: number
  /** `tookMs` divided by `withinMs`. */
  readonly ratio: number
}

/**
 * Runs until all views agree. Rejects with what is missing where that takes longer than `withinMs`, and when a rule is broken.
 */
export async function converge<S, M>(sim: Simulation<S, M>, withinMs: number, metadata: RecentMetadata<S, M>): Promise<Converged> {
  const fromMs = sim.now
  try {
    await sim.runUntilAgreed(sim.views(metadata.fromNow()), withinMs)
  } catch (error) {
    if (!(error instanceof SimulationError) || error.code !== 'SIMULATION_NOT_REACHED') throw error
    throw new SimulationError(error.code, `${NAME}: ${error.message}`, { cause: error, checker: NAME })
  }
  const tookMs = sim.now - fromMs
  sim.checks?.quiet()
  await sim.run(0)
  return { tookMs, withinMs, ratio: tookMs / withinMs }
}

/** Runs until all views agree, or for `withinMs`. Undefined in the second case. */
export async function convergeIfPossible<S, M>(
  sim: Simulation<S, M>, withinMs: number, metadata: RecentMetadata<S, M>,
): Promise<{ readonly atMs: number; readonly tookMs: number } | undefined> {
  const fromMs = sim.now
  const views = sim.views(metadata.fromNow())
  let isDue = false
  sim.at(fromMs + withinMs, () => void (isDue = true))
  await sim.runUntil(() => isDue || views.holds(), { withinMs: withinMs + 1 })
  return isDue ? undefined : { atMs: sim.now, tookMs: sim.now - fromMs }
}

/** Runs on after convergence. Rejects if the views no longer agree in the end, and when a rule is broken. */
export async function stayConverged<S, M>(sim: Simulation<S, M>, forMs: number, metadata: RecentMetadata<S, M>): Promise<void> {
  const convergedMs = sim.now
  await sim.run(forMs)
  const views = sim.views(metadata.allowingLag())
  if (views.holds()) return
  const message = `${NAME}: all views agreed at ${convergedMs} ms, but no longer at ${sim.now} ms:\n${views.why()}`
  throw new SimulationError('SIMULATION_NOT_REACHED', message, { checker: NAME })
}
