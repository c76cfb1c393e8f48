/** A newcomer's wait for the process that still has its name. The detector sends the probes. */
import { type Instant, later } from '../types.ts'

/** Peers tell a newcomer nothing, so it has to poll. */
const POLL_INTERVAL_MS = 200

/** A long wait takes many probes. One that is lost, or meets a stall, must not cost a running process its name. */
const MISSES_LIMIT = 3

export class PredecessorWait {
  readonly #deadline: Instant
  /** Consecutive unanswered probes. Undefined until one is answered. */
  #misses: number | undefined
  #ackedAt = -Infinity

  constructor(deadline: Instant) {
    this.#deadline = deadline
  }

  /** Whether the predecessor has acked the latest poll, or the one before it. */
  isResponding(now: Instant): boolean {
    return now - this.#ackedAt < 2 * POLL_INTERVAL_MS
  }

  /** When to probe again; undefined if the wait is over. */
  onAck(now: Instant): Instant | undefined {
    this.#misses = 0
    this.#ackedAt = now
    return now < this.#deadline ? later(now, Math.min(POLL_INTERVAL_MS, this.#deadline - now)) : undefined
  }

  /** When to probe again; undefined if the name counts as free. */
  onTimeout(now: Instant): Instant | undefined {
    return this.#misses !== undefined && ++this.#misses < MISSES_LIMIT ? now : undefined
  }
}
