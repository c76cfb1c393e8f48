/** How much the process has grown while one handler's calls piled up, and how soon the heap must be read again. */
import type { HeapUse } from '../../../runtime/surroundings.ts'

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
  /** What it has grown while their number rose, less the share of those that have ended. */
  #piledBytes = 0
  /** What it has grown since their number last changed. That counts as theirs only if the number rises next. */
  #undecidedBytes = 0
  /** Of the latest reading. */
  #heldBytes = 0
  #totalBytes = Infinity
  #position = -1

  get bytes(): number {
    return this.#totalBytes - this.#baseBytes
  }

  /** Calls grow the process step by step. A jump counts as the service's own data. */
  get gradualBytes(): number {
    return this.bytes - this.#jumpBytes
  }

  /** The gradual growth while calls piled up, so without a cache's. Quick calls among hung ones make it too low. */
  get bytesOfCalls(): number {
    return Math.min(this.gradualBytes, this.#piledBytes)
  }

  /** `position` is the estimate of all calls that have ever begun, and `heldBytes` that of the pending ones. */
  onReading({ usedBytes, limitBytes, totalBytes }: HeapUse, position: number, heldBytes: number): void {
    const grownBytes = totalBytes - this.#totalBytes
    const begunBytes = position - this.#position
    const hasRisen = heldBytes > this.#heldBytes
    this.#jumpBytes = totalBytes <= this.#baseBytes ? 0 : Math.max(this.#jumpBytes, grownBytes)
    const undecidedBytes = this.#undecidedBytes + Math.max(0, grownBytes)
    this.#undecidedBytes = 0
    if (totalBytes <= this.#baseBytes) this.#piledBytes = 0
    else if (heldBytes < this.#heldBytes) this.#piledBytes *= heldBytes / this.#heldBytes
    else if (hasRisen) this.#piledBytes += undecidedBytes
    else this.#undecidedBytes = undecidedBytes
    this.#baseBytes = Math.min(this.#baseBytes, totalBytes)
    if (begunBytes > 0 && this.#position >= 0) {
      // A step is counted net of the calls that end meanwhile.
      const addedBytes = hasRisen ? heldBytes - this.#heldBytes : begunBytes
      const safeBytes = grownBytes > 0 ? (addedBytes * STEP_SHARE * (limitBytes - usedBytes)) / grownBytes : Infinity
      // Calls that have ended say nothing about the size of those that stay.
      this.stepBytes = Math.max(1, Math.min(STEP_BYTES, (hasRisen ? 2 : 1) * this.stepBytes, safeBytes))
    }
    this.#totalBytes = totalBytes
    this.#position = position
    this.#heldBytes = heldBytes
  }

  /** The calls hold next to nothing, so the growth so far is not theirs. */
  reset(): void {
    this.#baseBytes = Infinity
  }
}
