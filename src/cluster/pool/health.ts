/**
 * What a service's own calls have shown about one peer. It has no clock and no I/O: peer.ts runs the backoff and the check.
 *
 * ```
 *             three failures in a row,           backoff, and            the next
 *             or a first try's timeout           a passed check          call
 *   healthy ──────────────────────────► resting ───────────────► due ───────────► on trial
 *      ▲                                   ▲                                       │    │
 *      │                                   └────────────── failure ────────────────┘    │
 *      └────────────────────────────────────────────────── success ─────────────────────┘
 * ```
 *
 * A peer that is set aside still gets the calls that no other can take. Their success ends that too.
 */

/** Fewer would take application errors, which every peer returns now and then, for a broken peer. */
const FAILURES_IN_A_ROW = 3

const FIRST_BACKOFF_MS = 1000
export const LONGEST_BACKOFF_MS = 30_000

export type HealthState = 'healthy' | 'resting' | 'due' | 'on-trial'

/** Numbers a peer's calls in the order in which they began. */
export type Ticket = number

export class Health {
  #state: HealthState = 'healthy'
  #failures = 0
  #backoffMs = FIRST_BACKOFF_MS
  #latest: Ticket = 0
  /** Calls that are open together fail together, as when one connection is reset. So they count once. */
  #countedUpTo: Ticket = 0
  /** Calls from before a recovery say nothing about the time after it. */
  #recoveredAfter: Ticket = 0
  #trial: Ticket | undefined

  get state(): HealthState {
    return this.#state
  }

  /** Whether it gets only the calls that no other peer can take. */
  get isLastResort(): boolean {
    return this.#state === 'resting' || this.#state === 'on-trial'
  }

  get backoffMs(): number {
    return this.#backoffMs
  }

  onCall(): Ticket {
    const ticket = ++this.#latest
    if (this.#state === 'due') {
      this.#state = 'on-trial'
      this.#trial = ticket
    }
    return ticket
  }

  onSuccess(ticket: Ticket): void {
    if (this.#state !== 'healthy') {
      if (ticket <= this.#countedUpTo) return
      this.#state = 'healthy'
      this.#countedUpTo = this.#recoveredAfter = this.#latest
    }
    this.#failures = 0
  }

  /** `isDecisive`: this failure is enough by itself. */
  onFailure(ticket: Ticket, isDecisive: boolean): void {
    if (this.#isTrial(ticket)) return this.#rest(Math.min(2 * this.#backoffMs, LONGEST_BACKOFF_MS))
    if (this.#state !== 'healthy' || ticket <= (isDecisive ? this.#recoveredAfter : this.#countedUpTo)) return
    this.#countedUpTo = this.#latest
    if (isDecisive || ++this.#failures === FAILURES_IN_A_ROW) this.#rest(FIRST_BACKOFF_MS)
  }

  /** The call has ended for a reason that says nothing about the peer. */
  onInconclusive(ticket: Ticket): void {
    if (this.#isTrial(ticket)) this.#state = 'due'
  }

  /** The next call may be a trial. */
  onDue(): void {
    if (this.isLastResort) this.#state = 'due'
  }

  #isTrial(ticket: Ticket): boolean {
    return this.#state === 'on-trial' && ticket === this.#trial
  }

  #rest(backoffMs: number): void {
    this.#state = 'resting'
    this.#backoffMs = backoffMs
    this.#countedUpTo = this.#latest
  }
}
