/** A property test in one call. */
import { grouped } from '../../src/cli/text.ts'
import type { CallOrStub } from '../../src/input/normalize.ts'
import { causesOf, refuseIf, SimulationError } from '../kernel/errors.ts'
import { withoutLog } from '../kernel/journal.ts'
import type { PropertyFault, SearchFaults } from '../scenario/constraints.ts'
import { turnsFrom } from '../scenario/turns.ts'
import type { JsonData, Scenario } from '../scenario/scenario.ts'
import { LINGER_MS } from '../play/calls.ts'
import { notCovered, warningLines } from '../play/exercised.ts'
import { runOptionsOf } from '../play/options.ts'
import { replayScenario } from '../play/play.ts'
import { realClock } from '../play/progress.ts'
import { causeOf, type FailedRun, hasFailed, loadFailureOf, type Run } from '../play/run.ts'
import { examine } from './examine.ts'
import { Coverage, type PropertyCoverage } from './coverage.ts'
import { PropertyError } from './error.ts'
import { loadScenario, propertyFiles, saveFailure } from './files.ts'
import { scenarioFor } from './generator.ts'
import { type Failed, investigate, type Investigation, unshrunk } from './investigate.ts'
import {
  failureMessage,
  loadFailureMessage,
  mistakeMessage,
  misusedCallsMessage,
  noRunMessage,
  notCoveredMessage,
  stuckMessage,
  unconfirmedMessage,
} from './messages.ts'
import { mistakeIn } from './mistakes.ts'
import { type MemberChoice, type Property, type PropertyOptions, resolveProperty } from './options.ts'
import { propertyPlan, type SearchPlan } from './plan.ts'
import { type LocalReplay, localReplayer, type Replayer, replayOf } from './replayer.ts'
import { isInRange } from './scenarios.ts'
import { memberSettings } from './settings.ts'
import { Timekeeper } from './timekeeper.ts'

/**
 * Runs generated scenarios and resolves with what they exercised. In each, your conditions and the protocol's checkers must hold, and
 * the cluster must converge once the faults end. Works in any test runner. After ten seconds it shows its progress on stderr.
 *
 * ```ts
 * test('a partition heals', { timeout: 120_000 }, async ({ signal }) => {
 *   await checkProperty({
 *     signal,
 *     members: 5,
 *     faults: ['partition'],
 *     finally: { 'all are back': (sim) => sim.cluster('m0').members().length === 5 },
 *   })
 * })
 * ```
 *
 * @throws PropertyError if a run fails, with the shrunk scenario, its report and how to replay it; or if no call succeeded, a `sometimes` condition never held, or no run was completed in time.
 * @throws the reason of `signal`, if that aborts before a failure is found.
 * @throws SimulationError `SIMULATION_OPTIONS` if an option is not valid, or `SIMULATION_START` if a program cannot load. Also the simulator's own error if the test misuses it, or `SIMULATION_OUTSIDE` if a service uses an API that is not simulated.
 */
export async function checkProperty<
  S = undefined,
  M = unknown,
  Use extends string = 'call',
  C = JsonData,
  D = unknown,
  P = unknown,
  V = unknown,
>(
  options: PropertyOptions<
    S,
    M,
    CallOrStub<Use, SearchFaults, readonly PropertyFault[]>,
    C,
    D,
    P,
    V,
    CallOrStub<Use, MemberChoice, number>
  > = {},
): Promise<PropertyCoverage> {
  const resolved = resolveProperty(options as PropertyOptions<S, M, SearchFaults>)
  const onSimulation: typeof resolved.onSimulation = (sim) => {
    sim.history.isProperty = true
    resolved.onSimulation?.(sim)
  }
  const property = { ...resolved, onSimulation }
  using time = new Timekeeper<S, M>(property.timeLimitMs, property.signal)
  if (property.replay === undefined) return await search(property, time)
  return await replay(property, await loadScenario(property.replay), time)
}

