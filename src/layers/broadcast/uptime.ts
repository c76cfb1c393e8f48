import { SUSPEND_MS } from '../../protocol/detection/stall.ts'
import type { Instant } from '../../protocol/types.ts'

/**
 * How long this instance has existed, which decides the broadcasts that are for it. A suspend may stop the monotonic
 * clock, so the longer of the two clocks counts. A wall clock that was set back beyond the start may hide a suspend of
 * any length.
 */
export class Uptime {
  readonly #wallClock: () => number
  readonly #startedAt: Instant
  readonly #startedAtWallClock: number

  constructor(wallClock: () => number, now: Instant) {
    this.#wallClock = wallClock
    this.#startedAt = now
    this.#startedAtWallClock = wallClock()
  }

  ms(now: Instant): number {
    const monotonicMs = now - this.#startedAt
    const wallClockMs = this.#wallClock() - this.#startedAtWallClock
    if (wallClockMs <= -SUSPEND_MS) return Infinity
    // The wall clock counts whole milliseconds, and drifts.
    return wallClockMs - monotonicMs >= SUSPEND_MS ? wallClockMs : monotonicMs
  }
}
