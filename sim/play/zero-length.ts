/** Finds the faults of a written scenario that lasted no time. A pass says nothing about them. */
import { isDeepStrictEqual } from 'node:util'
import type { RecordedStep } from '../record/command.ts'
import { effectiveSteps } from '../record/periods.ts'
import { shortened } from '../report/words.ts'
import { traitsOf } from '../scenario/actions.ts'
import type { Scenario, Step } from '../scenario/scenario.ts'
import { counted, enumerated, linkFaultNouns, sentence } from '../scenario/sentences.ts'
import type { Run } from './run.ts'

/** Long enough for a removal with the default settings. */
const SUGGESTED_MS = 60_000

interface WarningOptions {
  /** The flag that makes faults end later. */
  readonly flag?: string
  /** Steps that the user did not write. */
  readonly except?: readonly Step[]
}

/** Names the first such fault and its remedy. Undefined if there is none, or if the run failed. */
export function zeroLengthWarning<S, M>(
  { scenario, report, sim: { record, hosts } }: Run<S, M>,
  { flag, except = [] }: WarningOptions,
): string | undefined {
  const { quietMs } = record
  if (!report.outcome.ok || quietMs === undefined) return undefined
  const untilMs = Math.ceil((quietMs + SUGGESTED_MS) / 1000) * 1000
  const byFlag = flag === undefined ? '' : `pass ${flag} ${untilMs / 1000}s, or `
  const endLater = `All faults end with the last step, so ${byFlag}add a later step, such as { "atMs": ${untilMs}, "do": "heal" }.`
  const effective = new Set(effectiveSteps(record.entries, hosts))
  const isWritten = (step: RecordedStep): boolean =>
    !except.some((other) => other.do === step.do && other.atMs === step.atMs)
  const [first, ...others] = record.steps.filter(
    (step) => isWritten(step) && !effective.has(step) && isFault(step, scenario),
  )
  if (first !== undefined) {
    const remedy = first.atMs === quietMs && !('forMs' in first) ? endLater : remedyFor(first)
    const more = others.length === 0 ? '' : ` ${counted(others.length, 'other fault')} also lasted no time.`
    return `This fault lasted no time, so it was not tested: ${shortened(sentence(first))} ${remedy}${more}`
  }
  const initial = quietMs === 0 ? initialFaults(scenario) : []
  return initial.length === 0 ? undefined : `The scenario's ${enumerated(initial)} lasted no time. ${endLater}`
}

/** False for a step that only restores a setting. */
function isFault(step: RecordedStep, { network }: Scenario): boolean {
  if (step.do === 'link' || step.do === 'network')
    return linkFaultNouns(step.options).length > 0 && !isDeepStrictEqual(step.options, network)
  if (step.do === 'drift') return step.perMillion !== 0
  return step.do !== 'translate' || step.router !== undefined
}

function remedyFor(step: RecordedStep): string {
  if ('forMs' in step && step.forMs === 0) return 'Give it a duration above 0.'
  const { effect } = traitsOf(step)
  if (effect === 'stall' || effect === 'slowdown') return 'Move it to a time at which the process runs.'
  const check = effect === 'barrier' ? 'Check that it separates some hosts. ' : ''
  return `${check}Move the step that ends or replaces it to a later time.`
}

function initialFaults({ network = {}, clocks = {} }: Scenario): readonly string[] {
  const drifts = Object.values(clocks).some(({ perMillion = 0 }) => perMillion !== 0)
  return [...linkFaultNouns(network), ...(drifts ? ['clock drift'] : [])]
}
