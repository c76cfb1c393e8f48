/** Recognizes the repetitions of a fault by its steps, so also in a scenario that was saved or written by hand. */
import { traitsOf } from '../actions.ts'
import { isTimed, type Step } from '../scenario.ts'

const MIN_REPETITIONS = 3
/** The calls in this time before a fault belong to it. */
const LEAD_MS = 1000

/** The first kind of step that recurs. Undefined if there is none. */
export function repeatedKind(steps: readonly Step[]): Step['do'] | undefined {
  const kinds = new Set(steps.map((step) => step.do))
  return [...kinds].find((kind) => repetitionStarts(steps, kind).length >= MIN_REPETITIONS)
}

/** The index of each repetition's first step. A repetition has all steps up to the next one. */
export function repetitionStarts(steps: readonly Step[], kind: Step['do']): readonly number[] {
  return steps.flatMap((fault, index) => {
    // Steps of one instant are one fault, such as the two directions of a cut, or a cut that outlasts a heal.
    const previous = steps[index - 1]
    if (fault.do !== kind || !isOutage(fault) || (previous?.atMs === fault.atMs && previous.do !== 'call')) return []
    return steps.slice(0, index).findLastIndex((step) => step.do !== 'call' || step.atMs < fault.atMs - LEAD_MS) + 1
  })
}

/** The steps of a rollout do not count, since they depend on each other. */
function isOutage(step: Step): boolean {
  if (!isTimed(step) || step.waits === true) return false
  return step.do === 'restart' || ['barrier', 'end', 'stall'].includes(traitsOf(step).effect)
}
