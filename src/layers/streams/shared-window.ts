import type { Instant } from '../../protocol/types.ts'
import { CREDIT_LIFETIME_MS } from './limits.ts'

/** In segments, each of which is at most one small datagram. */
export interface WindowSizes {
  readonly initial: number
  readonly minimum: number
}

/** The acknowledgements of the minimum take half of what Node reads in one loop iteration. */
const DIRECT_SIZES: WindowSizes = { initial: 64, minimum: 16 }

/** Many members may share one relay, and none of them knows how many. */
export const RELAYED_SIZES: WindowSizes = { initial: 4, minimum: 2 }

/** The most segments that one stream sends while others wait, unless one of its datagrams holds more. */
const TURN = 8

/** One acknowledged datagram's round trip. */
export interface DelaySample {
  readonly sentAt: Instant
  /** How much longer it took than the fastest one to that peer. */
  readonly queuedMs: number
}

/**
 * Limits what all streams together have in flight, so that probes do not queue behind data or its acknowledgements.
 *
 * As in LEDBAT (RFC 6817), the signal is queueing delay, which a full uplink and a slow event loop both cause. They
 * delay every peer, so only the smallest delay of a round trip can shrink the window, and one slow peer cannot.
 * The streams through one relay have a window of their own, which protects the relay's probes in the same way.
 */
export class SharedWindow<Stream> {
  readonly #targetMs: number
  readonly #sizes: WindowSizes
  /** Streams with segments in flight, and how many. Bound: the members, as below. */
  readonly #flights = new Map<Stream, number>()
  /** In the order of their turns. */
  readonly #waiting = new Set<Stream>()
  #size: number
  #inFlight = 0
  #roundStart = -Infinity
  #roundMinimumMs = Infinity
  #roundPeak = 0
  #slowUntil = -Infinity
  #progressAt = -Infinity as Instant

  constructor(targetMs: number, sizes: WindowSizes = DIRECT_SIZES) {
    this.#targetMs = targetMs
    this.#sizes = sizes
    this.#size = sizes.initial
  }

  /** In segments. */
  get size(): number {
    return Math.floor(this.#size)
  }

  /** When any stream was last acknowledged. */
  get progressAt(): Instant {
    return this.#progressAt
  }

  /** The stream whose turn it is, if there is room for it. */
  get next(): Stream | undefined {
    return this.#waiting.size > 0 && this.#inFlight < this.size ? this.#waiting.values().next().value : undefined
  }

  isWaiting(stream: Stream): boolean {
    return this.#waiting.has(stream)
  }

  /** How many segments the stream may send now, if `runLength` of them fit one datagram. */
  allowance(stream: Stream, runLength: number, now: Instant): number {
    // The event loop may have turned slow, or the uplink busy, while nothing measured them.
    if (this.#inFlight === 0 && now - this.#progressAt > CREDIT_LIFETIME_MS)
      this.#size = Math.min(this.#size, this.#sizes.initial)
    const room = Math.max(0, this.size - this.#inFlight)
    if (this.#waiting.size === 0) return room
    return this.next === stream ? Math.min(room, Math.max(TURN, runLength)) : 0
  }

  /** A stream that still has data after its turn goes to the end of the line. */
  update(stream: Stream, inFlight: number, wantsMore: boolean, hadTurn: boolean): void {
    this.#inFlight += inFlight - (this.#flights.get(stream) ?? 0)
    this.#roundPeak = Math.max(this.#roundPeak, this.#inFlight)
    if (inFlight > 0) this.#flights.set(stream, inFlight)
    else this.#flights.delete(stream)
    if (hadTurn || !wantsMore) this.#waiting.delete(stream)
    if (wantsMore) this.#waiting.add(stream)
  }

  onAcknowledged(stream: Stream, inFlight: number, sample: DelaySample | undefined, now: Instant): void {
    const acknowledged = Math.max(0, (this.#flights.get(stream) ?? 0) - inFlight)
    this.update(stream, inFlight, this.#waiting.has(stream), false)
    this.#progressAt = now
    if (sample === undefined) return
    const isLimiting = this.#waiting.size > 0
    // Doubling stops at half the target, because its effect shows only a round trip later.
    if (isLimiting && sample.queuedMs < this.#targetMs / 2)
      this.#size += now < this.#slowUntil ? acknowledged / this.#size : acknowledged
    this.#roundMinimumMs = Math.min(this.#roundMinimumMs, sample.queuedMs)
    if (sample.sentAt >= this.#roundStart) this.#endRound(now)
  }

  /**
   * A slow event loop reads a whole flight's acknowledgements at once, before any of them can show a queue. Doubling
   * would overshoot by several iterations, so the window grows by one segment per flight instead.
   */
  onWakeUp(lateMs: number, now: Instant): void {
    if (lateMs > this.#targetMs / 2) this.#slowUntil = now + CREDIT_LIFETIME_MS
  }

  #endRound(now: Instant): void {
    if (this.#roundMinimumMs > this.#targetMs) {
      const factor = Math.max(1 / 4, this.#targetMs / this.#roundMinimumMs)
      this.#size = Math.max(this.#sizes.minimum, Math.floor(factor * Math.min(this.#size, this.#roundPeak)))
    }
    this.#roundStart = now
    this.#roundMinimumMs = Infinity
    this.#roundPeak = this.#inFlight
  }
}
