/** Limits retries to a share of the calls, so that they cannot keep an overloaded service down. */

const RETRIES_PER_CALL = 0.1

/** Lets a quiet service retry at all, and covers the calls that one crash fails together. */
const RESERVE = 100

export class RetryBudget {
  #retries = RESERVE

  /** The more calls are open, the more a crash can fail, and the more may be saved up. */
  onCall(openCalls: number): void {
    this.#retries = Math.min(this.#retries + RETRIES_PER_CALL, RESERVE + openCalls)
  }

  /** False if the budget is spent. */
  take(): boolean {
    if (this.#retries < 1) return false
    this.#retries--
    return true
  }
}
