import { ClockWatch } from '../../protocol/detection/stall.ts'
import { type Instant, later } from '../../protocol/types.ts'
import { MISSED_AFTER_MS } from './kept.ts'

/** When this instance began, which decides the broadcasts that are for it. A suspend stops the monotonic clock, and moves that back. */
export class Uptime {
  readonly #clocks = new ClockWatch()
  readonly #wallClock: () => number
  #since: Instant

  constructor(wallClock: () => number, now: Instant) {
    this.#wallClock = wallClock
    this.#since = now
    this.#clocks.gainedMs(now, wallClock())
  }

  get since(): Instant {
    return this.#since
  }

  /** For how long the machine has been suspended since the last call; 0 if too briefly to matter. */
  takeSuspend(now: Instant): number {
    const suspendedMs = this.#clocks.gainedMs(now, this.#wallClock())
    if (suspendedMs < MISSED_AFTER_MS) return 0
    this.#since = later(this.#since, -suspendedMs)
    return suspendedMs
  }
}
