/** A property test in one call. */
import type { CallOrStub } from '../../src/input/normalize.ts'
import type { Settings } from '../../src/protocol/settings/settings.ts'
import { refuseIf } from '../kernel/errors.ts'
import type { FaultChoice, PropertyFault } from '../scenario/constraints.ts'
import type { JsonData, Scenario } from '../scenario/scenario.ts'
import { notCovered, refusalLines } from '../play/exercised.ts'
import { runOptionsOf } from '../play/options.ts'
import { replayScenario } from '../play/play.ts'
import { causeOf, hasFailed, type Run } from '../play/run.ts'
import { examine } from './examine.ts'
import { Coverage, type PropertyCoverage } from './coverage.ts'
import { PropertyError } from './error.ts'
import { loadScenario, saveRun } from './files.ts'
import { failureMessage, notCoveredMessage } from './messages.ts'
import { minimize, type Minimized } from './minimize.ts'
import { type Property, type PropertyOptions, resolveProperty } from './options.ts'
import { generateScenario, memberSettings } from './scenarios.ts'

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
 * @throws SimulationError `SIMULATION_OPTIONS` if an option is not valid.
 */
export async function checkProperty<S = undefined, M = unknown, Use extends string = 'call', C = JsonData>(
  options: PropertyOptions<S, M, CallOrStub<Use, FaultChoice, readonly PropertyFault[]>, C> = {},
): Promise<PropertyCoverage> {
  const resolved = resolveProperty(options as PropertyOptions<S, M, FaultChoice>)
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
    const run = wellFormed(await examine(scenario, runOptionsOf(property)))
    coverage.add(run)
    if (hasFailed(run)) throw await reportFailure(property, await minimize(property, run), coverage)
    if (property.program !== undefined) programSettings = memberSettings(run.sim)
  }
  const reasons = notCovered(coverage.exercised, coverage.runs)
  if (reasons.length > 0)
    throw new PropertyError('PROPERTY_NOT_COVERED', notCoveredMessage(reasons, coverage), coverage)
  // Most tests never look at the result.
  for (const line of refusalLines(coverage.exercised)) process.emitWarning(line, { code: 'PROPERTY_NOT_COVERED' })
  return coverage
}

async function replay<S, M>(property: Property<S, M>, scenario: Scenario): Promise<PropertyCoverage> {
  const coverage = new Coverage(property)
  const run = wellFormed(await replayScenario(scenario, runOptionsOf(property)))
  coverage.add(run)
  if (hasFailed(run)) throw await reportFailure(property, { run, shrinkRuns: 0, hitLimit: false }, coverage)
  return coverage
}

/** A mistake in the test itself is no counterexample. */
function wellFormed<S, M>(run: Run<S, M>): Run<S, M> {
  refuseIf([...run.conditions.problems], 'the conditions of checkProperty have')
  return run
}

async function reportFailure<S, M>(
  property: Property<S, M>,
  minimized: Minimized<S, M>,
  coverage: PropertyCoverage,
): Promise<PropertyError> {
  const { run, difference } = minimized
  const files = await saveRun(run, property.reportDirectory)
  const { reportFile, scenarioFile } = files
  const counterexample = {
    scenario: run.scenario,
    failure: run.report.outcome,
    traceHash: run.report.traceHash,
    reportFile,
    scenarioFile,
  }
  const code = difference === undefined ? 'PROPERTY_FAILED' : 'PROPERTY_FLAKY'
  return new PropertyError(
    code,
    failureMessage(minimized, files, coverage.runs),
    coverage,
    counterexample,
    causeOf(run),
  )
}