async function search<S, M>(property: Property<S, M>, time: Timekeeper<S, M>): Promise<PropertyCoverage> {
  const coverage = new Coverage(property)
  const options = time.watching(runOptionsOf(property))
  let plan = propertyPlan(property)
  let misuse: SimulationError | undefined
  const turns = turnsFrom(property.seed, property)
  let lastSeed = property.seed
  for (let index = 0; index < property.runs; index++) {
    time.enter(`searching, run ${grouped(index + 1)} of ${grouped(property.runs)}`)
    const { seed, theme } = turns.next().value
    lastSeed = seed
    const scenario = scenarioFor(plan, { seed, theme })
    // Waiting for a call that hangs is costly, and one such call justifies the warning.
    const lingerMs = coverage.calls.unsettled === undefined ? LINGER_MS : 0
    const startMs = realClock.now()
    const run = await time.completed(examine(scenario, options, lingerMs))
    await record(run, property, coverage, time)
    if (run === undefined) break
    misuse ??= run.calls.misuse
    if (hasFailed(run)) {
      time.enter(`shrinking run ${grouped(index + 1)}`, { countsRuns: true })
      throw await reportFailure(
        property,
        await investigateRun(property, plan, run, time, realClock.now() - startMs),
        coverage,
      )
    }
    if (property.program !== undefined) plan = { ...plan, programSettings: memberSettings(run.sim) }
  }
  const reasons = notCovered(coverage.exercised, coverage.runs)
  if (reasons.length > 0)
    throw new PropertyError('PROPERTY_NOT_COVERED', notCoveredMessage(reasons, coverage), coverage)
  // Most tests never look at the result.
  const warnings = [
    ...warningLines(coverage.exercised),
    ...(misuse === undefined ? [] : [misusedCallsMessage(misuse)]),
    ...(coverage.isOutOfTime && time.isRerunning ? [unconfirmedMessage(lastSeed)] : []),
  ]
  for (const line of warnings) process.emitWarning(line, { code: 'PROPERTY_NOT_COVERED' })
  return coverage
}

async function replay<S, M>(
  property: Property<S, M>,
  scenario: Scenario,
  time: Timekeeper<S, M>,
): Promise<PropertyCoverage> {
  const coverage = new Coverage(property)
  time.enter('replaying')
  const run = await time.completed(
    replayScenario(scenario, time.watching(runOptionsOf(property)), { lingerMs: LINGER_MS }),
  )
  await record(run, property, coverage, time)
  if (run !== undefined && hasFailed(run)) throw await reportFailure(property, unshrunk(failureOf(run)), coverage)
  for (const line of run?.verdict.warnings.values() ?? []) process.emitWarning(line, { code: 'PROPERTY_NOT_COVERED' })
  return coverage
}

/** Throws for a mistake in the test itself, which is no counterexample. `run` is undefined if the time limit cut it short. */
async function record<S, M>(
  run: Run<S, M> | undefined,
  property: Property<S, M>,
  coverage: Coverage<S, M>,
  time: Timekeeper<S, M>,
): Promise<void> {
  if (run === undefined) {
    property.signal?.throwIfAborted()
    coverage.markOutOfTime()
    if (time.stuckIn !== undefined)
      throw new PropertyError('PROPERTY_NOT_COVERED', stuckMessage(time.stuckIn, coverage.runs + 1), coverage)
    if (coverage.runs > 0) return
    throw new PropertyError('PROPERTY_NOT_COVERED', noRunMessage(property.timeLimitMs, time.position), coverage)
  }
  refuseIf([...run.conditions.problems], 'the conditions of checkProperty have')
  coverage.add(run)
  if (!hasFailed(run) && coverage.calls.succeeded > 0) return
  const mistake = await time.completed(mistakeIn(run, time.watching(runOptionsOf(property))))
  if (mistake === undefined) return
  throw new SimulationError(mistake.code, mistakeMessage(mistake, run, coverage.runs), {
    cause: mistake.cause ?? mistake,
  })
}

function failureOf<S, M>(run: FailedRun<S, M>): Failed<LocalReplay<S, M>> {
  return { ...replayOf(run), outcome: run.report.outcome }
}

async function investigateRun<S, M>(
  property: Property<S, M>,
  plan: SearchPlan,
  run: FailedRun<S, M>,
  time: Timekeeper<S, M>,
  tookMs: number,
): Promise<Investigation<LocalReplay<S, M>>> {
  const { play, compare } = localReplayer(time.watching(runOptionsOf(property)))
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
  if (error === undefined) return investigation
  throw new SimulationError('SIMULATION_START', loadFailureMessage(error), { cause: error.cause })
}

async function reportFailure<S, M>(
  property: Property<S, M>,
  investigation: Investigation<LocalReplay<S, M>>,
  coverage: Coverage<S, M>,
): Promise<PropertyError> {
  const { run, scenario, outcome: failure, traceHash } = investigation.smallest
  const files = await saveFailure(
    investigation,
    () => propertyFiles(scenario.seed, property.reportDirectory),
    (file) => run.sim.report(file),
  )
  const { reportFile, scenarioFile, originalFile: originalScenarioFile } = files
  const counterexample = { scenario, failure, traceHash, reportFile, scenarioFile, originalScenarioFile }
  const code = investigation.difference === undefined ? 'PROPERTY_FAILED' : 'PROPERTY_FLAKY'
  const cause = hasFailed(run) ? causeOf(run) : undefined
  const message = failureMessage(investigation, cause, files, coverage)
  // Node and test runners print the cause too, and the message has the last events already.
  for (const error of causesOf(cause))
    Object.assign(error, { stack: withoutLog(error.stack ?? ''), message: withoutLog(error.message) })
  return new PropertyError(code, message, coverage, counterexample, cause)
}
