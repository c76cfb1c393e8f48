/** A run may take this long from its first slice to its last. */
const JOINING_MS = 2

/** A slice that is overtaken by more than this holds its run back noticeably. */
const DISORDER_MS = 0.1

/** One slow run may be a pause of either process, which says nothing about the path. */
const SHRINK = 3 / 4

const FIRST_LENGTH = 4

/** Single datagrams show nothing, so short runs are tried again after this time. */
const PAUSE_MS = 250

/**
 * How long the runs of one peer should be. Nothing in a run is delivered or acknowledged before all its slices have
 * arrived, so a path that is slow or reorders them gets short runs, or none.
 */
export class SlicePace {
  readonly #limit: number
  #length = FIRST_LENGTH
  #pausedUntil = -Infinity

  constructor(limit: number) {
    this.#limit = limit
  }

  longestRun(now: number): number {
    return now < this.#pausedUntil ? 1 : Math.floor(this.#length)
  }

  /** A run is complete. Its first slice arrived at `since`, and the one that left last at `endAt`. */
  onJoined(slices: number, since: number, endAt: number, now: number): void {
    const inTime = 1 + ((slices - 1) * JOINING_MS) / (now - since)
    const wanted = now - endAt > DISORDER_MS ? this.#length / 2 : Math.max(inTime, SHRINK * this.#length)
    if (wanted < 2) this.#pausedUntil = now + PAUSE_MS
    this.#length = Math.max(2, Math.min(wanted, 2 * this.#length, this.#limit))
  }
}
