/** Retries come at least this often. A longer pause is this member's own stall, which says nothing about the path. */
const LONGEST_PAUSE_MS = 2000

/** An ordinary loss has been repaired by then. */
const FIRST_SEARCH_MS = 200
const FIRST_SEARCH_PAUSE_MS = 250

/** A run of retries without progress. It paces the search for another path, and ends with the first progress. */
export class Stall {
  readonly #waitedMs: number
  #isOver = false
  #elapsedMs = 0
  #lastRetryAt: number
  #searchAtMs: number
  #searches = 0

  /** `timeoutMs` is how long an answer normally takes at most. `sentAt` is when the unanswered data first left. */
  constructor(timeoutMs: number, now: number, sentAt: number = now) {
    this.#waitedMs = Math.min(now - sentAt, LONGEST_PAUSE_MS)
    this.#lastRetryAt = now
    this.#searchAtMs = Math.max(FIRST_SEARCH_MS, 2 * timeoutMs)
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** From the first retry to the latest. */
  get elapsedMs(): number {
    return this.#elapsedMs
  }

  /** With the wait for the first retry, which takes seconds on a slow path. */
  get stuckMs(): number {
    return this.#waitedMs + this.#elapsedMs
  }

  /** Whether it has lasted longer than the repair of an ordinary loss. */
  get isSuspicious(): boolean {
    return this.#searches > 0 || this.isSearchDue
  }

  get searches(): number {
    return this.#searches
  }

  get isSearchDue(): boolean {
    return this.#elapsedMs >= this.#searchAtMs
  }

  onRetry(now: number): void {
    this.#elapsedMs += Math.min(now - this.#lastRetryAt, LONGEST_PAUSE_MS)
    this.#lastRetryAt = now
  }

  end(): void {
    this.#isOver = true
  }

  onSearch(): void {
    const doublings = Math.min(this.#searches++, 3)
    this.#searchAtMs = this.#elapsedMs + Math.min(LONGEST_PAUSE_MS, FIRST_SEARCH_PAUSE_MS << doublings)
  }
}
