/** Shrinks a failed run, and checks that the result can be replayed. */
import { isError } from '../../src/input/realm.ts'
import { drawLines } from '../kernel/random.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { TwoTraces } from '../simulation/twice.ts'
import { runOptionsOf } from '../play/options.ts'
import { runScenario } from '../play/play.ts'
import { causeOf, type FailedRun, hasFailed, type Run } from '../play/run.ts'
import { isLike, shrinkWithin } from '../play/shrink.ts'
import type { Property } from './options.ts'
import { isInRange } from './scenarios.ts'

export interface Minimized<S, M> {
  readonly run: FailedRun<S, M>
  readonly shrinkRuns: number
  /** Whether `shrinkRuns` ran out with candidates left to try. */
  readonly hitLimit: boolean
  /** How a second run of the scenario differed, if it did. */
  readonly difference?: string | undefined
}

export async function minimize<S, M>(property: Property<S, M>, original: FailedRun<S, M>): Promise<Minimized<S, M>> {
  const difference = await differenceOnRepeat(property, original)
  if (difference !== undefined) return { run: original, shrinkRuns: 0, hitLimit: false, difference }
  const shrunk = (await shrinkQuickly(property, original)) ?? (await shrinkRun(property, original))
  return shrunk.run === original ? shrunk : { ...shrunk, difference: await differenceOnRepeat(property, shrunk.run) }
}

/**
 * Shrinks without the long fault-free phase that has confirmed the failure, since that takes most of a run's time.
 * Undefined if there is none, or if the result only fails for lack of it.
 */
async function shrinkQuickly<S, M>(
  property: Property<S, M>,
  original: FailedRun<S, M>,
): Promise<Minimized<S, M> | undefined> {
  const { calmMs, ...scenario } = original.scenario
  const quick = calmMs === undefined ? undefined : await failureLike(property, scenario, original)
  if (quick === undefined) return undefined
  const shrunk = await shrinkRun(property, quick)
  return (await failureLike(property, { ...shrunk.run.scenario, calmMs }, original)) && shrunk
}

async function shrinkRun<S, M>(property: Property<S, M>, original: FailedRun<S, M>): Promise<Minimized<S, M>> {
  let run = original
  let shrinkRuns = 0
  const fails = async (candidate: Scenario): Promise<boolean> => {
    shrinkRuns++
    const smaller = await failureLike(property, candidate, original)
    run = smaller ?? run
    return smaller !== undefined
  }
  const reached = withoutLaterCalls(original)
  if (reached !== undefined && property.shrinkRuns > 0) await fails(reached)
  const playsAtMost = property.shrinkRuns - shrinkRuns
  const { isSmallest } = await shrinkWithin(run.scenario, fails, { playsAtMost }, (one) => isInRange(property, one))
  return { run, shrinkRuns, hitLimit: !isSmallest }
}

/** The run of the scenario, if it fails as the original does. */
async function failureLike<S, M>(
  property: Property<S, M>,
  scenario: Scenario,
  original: FailedRun<S, M>,
): Promise<FailedRun<S, M> | undefined> {
  const run = await tryScenario(property, scenario)
  return run !== undefined && hasFailed(run) && isSameFailure(run, original) ? run : undefined
}

/** Undefined if the run came to all calls. Removing the others in halves would take many runs. */
function withoutLaterCalls<S, M>({ scenario, report }: FailedRun<S, M>): Scenario | undefined {
  const steps = scenario.steps.filter((step) => step.do !== 'call' || step.atMs <= report.endedAtMs)
  return steps.length === scenario.steps.length ? undefined : { ...scenario, steps }
}

/** Undefined if the user's setup throws, which must not hide the failure that was already found. */
function tryScenario<S, M>(
  property: Property<S, M>,
  scenario: Scenario,
  onTrace?: (line: string) => void,
): Promise<Run<S, M> | undefined> {
  const onSimulation: typeof property.onSimulation = (sim) => {
    if (onTrace !== undefined) sim.on('trace', onTrace)
    property.onSimulation?.(sim)
  }
  return runScenario(scenario, { ...runOptionsOf(property), onSimulation }).catch(() => undefined)
}

/** A condition that trips over a host or call that shrinking removed throws another type of error than its assertion does. */
function isSameFailure<S, M>(run: FailedRun<S, M>, original: FailedRun<S, M>): boolean {
  const typeOf = (cause: unknown): string => (isError(cause) ? cause.name : typeof cause)
  return isLike(run.report.outcome, original.report.outcome) && typeOf(causeOf(run)) === typeOf(causeOf(original))
}

async function differenceOnRepeat<S, M>(
  property: Property<S, M>,
  failed: FailedRun<S, M>,
): Promise<string | undefined> {
  const difference = differenceBetween(failed, await tryScenario(property, failed.scenario))
  return difference === undefined ? undefined : difference + (await divergence(property, failed.scenario))
}

function differenceBetween<S, M>(failed: FailedRun<S, M>, again: Run<S, M> | undefined): string | undefined {
  if (again === undefined) return 'a second run could not be set up.'
  if (!hasFailed(again)) return 'a second run passed.'
  if (!isSameFailure(again, failed))
    return `a second run failed with "${again.report.outcome.message.split('\n', 1)[0]}".`
  return again.report.traceHash === failed.report.traceHash
    ? undefined
    : 'a second run failed too, but with another trace.'
}

/** Tracing is slow, so it takes two more runs to locate a difference. */
async function divergence<S, M>(property: Property<S, M>, scenario: Scenario): Promise<string> {
  const traces = new TwoTraces()
  const first = await tryScenario(property, scenario, (line) => traces.first(line))
  const second = await tryScenario(property, scenario, (line) => traces.second(line))
  if (first === undefined || second === undefined || first.report.traceHash === second.report.traceHash) return ''
  return ` Runs differ ${traces.where(drawLines(first.sim.draws), drawLines(second.sim.draws))}`
}
