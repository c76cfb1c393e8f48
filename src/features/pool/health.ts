/**
 * What a service's own calls have shown about one peer. It has no clock and no I/O: trial-timer.ts runs the backoff and the check.
 *
 * ```
 *             a run of failures, a timeout,      backoff, and            the next
 *             or an outlier's failure            a passed check          call
 *   healthy ──────────────────────────► resting ───────────────► due ───────────► on trial
 *      ▲                                   ▲                                       │    │
 *      │                                   └────────────── failure ────────────────┘    │
 *      └────────────────────────────────────────────────── success ─────────────────────┘
 * ```
 *
 * A peer that is set aside still gets the calls that no other can take. Their success ends that too.
 */

const FIRST_BACKOFF_MS = 1000
export const LONGEST_BACKOFF_MS = 30_000

/** An outlier with this many failures since its last success may be wholly broken. */
const FAILURES_OF_A_BROKEN_PEER = 3

export type HealthState = 'healthy' | 'resting' | 'due' | 'on-trial'

/** Numbers a peer's calls in the order in which they began. */
export type Ticket = number

/** What is known about a failure. */
export interface Evidence {
  /** Of a first try, since a call that times out everywhere must not set all its peers aside. */
  readonly isTimeout: boolean
  readonly isOutlier: boolean
  /** If not, a timeout may show a peer at which some calls hang, even after a later success. */
  readonly isAmongBest: boolean
  /** How many are enough. */
  readonly failuresInARow: number
}

export class Health {
  #state: HealthState = 'healthy'
  #failures = 0
  /** Unlike the former, it counts every failure, in any state. */
  #failuresSinceSuccess = 0
  #backoffMs = FIRST_BACKOFF_MS
  #isOutlier = false
  /** Why it was last set aside. Unlike the former, this outlasts trials and forgiveness. */
  #leftAsOutlier = false
  #hasFailedTrial = false
  #latest: Ticket = 0
  /** Calls that are open together fail together, as when one connection is reset. So they count once. */
  #countedUpTo: Ticket = 0
  /** A later success shows that the peer does not hang, whatever becomes of these calls. */
  #overtakenUpTo: Ticket = 0
  /** These calls began before its latest recovery. */
  #recoveredUpTo: Ticket = 0
  /** The calls that a stall has excused since the last success. */
  #excusedUpTo: Ticket | undefined
  #trial: Ticket = 0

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

  /** Whether it was an outlier when its latest backoff began, and has not been forgiven. */
  get isOutlier(): boolean {
    return this.#isOutlier
  }

  /** Whether it is a last resort only because the others fail less often. */
  get isWorkingOutlier(): boolean {
    return this.#leftAsOutlier && this.isLastResort && this.#failuresSinceSuccess < FAILURES_OF_A_BROKEN_PEER
  }

  /** Since it was last healthy. A failed check counts too. */
  get hasFailedTrial(): boolean {
    return this.#hasFailedTrial
  }

  onCall(): Ticket {
    const ticket = ++this.#latest
    if (this.#state === 'due') {
      this.#state = 'on-trial'
      this.#trial = ticket
    }
    return ticket
  }

  /** Returns whether this ends a lasting fault: one in which a trial has failed, or still hangs. */
  onSuccess(ticket: Ticket): boolean {
    this.#overtakenUpTo = Math.max(this.#overtakenUpTo, ticket)
    this.#excusedUpTo = undefined
    this.#failures = this.#failuresSinceSuccess = 0
    if (this.#state === 'healthy' || ticket <= this.#countedUpTo) return false
    const hasLasted = this.#hasFailedTrial || (this.#state === 'on-trial' && ticket > this.#trial)
    this.#state = 'healthy'
    this.#hasFailedTrial = false
    this.#countedUpTo = this.#recoveredUpTo = this.#latest
    return hasLasted
  }

  onFailure(ticket: Ticket, { isTimeout, isOutlier, isAmongBest, failuresInARow }: Evidence): void {
    this.#failuresSinceSuccess++
    if (this.#isTrial(ticket)) {
      this.#hasFailedTrial = true
      return this.#rest(2 * this.#backoffMs, isOutlier)
    }
    const isExcused = ticket <= this.#recoveredUpTo || (isAmongBest && ticket <= this.#overtakenUpTo)
    const isDecisive = isTimeout && !isExcused
    if (this.#state !== 'healthy' || (!isDecisive && ticket <= this.#countedUpTo)) return
    this.#countedUpTo = this.#latest
    this.#leftAsOutlier = isOutlier
    // An outlier passes most trials, so its backoff grows although it does.
    if (isOutlier) this.#rest(2 * (this.#isOutlier ? this.#backoffMs : FIRST_BACKOFF_MS), true)
    else if (isDecisive || ++this.#failures >= failuresInARow) this.#rest(FIRST_BACKOFF_MS, false)
  }

  /**
   * A stall of this process can make any timer of the caller's expire. But a process that is always busy must notice a broken peer
   * too, so stalls excuse a peer only once between two successes.
   */
  excusesStall(ticket: Ticket): boolean {
    return ticket <= (this.#excusedUpTo ??= this.#latest)
  }

  /** The call has ended for a reason that says nothing about the peer. */
  onInconclusive(ticket: Ticket): void {
    if (this.#isTrial(ticket)) this.#state = 'due'
  }

  onFailedCheck(): void {
    this.#failuresSinceSuccess = Infinity
    this.#hasFailedTrial = true
  }

  /** The next call may be a trial. */
  onDue(): void {
    if (this.isLastResort) this.#state = 'due'
  }

  /** The reason for its backoff has gone. */
  forgive(): void {
    this.#backoffMs = FIRST_BACKOFF_MS
    this.#isOutlier = false
  }

  #isTrial(ticket: Ticket): boolean {
    return this.#state === 'on-trial' && ticket === this.#trial
  }

  #rest(backoffMs: number, isOutlier: boolean): void {
    this.#state = 'resting'
    this.#backoffMs = Math.min(backoffMs, LONGEST_BACKOFF_MS)
    this.#isOutlier = isOutlier
    this.#countedUpTo = this.#latest
  }
}
