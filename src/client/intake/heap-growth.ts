/** How much the process has grown while one handler's calls piled up, and how soon the heap must be read again. */
import type { HeapUse } from '../../surroundings.ts'

/** The estimate of calls that may always be pending. */
export const LEAST_BYTES: number = 16 * 1024

/** The most by which their estimate grows between two readings. */
export const STEP_BYTES: number = 64 * 1024

/** The share of the free heap that the calls between two readings should take at most. */
const STEP_SHARE = 1 / 8

export class HeapGrowth {
  /** By how much the estimate may grow before the next reading. It is small for calls that hold far more than their messages. */
  stepBytes: number = LEAST_BYTES
  /** The least that the process has used since the calls began to pile up. */
  #baseBytes = Infinity
  /** The most that it has grown between two readings since then. */
  #jumpBytes = 0
  /** Of the latest reading. */
  #totalBytes = Infinity
  #position = -1

  get bytes(): number {
    return this.#totalBytes - this.#baseBytes
  }

  /** Calls grow the process step by step. So the largest jump counts as the service's own data, such as a cache that has loaded. */
  get bytesOfCalls(): number {
    return this.bytes - this.#jumpBytes
  }

  /** `position` is the estimate of all calls that have ever begun. */
  onReading({ usedBytes, limitBytes, totalBytes }: HeapUse, position: number): void {
    const grownBytes = totalBytes - this.#totalBytes
    const begunBytes = position - this.#position
    this.#jumpBytes = totalBytes <= this.#baseBytes ? 0 : Math.max(this.#jumpBytes, grownBytes)
    this.#baseBytes = Math.min(this.#baseBytes, totalBytes)
    if (begunBytes > 0 && this.#position >= 0) {
      const safeBytes = grownBytes > 0 ? (begunBytes * STEP_SHARE * (limitBytes - usedBytes)) / grownBytes : Infinity
      this.stepBytes = Math.max(1, Math.min(STEP_BYTES, 2 * this.stepBytes, safeBytes))
    }
    this.#totalBytes = totalBytes
    this.#position = position
  }

  /** The calls hold next to nothing, so the growth so far is not theirs. */
  reset(): void {
    this.#baseBytes = Infinity
  }
}
