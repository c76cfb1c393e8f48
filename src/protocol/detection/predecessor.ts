/** A newcomer's wait for the process that still has its name. The detector sends the probes. */
import { ABOVE_ANOTHER } from '../members/rules.ts'
import { type Claim, type Instant, later, type Life } from '../types.ts'

/** Peers tell a newcomer nothing, so it has to poll. */
const POLL_INTERVAL_MS = 200

/** A long wait takes many probes. One that is lost, or meets a stall, must not cost a running process its name. */
const MISSES_LIMIT = 3

export class PredecessorWait {
  readonly #deadline: Instant
  /** Consecutive unanswered probes. Undefined until one is answered. */
  #misses: number | undefined
  readonly #firstClaim: Claim
  #claim: Claim

  constructor(claim: Claim, deadline: Instant) {
    this.#firstClaim = this.#claim = claim
    this.#deadline = deadline
  }

  /** With the incarnation of its last ack. That can rise during the wait, as when it defends its name. */
  get claim(): Claim {
    return this.#claim
  }

  /** When to probe again; undefined if the wait is over. */
  onAck({ incarnation }: Life, now: Instant): Instant | undefined {
    if (incarnation > this.#claim.incarnation) this.#claim = { ...this.#claim, incarnation }
    this.#misses = 0
    return now < this.#deadline ? later(now, Math.min(POLL_INTERVAL_MS, this.#deadline - now)) : undefined
  }

  /** When to probe again; undefined if the name counts as free. */
  onTimeout(now: Instant): Instant | undefined {
    const hasDefended = this.#claim.incarnation - this.#firstClaim.incarnation >= ABOVE_ANOTHER
    // One that has defended its name is in backoff, and could not take it back at once after a stall.
    const limit = MISSES_LIMIT + Number(hasDefended)
    return this.#misses !== undefined && ++this.#misses < limit ? now : undefined
  }
}
