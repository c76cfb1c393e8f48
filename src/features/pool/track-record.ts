/** What one peer's recent tries have shown. It has no clock and no I/O, and judges nothing: comparison.ts does. */

/** The share of failures is a moving average over about this many tries. */
const AVERAGED_TRIES = 50

/** How many durations, and how many failed keys, are kept. */
const RECENT = 5

/** How long a lost call is remembered. Avoiding the peer stops the losses, so a quiet pool would soon forget them. */
const LOSS_MEMORY_MS = 600_000

export interface TimedTry {
  readonly key: unknown
  /** A call that has failed once is likely to fail again, so only first tries are compared. */
  readonly isFirst: boolean
  readonly startedAt: number
  readonly endedAt: number
  readonly timeoutMs: number
}

/** Of the latest successful tries. */
export class Durations {
  measuredAt: number = -Infinity
  /** Bound: {@link RECENT}. */
  readonly #ms: number[] = []
  /** Each as a share of its own timeout. */
  readonly #timeoutShares: number[] = []
  #next = 0

  get isFull(): boolean {
    return this.#ms.length === RECENT
  }

  get shortestMs(): number | undefined {
    return this.#ms.length === 0 ? undefined : this.#ms.reduce((least, ms) => Math.min(least, ms))
  }

  get longestMs(): number | undefined {
    return this.#ms.length === 0 ? undefined : this.#ms.reduce((most, ms) => Math.max(most, ms))
  }

  get timeoutShares(): readonly number[] {
    return this.#timeoutShares
  }

  add({ startedAt, endedAt, timeoutMs }: TimedTry): void {
    this.#timeoutShares[this.#next] = (endedAt - startedAt) / timeoutMs
    this.#ms[this.#next] = endedAt - startedAt
    this.#next = (this.#next + 1) % RECENT
    this.measuredAt = endedAt
  }
}

export class TrackRecord {
  readonly durations: Durations = new Durations()
  /** The duration of a call with a key may depend more on that key than on its owner. */
  readonly keylessDurations: Durations = new Durations()
  /** It starts at 0, so a few failures of a new peer weigh little. */
  failureShare = 0
  /** When a try last entered the share. */
  countedAt: number = -Infinity
  /** When the first try after its last success began. */
  silentSince: number | undefined
  /** Whether calls that fail here are retried, and none has recently been lost. */
  areFailuresMasked = false
  #lostAt = -Infinity
  /** The part of the moving average that real tries have filled, from 0 to 1. */
  #filled = 0
  /** When a failure was last counted, unless a success has followed. */
  #failedAt = -Infinity
  /** Bound: {@link RECENT}. */
  readonly #failedKeys = new Set<unknown>()

  /** Unlike {@link TrackRecord.failureShare}, it does not flatter a new peer. */
  get observedFailureShare(): number {
    return this.#filled === 0 ? 0 : this.failureShare / this.#filled
  }

  onStart(now: number): void {
    this.silentSince ??= now
  }

  onSuccess(done: TimedTry): void {
    this.silentSince = undefined
    this.#failedAt = -Infinity
    this.durations.add(done)
    if (done.key === undefined) this.keylessDurations.add(done)
    else this.#failedKeys.delete(done.key)
    if (done.isFirst) this.#count(0, done.endedAt)
  }

  /** One cause counts once: a reset that fails all open calls, or a key that fails again and again. */
  onFailure({ key, isFirst, startedAt, endedAt }: TimedTry): void {
    if (!isFirst || startedAt < this.#failedAt || this.#failedKeys.has(key)) return
    this.#failedAt = endedAt
    if (key !== undefined) this.#failedKeys.add(key)
    if (this.#failedKeys.size > RECENT) this.#failedKeys.delete(this.#failedKeys.values().next().value)
    this.#count(1, endedAt)
  }

  /** A call whose first try has failed here goes on to another peer. */
  onRetry(now: number): void {
    this.areFailuresMasked = now - this.#lostAt > LOSS_MEMORY_MS
  }

  /** Such a call is lost. */
  onLoss(now: number): void {
    this.#lostAt = now
    this.areFailuresMasked = false
  }

  #count(failures: 0 | 1, now: number): void {
    this.failureShare += (failures - this.failureShare) / AVERAGED_TRIES
    this.#filled += (1 - this.#filled) / AVERAGED_TRIES
    this.countedAt = now
  }
}
