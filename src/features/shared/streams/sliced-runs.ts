import type { SliceOffer } from './codec.ts'
import { MAX_CREDIT } from './limits.ts'

/** A run gets one segment for so many that have arrived between losses. So about one run in 128 is lost, at any loss rate. */
const ARRIVED_PER_SEGMENT = 128

const FIRST_LENGTH = 4
const MAX_LENGTH = MAX_CREDIT / 2

const FAILURES_BEFORE_PAUSE = 3
/** After this many, a run is tried once in about 80 MB. */
const MAX_DOUBLINGS = 9

/**
 * How many segments share one encryption on a path that carries only small datagrams. Such a run travels as slices, and
 * is lost with any of them. So runs start short, grow while nothing is lost, and shrink with each loss.
 */
export class SlicedRuns {
  /** The peer's latest. Undefined until it has seen a full segment, and for a release without slices. */
  offer: SliceOffer | undefined
  /** False for a path that has larger datagrams, or a relay. */
  isAllowed: boolean = false
  /** Segments that have arrived, halved at each loss. Negative while runs pause. */
  #arrived = FIRST_LENGTH * ARRIVED_PER_SEGMENT
  /** Runs that were lost since one last arrived. */
  #failures = 0

  /** Undefined unless runs are sliced. */
  get token(): Uint8Array | undefined {
    return this.isAllowed ? this.offer?.token : undefined
  }

  /** `window` is in datagrams. It holds two runs, so that one travels while the other is read. */
  segments(window: number): number {
    const longest = Math.min(this.#arrived / ARRIVED_PER_SEGMENT, this.offer?.longestRun ?? 1, window / 2, MAX_LENGTH)
    return Math.max(1, Math.floor(longest))
  }

  /** After a pause, one run tests the path, so that a failure does not cost a whole flight. */
  onSent(length: number): void {
    if (length > 1 && this.#failures >= FAILURES_BEFORE_PAUSE) this.#arrived = ARRIVED_PER_SEGMENT
  }

  onAcknowledged(length: number): void {
    if (length > 1) this.#failures = 0
    this.#arrived = Math.min(this.#arrived + length, 2 * MAX_LENGTH * ARRIVED_PER_SEGMENT)
  }

  /** A path may drop all slices and nothing else, so the pause before the next run doubles while none arrives. */
  onLost(isRun: boolean): void {
    // During a pause, a lost run is of the flight that began it.
    if (this.#arrived <= 0) return
    this.#arrived /= 2
    if (!isRun || ++this.#failures < FAILURES_BEFORE_PAUSE) return
    this.#arrived = -(ARRIVED_PER_SEGMENT << Math.min(this.#failures - FAILURES_BEFORE_PAUSE, MAX_DOUBLINGS))
  }
}
