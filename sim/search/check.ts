/** A property test in one call. */
import type { CallOrStub } from '../../src/input/normalize.ts'
import type { Settings } from '../../src/protocol/settings/settings.ts'
import { refuseIf, SimulationError } from '../kernel/errors.ts'
import type { PropertyFault, SearchFaults } from '../scenario/constraints.ts'
import type { JsonData, Scenario } from '../scenario/scenario.ts'
import { LINGER_MS } from '../play/calls.ts'
import { notCovered, warningLines } from '../play/exercised.ts'
import { runOptionsOf } from '../play/options.ts'
import { replayScenario } from '../play/play.ts'
import { causeOf, type FailedRun, hasFailed, loadFailureOf, type Run } from '../play/run.ts'
import { examine } from './examine.ts'
import { Coverage, type PropertyCoverage } from './coverage.ts'
import { PropertyError } from './error.ts'
import { loadScenario, propertyFiles, saveFailure } from './files.ts'
import { type Failed, investigate, type Investigation, unshrunk } from './investigate.ts'
import { failureMessage, loadFailureMessage, notCoveredMessage } from './messages.ts'
import { type MemberChoice, type Property, type PropertyOptions, resolveProperty } from './options.ts'
import { type LocalReplay, localReplayer, replayOf } from './replayer.ts'
import { generateScenario, isInRange, memberSettings } from './scenarios.ts'

/**
 * Runs generated scenarios and resolves with what they exercised. In each, your conditions and the protocol's checkers must hold, and
 * the cluster must converge once the faults end. Works in any test runner.
 *
 * ```ts
 * await checkProperty({
 *   members: 5,
 *   faults: ['partition'],
 *   finally: { 'all are back': (sim) => sim.cluster('m0').members().length === 5 },
 * })
 * ```
 *
 * @throws PropertyError if a run fails, with the shrunk scenario, its report and how to replay it; or if no call succeeded or a `sometimes` condition never held.
 * @throws SimulationError `SIMULATION_OPTIONS` if an option is not valid, or `SIMULATION_START` if a program cannot load.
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
  return property.replay === undefined ? search(property) : replay(property, await loadScenario(property.replay))
}

async function search<S, M>(property: Property<S, M>): Promise<PropertyCoverage> {
  const coverage = new Coverage(property)
  let programSettings: readonly Settings[] = []
  for (let index = 0; index < property.runs; index++) {
    const scenario = generateScenario(property, property.seed + index, { programSettings })
    // Waiting for a call that hangs is costly, and one such call justifies the warning.
    const lingerMs = coverage.calls.unsettled === undefined ? LINGER_MS : 0
    const run = wellFormed(await examine(scenario, runOptionsOf(property), lingerMs))
    coverage.add(run)
    if (hasFailed(run)) throw await reportFailure(property, await investigateRun(property, run), coverage)
    if (property.program !== undefined) programSettings = memberSettings(run.sim)
  }
  const reasons = notCovered(coverage.exercised, coverage.runs)
  if (reasons.length > 0)
    throw new PropertyError('PROPERTY_NOT_COVERED', notCoveredMessage(reasons, coverage), coverage)
  // Most tests never look at the result.
  for (const line of warningLines(coverage.exercised)) process.emitWarning(line, { code: 'PROPERTY_NOT_COVERED' })
  return coverage
}

async function replay<S, M>(property: Property<S, M>, scenario: Scenario): Promise<PropertyCoverage> {
  const coverage = new Coverage(property)
  const run = wellFormed(await replayScenario(scenario, runOptionsOf(property), { lingerMs: LINGER_MS }))
  coverage.add(run)
  if (hasFailed(run)) throw await reportFailure(property, unshrunk(failureOf(run)), coverage)
  return coverage
}

/** A mistake in the test itself is no counterexample. */
function wellFormed<S, M>(run: Run<S, M>): Run<S, M> {
  refuseIf([...run.conditions.problems], 'the conditions of checkProperty have')
  return run
}

function failureOf<S, M>(run: FailedRun<S, M>): Failed<LocalReplay<S, M>> {
  return { ...replayOf(run), outcome: run.report.outcome }
}

async function investigateRun<S, M>(
  property: Property<S, M>,
  run: FailedRun<S, M>,
): Promise<Investigation<LocalReplay<S, M>>> {
  const investigation = await investigate(failureOf(run), localReplayer(runOptionsOf(property)), {
    shrinkRuns: property.shrinkRuns,
    isAllowed: (scenario) => isInRange(property, scenario),
  })
  const error = investigation.neverLoads === true ? loadFailureOf(investigation.smallest.run) : undefined
  if (error === undefined) return investigation
  throw new SimulationError('SIMULATION_START', loadFailureMessage(error), { cause: error.cause })
}

async function reportFailure<S, M>(
  property: Property<S, M>,
  investigation: Investigation<LocalReplay<S, M>>,
  coverage: PropertyCoverage,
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
  const message = failureMessage(investigation, cause, files, coverage.runs)
  return new PropertyError(code, message, coverage, counterexample, cause)
}
