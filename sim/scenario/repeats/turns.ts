/** Which scenarios of a search repeat a fault. */
import { HARSH_FAULTS, includesSet, isPartialKind, type SearchFault } from '../constraints.ts'
import { MIN_PARTIAL_MEMBERS } from '../partial/turns.ts'

/** A harsh search plays one more scenario for each seed that is a multiple of this. */
const REPEATS_EVERY = 4

/** Only the whole of `harsh` has them, so that a list of some of its kinds keeps its scenarios. */
export function hasRepeats(seed: number, faults: readonly SearchFault[], membersAtMost: number = Infinity): boolean {
  const possible = HARSH_FAULTS.filter((fault) => membersAtMost >= MIN_PARTIAL_MEMBERS || !isPartialKind(fault))
  return seed % REPEATS_EVERY === 0 && includesSet(faults, possible)
}

/** These scenarios are numbered, so that they can take the patterns in turn. */
export function repeatsTurn(seed: number): number {
  return Math.floor(seed / REPEATS_EVERY) - 1
}
