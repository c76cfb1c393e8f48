/**
 * Tells a queue that nears the timeout from durations that merely vary. It has no clock and no I/O.
 *
 * A queue delays every call, and ends them in order. Without one, long calls are rare, and later calls overtake them.
 */
import type { TimedTry } from './track-record.ts'

/** A call that takes more than this share of its timeout is near it. */
export const NEAR_TIMEOUT_SHARE = 0.5

/** The usual duration is a moving average over about this many tries. */
const AVERAGED_TRIES = 200

/** Fewer long tries in a row happen by chance. More would take until the first timeout. */
const LONG_TRIES_IN_A_ROW = 4

interface LongRun {
  readonly firstEndedAt: number
  /** Only those that no later try has overtaken. */
  tries: number
  isNearTimeout: boolean
}

export class QueueDetector {
  #samples = 0
  #meanMs = 0
  #variance = 0
  #latestStartedAt = -Infinity
  #run: LongRun | undefined

  /** Takes a successful try as an example of the usual duration. */
  learn({ startedAt, endedAt }: TimedTry): void {
    this.#samples = Math.min(this.#samples + 1, AVERAGED_TRIES)
    const deviationMs = endedAt - startedAt - this.#meanMs
    this.#meanMs += deviationMs / this.#samples
    this.#variance = (1 - 1 / this.#samples) * (this.#variance + (deviationMs * deviationMs) / this.#samples)
    this.#run = undefined
  }

  /** Counts a successful try, and returns whether calls now queue. */
  detect({ startedAt, endedAt, timeoutMs }: TimedTry): boolean {
    const ms = endedAt - startedAt
    const isInOrder = startedAt > this.#latestStartedAt
    if (isInOrder) this.#latestStartedAt = startedAt
    if (ms <= this.#meanMs + Math.sqrt(this.#variance)) {
      this.#run = undefined
      return false
    }
    const run = (this.#run ??= { firstEndedAt: endedAt, tries: 0, isNearTimeout: false })
    if (isInOrder) run.tries++
    run.isNearTimeout ||= ms > NEAR_TIMEOUT_SHARE * timeoutMs
    // A stall delays only the calls that were open together.
    return run.tries >= LONG_TRIES_IN_A_ROW && run.isNearTimeout && startedAt > run.firstEndedAt
  }
}
