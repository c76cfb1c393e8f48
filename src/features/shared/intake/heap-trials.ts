/**
 * Gives a handler that waits for memory two more chances.
 *
 * A cache that fills while calls pile up looks like their own growth, and would stop a batch for good. So after a pause
 * the growth is measured anew. Light calls then go on, and heavy ones soon stop again.
 */
import type { HeapUse } from '../../../runtime/surroundings.ts'

/** Before each trial. The second one is for a cache that was still filling during the first. */
const PAUSES_MS: readonly number[] = [2000, 30_000]

/** The share of the free heap by which the process may grow in a trial. */
const TRIAL_SHARE = 1 / 8

/** In such a heap, calls no longer get the benefit of the doubt. */
export function isNearlyFull({ usedBytes, limitBytes }: HeapUse): boolean {
  return usedBytes > (7 / 8) * limitBytes
}

export class HeapTrials {
  #count = 0
  /** The least that the process has used in the latest trial. */
  #baseBytes = -Infinity
  #pausedAt: number | undefined

  /** Whether a call may begin, although the growth so far forbids it. */
  allows(heap: HeapUse, now: number): boolean {
    if (isNearlyFull(heap)) return false
    const { usedBytes, limitBytes, totalBytes } = heap
    this.#baseBytes = Math.min(this.#baseBytes, totalBytes)
    if (totalBytes - this.#baseBytes >= TRIAL_SHARE * (limitBytes - usedBytes)) {
      this.#pausedAt ??= now
      if (now - this.#pausedAt < (PAUSES_MS[this.#count] ?? Infinity)) return false
      this.#count++
      this.#baseBytes = totalBytes
    }
    this.#pausedAt = undefined
    return true
  }

  reset(): void {
    this.#count = 0
    this.#baseBytes = -Infinity
    this.#pausedAt = undefined
  }
}
