/**
 * Estimates how long this process waits for a CPU (O1), from the delays of its timers.
 *
 * Acks are no use here. A long path, packet loss and a dead peer all delay them, although packets are as cheap as ever.
 */
import type { Instant } from '../types.ts'

/** Shorter waits are noise: timers on Windows have a resolution of 16 ms. */
const LEAST_WAIT_MS = 20

/** Bounds all that follows from the estimate. Longer waits are stalls, which extend deadlines by themselves (W2). */
const MOST_WAIT_MS = 250

/** A wait counts if it occurs so often within the window. One stall is not overload. */
const RECURRENCES = 3
const WINDOW_MS = 4000

interface Wait {
  readonly at: Instant
  readonly forMs: number
}

export class CpuWait {
  readonly #measure: (lateMs: number) => number
  /** Longest first. Bound: {@link WINDOW_MS} / {@link LEAST_WAIT_MS}, since waits do not overlap. */
  #waits: readonly Wait[] = []
  /** The latest wake-ups that all had to wait. */
  #streak: { readonly since: number; length: number } | undefined

  constructor(measure: (lateMs: number) => number) {
    this.#measure = measure
  }

  /** Since when it has been short of CPU, if it is. This includes waits so long that too few fit into the window. */
  get shortSince(): number | undefined {
    if (this.#streak !== undefined && this.#streak.length >= RECURRENCES) return this.#streak.since
    return this.#waits[RECURRENCES - 1]?.at
  }

  /** Returns the new estimate, which is 0 while there is CPU to spare. */
  onWakeUp(lateMs: number, now: Instant): number {
    const forMs = lateMs < LEAST_WAIT_MS ? 0 : Math.min(MOST_WAIT_MS, this.#measure(lateMs))
    if (forMs < LEAST_WAIT_MS) this.#streak = undefined
    else (this.#streak ??= { since: now - lateMs, length: 0 }).length++
    if (this.#waits.length > 0) this.#waits = this.#waits.filter(({ at }) => now - at < WINDOW_MS)
    if (forMs >= LEAST_WAIT_MS) this.#waits = [...this.#waits, { at: now, forMs }].toSorted((a, b) => b.forMs - a.forMs)
    return this.#waits[RECURRENCES - 1]?.forMs ?? 0
  }
}
