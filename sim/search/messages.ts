/** The text of a failed property test, and the sentences that a swarm shares with it. */
import { SimulationError } from '../kernel/errors.ts'
import { parseScenario } from '../scenario/parse.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { counted, scenarioLines } from '../scenario/sentences.ts'
import { exercisedBy, refusalLines } from '../play/exercised.ts'
import type { PropertyCoverage } from './coverage.ts'
import type { SavedFiles } from './files.ts'
import type { Investigation } from './investigate.ts'
import type { LocalReplay } from './replayer.ts'

/** A scenario of up to this many characters is printed in full, so that the log of a CI job is enough to replay it. */
const MAX_INLINE_LENGTH = 2000

const LOG_START = /\n(?=Seed -?\d+, at )/

export const ORIGINAL_HEADING = 'The original scenario, in case the shrunk one shows a different bug:'

export function failureMessage<S, M>(
  investigation: Investigation<LocalReplay<S, M>>,
  cause: unknown,
  files: SavedFiles,
  runs: number,
): string {
  const { scenario, outcome, run } = investigation.smallest
  // The failure itself may take several lines; the long log after it goes last.
  const [headline = '', ...details] = outcome.message.split(LOG_START)
  const steps = scenarioLines(scenario, run.sim.history.runsPrograms).map((line) => `  ${line}`)
  const paragraphs = [
    [`Property failed in run ${runs}: ${headline.trimEnd()}`, ...absentHostLines(cause)],
    refusalLines(exercisedBy(run)),
    flakyLines(investigation.difference),
    [scenarioHeading(investigation), ...steps],
    fileLines(files),
    ['To replay it, add this option to the same checkProperty call:', `  replay: ${replayValue(scenario, files)},`],
    files.originalFile === undefined ? [] : [ORIGINAL_HEADING, `  ${files.originalFile}`],
    details,
    outcome.stack === undefined ? [] : [outcome.stack],
  ]
  return paragraphs
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')
}

export function loadFailureMessage({ message }: SimulationError): string {
  const [headline = ''] = message.split(LOG_START)
  return `${headline.trimEnd()}\nIt cannot load even without faults. Check its entry file, its imports and its environment.`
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

function scenarioHeading({ shrinkRuns, hitLimit }: Investigation): string {
  if (shrinkRuns === 0) return 'The scenario:'
  return `The scenario, shrunk in ${counted(shrinkRuns, 'run')}${hitLimit ? ' (raise shrinkRuns to go further)' : ''}:`
}

/** By how much the scenario was shrunk. */
export function shrinkSummary({ smallest: { scenario }, original = scenario }: Investigation): string {
  const [before, after] = [original, scenario].map(
    ({ members, steps }) => `${counted(members, 'member')} and ${counted(steps.length, 'step')}`,
  )
  return `Shrunk from ${before} to ${after}; it still fails.`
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
