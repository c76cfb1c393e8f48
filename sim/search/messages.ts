/** The text of a failed property test. */
import { SimulationError } from '../kernel/errors.ts'
import { parseScenario } from '../scenario/parse.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { counted, scenarioLines } from '../scenario/sentences.ts'
import { exercisedBy, refusalLines } from '../play/exercised.ts'
import { causeOf } from '../play/run.ts'
import type { PropertyCoverage } from './coverage.ts'
import type { SavedFiles } from './files.ts'
import type { Minimized } from './minimize.ts'

/** A scenario of up to this many characters is printed in full, so that the log of a CI job is enough to replay it. */
const MAX_INLINE_LENGTH = 2000

export function failureMessage<S, M>(minimized: Minimized<S, M>, files: SavedFiles, runs: number): string {
  const {
    scenario,
    report: { outcome },
    sim,
  } = minimized.run
  // The failure itself may take several lines; the long log after it goes last.
  const [headline = '', ...details] = outcome.message.split(/\n(?=Seed -?\d+, at )/)
  const paragraphs = [
    [`Property failed in run ${runs}: ${headline.trimEnd()}`, ...absentHostLines(causeOf(minimized.run))],
    refusalLines(exercisedBy(minimized.run)),
    flakyLines(minimized.difference),
    [scenarioHeading(minimized), ...scenarioLines(scenario, sim.history.runsPrograms).map((line) => `  ${line}`)],
    fileLines(files),
    ['To replay it, add this option to the same checkProperty call:', `  replay: ${replayValue(scenario, files)},`],
    details,
    outcome.stack === undefined ? [] : [outcome.stack],
  ]
  return paragraphs
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')
}

function absentHostLines(cause: unknown): readonly string[] {
  if (!(cause instanceof SimulationError) || cause.code !== 'SIMULATION_STATE') return []
  return [
    'Conditions also run while a host is starting or down. Test sim.services.has(name) first, or iterate over sim.services.',
  ]
}

function flakyLines(difference: string | undefined): readonly string[] {
  if (difference === undefined) return []
  return [
    `This run does not repeat, so a replay may differ: ${difference}`,
    'Look for state that outlives a run, and reset it in onSimulation; or for real time or randomness in a condition.',
  ]
}

function scenarioHeading<S, M>({ shrinkRuns, hitLimit }: Minimized<S, M>): string {
  if (shrinkRuns === 0) return 'The scenario:'
  return `The scenario, shrunk in ${counted(shrinkRuns, 'run')}${hitLimit ? ' (raise shrinkRuns to go further)' : ''}:`
}

function fileLines({ reportFile, scenarioFile, problem }: SavedFiles): readonly string[] {
  const report = reportFile === undefined ? `The report could not be written: ${problem}` : `Report: ${reportFile}`
  return scenarioFile === undefined
    ? [report, 'Set reportDirectory to a writable folder.']
    : [report, `Scenario: ${scenarioFile}`]
}

function replayValue(scenario: Scenario, { scenarioFile }: SavedFiles): string {
  const inline = JSON.stringify(parseScenario(scenario))
  return scenarioFile === undefined || inline.length <= MAX_INLINE_LENGTH ? inline : JSON.stringify(scenarioFile)
}

export function notCoveredMessage(reasons: readonly string[], coverage: PropertyCoverage): string {
  const sentences = reasons.map((reason) => reason.charAt(0).toUpperCase() + reason.slice(1))
  const noneSucceeded = coverage.calls.made > 0 && coverage.calls.succeeded === 0
  const remedy = noneSucceeded
    ? 'Make the calls succeed when there is no fault: until then the conditions say nothing about them.'
    : 'Add the faults or calls that lead there, or raise runs.'
  return [...sentences, remedy, '', coverage.toString()].join('\n')
}
