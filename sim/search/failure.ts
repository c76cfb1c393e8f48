/** Turns the failed run of a property into its error, with a shrunk scenario and a report. */
import { causesOf, SimulationError } from '../kernel/errors.ts'
import { withoutLog } from '../kernel/journal.ts'
import { type Exercised, exercisedBy } from '../play/exercised.ts'
import type { RunOptions } from '../play/options.ts'
import { causeOf, type FailedRun, hasFailed, loadFailureOf } from '../play/run.ts'
import type { Coverage } from './coverage.ts'
import { PropertyError } from './error.ts'
import { propertyFiles, saveFailure, writeHtml } from './files.ts'
import { type Failed, investigate, type Investigation, unshrunk } from './investigate.ts'
import type { Verdict } from './lookahead.ts'
import { failureMessage, loadFailureMessage, ONLY_IN_WORKER } from './messages.ts'
import type { Property } from './options.ts'
import type { SearchPlan } from './plan.ts'
import { type LocalReplay, localReplayer, type Replayer, replayOf } from './replayer.ts'
import { isInRange } from './scenarios.ts'
import type { Timekeeper } from './timekeeper.ts'

/** A property test in progress. */
export interface PropertyCheck<S, M> {
  readonly property: Property<S, M>
  /** Those of its runs in this thread. */
  readonly options: RunOptions<S, M>
  readonly time: Timekeeper<S, M>
  readonly coverage: Coverage<S, M>
}

/** What the error shows of the smallest run. */
interface Evidence {
  readonly exercised: Exercised
  readonly cause?: unknown
  readonly writeReport: (file: string) => Promise<void>
}

/** `tookMs` is the real time of the run. Throws `SIMULATION_START` if the user's code never loads. */
export async function shrunkError<S, M>(
  check: PropertyCheck<S, M>,
  plan: SearchPlan,
  run: FailedRun<S, M>,
  tookMs: number,
): Promise<PropertyError> {
  const { property, options, time } = check
  const { play, compare } = localReplayer(options)
  const replayer: Replayer<LocalReplay<S, M>> = {
    play: (scenario, patienceMs) => time.completed(play(scenario, patienceMs)),
    compare: async (scenario) =>
      (await time.completed(compare(scenario))) ?? 'No time was left to compare two more runs.',
  }
  // What is shrunk without the long fault-free phase counts only after one more run with it.
  const reservedMs = run.scenario.calmMs === undefined ? 0 : tookMs
  const investigation = await investigate(failureOf(run), replayer, {
    runsPrograms: property.program !== undefined,
    signal: {
      get aborted() {
        return time.remainingMs <= reservedMs
      },
    },
    shrinkRuns: property.shrinkRuns,
    isAllowed: (scenario) => isInRange(plan, scenario),
  })
  const error = investigation.neverLoads === true ? loadFailureOf(investigation.smallest.run) : undefined
  if (error === undefined) return propertyError(check, investigation, evidenceOf(investigation.smallest))
  throw new SimulationError('SIMULATION_START', loadFailureMessage(error), { cause: error.cause })
}

export function unshrunkError<S, M>(check: PropertyCheck<S, M>, run: FailedRun<S, M>): Promise<PropertyError> {
  const failure = failureOf(run)
  return propertyError(check, unshrunk(failure), evidenceOf(failure))
}

/** For a failure in a worker that this thread could not repeat, because its own run passed or was cut short. */
export function unrepeatedError<S, M>(
  check: PropertyCheck<S, M>,
  { failure, summary, html }: Extract<Verdict, { readonly kind: 'failed' }>,
  { wasCutShort }: { readonly wasCutShort: boolean },
): Promise<PropertyError> {
  const why = wasCutShort ? { wasInterrupted: true } : { difference: ONLY_IN_WORKER }
  const evidence = { exercised: summary.exercised, writeReport: (file: string) => writeHtml(file, html) }
  return propertyError(check, { ...unshrunk(failure), ...why }, evidence)
}

function failureOf<S, M>(run: FailedRun<S, M>): Failed<LocalReplay<S, M>> {
  return { ...replayOf(run), outcome: run.report.outcome }
}

function evidenceOf<S, M>({ run }: LocalReplay<S, M>): Evidence {
  return {
    exercised: exercisedBy(run),
    cause: hasFailed(run) ? causeOf(run) : undefined,
    writeReport: (file) => run.sim.report(file),
  }
}

async function propertyError<S, M>(
  { property, coverage }: PropertyCheck<S, M>,
  investigation: Investigation,
  { exercised, cause, writeReport }: Evidence,
): Promise<PropertyError> {
  const { scenario, outcome: failure, traceHash } = investigation.smallest
  const locate = () => propertyFiles(scenario.seed, property.reportDirectory)
  const files = await saveFailure(investigation, locate, writeReport)
  const { reportFile, scenarioFile, originalFile: originalScenarioFile } = files
  const counterexample = { scenario, failure, traceHash, reportFile, scenarioFile, originalScenarioFile }
  const code = investigation.difference === undefined ? 'PROPERTY_FAILED' : 'PROPERTY_FLAKY'
  const wasAborted = property.signal?.aborted === true
  const run = { exercised, cause, runsPrograms: property.program !== undefined, wasAborted }
  const message = failureMessage(investigation, run, files, coverage)
  // Node and test runners print the cause too, and the message has the last events already.
  for (const error of causesOf(cause))
    Object.assign(error, { stack: withoutLog(error.stack ?? ''), message: withoutLog(error.message) })
  return new PropertyError(code, message, coverage, counterexample, cause)
}
