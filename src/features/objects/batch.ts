/** Runs the writes that share a save. Each limit keeps a batch from doing worse than single saves would. */
import type { EarlyReply } from './object-kinds.ts'
import type { Call } from './call.ts'

/** Of inputs and replies. So a save is hardly larger than that of one write can be. */
const MOST_BYTES = 1 << 20
/** Methods block the event loop, and many keys can have their turn at once. */
const SLICE_MS = 4
/** After a spoiled batch, writes run alone for so many times the time that it has wasted. */
const PENALTY = 8

/** Writes that have run, in their order. */
export type Batch<State> = ReadonlyMap<Call<State>, EarlyReply>

export interface Thrown<State> {
  readonly call: Call<State>
  readonly error: unknown
  /** It has run on a saved state. */
  readonly isFirst: boolean
}

/** One for each copy. */
export class Batches<State> {
  readonly #now: () => number
  readonly #saveMs: number
  /** Nothing is known yet of how long a save takes. */
  #mostWrites = 1
  #aloneUntil = -Infinity

  /** `saveMs` is how long the save of a batch should take at most. */
  constructor(now: () => number, saveMs: number) {
    this.#now = now
    this.#saveMs = saveMs
  }

  /** Runs the first writes of the queue. The reads that it passes over will see the saved state. */
  run(queue: Iterable<Call<State>>, state: State): Batch<State> | Thrown<State> {
    const batch = new Map<Call<State>, EarlyReply>()
    const beganAt = this.#now()
    const mostWrites = beganAt < this.#aloneUntil ? 1 : this.#mostWrites
    let bytes = 0
    for (const call of queue) {
      const { run, readsSince, inputBytes } = call.job
      if (readsSince !== undefined) continue
      if (batch.size > 0) {
        const isFull = batch.size >= mostWrites || bytes + inputBytes > MOST_BYTES || this.#now() - beganAt >= SLICE_MS
        // One that is taken was in this batch before a later write threw.
        if (call.mustLead || (isFull && !call.isTaken)) break
      }
      if (!call.take()) continue
      try {
        const reply = run(state)
        batch.set(call, reply)
        bytes += inputBytes + reply.size
      } catch (error) {
        return { call, error, isFirst: batch.size === 0 }
      }
    }
    return batch
  }

  /** Assumes the worst: that the time grows with each write, as when a log gets a query for each. */
  onSaved(writes: number, tookMs: number): void {
    this.#mostWrites = Math.floor((writes * this.#saveMs) / tookMs)
  }

  /** The next write runs alone, so one whose data fails a save is reached. One hung query must not slow a key for long. */
  onSpoiled(lostMs: number): void {
    this.#mostWrites = 1
    this.#aloneUntil = this.#now() + Math.min(PENALTY * lostMs, 2 * this.#saveMs)
  }
}
