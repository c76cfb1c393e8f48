/** The numbers that tie a reply to its ping or request. */
import type { Random } from '../tools/random.ts'
import type { Sequence } from '../types.ts'

/** Random, so that the target of one ping cannot guess another's number and forge an ack or a `not-me` (P2). */
export class Sequences {
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  next(): Sequence {
    return this.#random.uint32() as Sequence
  }
}

/** The number that repetitions of a ping carry. A late ack then shows whether the first ping was delayed or lost. */
export function retryOf(sequence: Sequence): Sequence {
  return ((sequence ^ 1) >>> 0) as Sequence
}

/** The number that a ping carries when it leaves from a fresh port, and the reverse. Its ack then shows which flow has worked. */
export function freshTwinOf(sequence: Sequence): Sequence {
  return ((sequence ^ 2) >>> 0) as Sequence
}

/** Whether a reply with that number is to the ping `first` or to one of its repetitions. */
export function isReplyTo(first: Sequence, sequence: Sequence): boolean {
  return sequence === first || sequence === retryOf(first)
}
