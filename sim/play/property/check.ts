/** A property test in one call. */
import type { Settings } from '../../../src/protocol/settings/settings.ts'
import type { Scenario } from '../../scenario/scenario.ts'
import { Coverage, type PropertyCoverage } from './coverage.ts'
import { PropertyError } from './error.ts'
import { loadScenario, saveRun } from './files.ts'
import { failureMessage, notCoveredMessage } from './messages.ts'
import { minimize, type Minimized } from './minimize.ts'
import { type Property, type PropertyOptions, resolveProperty } from './options.ts'
import { causeOf, hasFailed, runScenario } from './run.ts'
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
 * @throws PropertyError if a run fails, with the shrunk scenario, its report and how to replay it; or if a `sometimes` condition never held.
 * @throws SimulationError `SIMULATION_OPTIONS` if an option is not valid.
 */
export async function checkProperty<S = undefined, M = unknown>(
  options: PropertyOptions<S, M> = {},
): Promise<PropertyCoverage> {
  const property = resolveProperty(options)
  return property.replay === undefined ? search(property) : replay(property, await loadScenario(property.replay))
}

async function search<S, M>(property: Property<S, M>): Promise<PropertyCoverage> {
  const coverage = new Coverage(property)
  const hints = new Map<string, string>()
  let programSettings: readonly Settings[] = []
  for (let index = 0; index < property.runs; index++) {
    const run = await runScenario(property, generateScenario(property, property.seed + index, programSettings))
    coverage.add(run)
    if (hasFailed(run)) throw await reportFailure(property, await minimize(property, run), coverage)
    for (const [name, hint] of run.conditions.hints) hints.set(name, hint)
    if (property.program !== undefined) programSettings = memberSettings(run.sim)
  }
  const missing = Object.keys(coverage.sometimes).filter((name) => coverage.sometimes[name] === 0)
  if (missing.length > 0)
    throw new PropertyError('PROPERTY_NOT_COVERED', notCoveredMessage(missing, hints, coverage), coverage)
  return coverage
}

async function replay<S, M>(property: Property<S, M>, scenario: Scenario): Promise<PropertyCoverage> {
  const coverage = new Coverage(property)
  const run = await runScenario(property, scenario)
  coverage.add(run)
  if (hasFailed(run)) throw await reportFailure(property, { run, shrinkRuns: 0, hitLimit: false }, coverage)
  return coverage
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
    failure: run.outcome,
    traceHash: run.traceHash,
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
