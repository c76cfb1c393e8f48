import { type Instant, later } from '../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../wire/limits.ts'
import { CREDIT_LIFETIME_MS, MAX_ACK_DELAY_MS } from './limits.ts'
import { PathEstimate } from './path-estimate.ts'

/** In segments, each of which is at most one small datagram. */
export interface WindowSizes {
  readonly normal: number
  /** While round trips show a long queue. */
  readonly reduced: number
  /** Beyond either, for streams with nothing in flight. A slow peer that fills the window then delays no request to another. */
  readonly reserve: number
}

/** The acknowledgements of the reduced window take half of what Node reads in one loop iteration. */
const DIRECT_SIZES: WindowSizes = { normal: 64, reduced: 16, reserve: 4 }

/** Many members may share one relay, and none of them knows how many. */
export const RELAYED_SIZES: WindowSizes = { normal: 4, reduced: 2, reserve: 0 }

/** The most segments that one stream sends while others wait, unless one of its datagrams holds more. */
const TURN = 8

/** The slowest supported uplink carries this much within the target delay. */
const SLOWEST_BYTES_PER_TARGET = DIRECT_SIZES.reduced * DATAGRAM_LIMIT
/** In targets: how long that uplink takes for a full window, with some room for other traffic. */
const LONGEST_QUEUE = 5

/** What a stream has in flight. */
export interface Flight {
  readonly segments: number
  /** On the wire. */
  readonly bytes: number
}

export const NO_FLIGHT: Flight = { segments: 0, bytes: 0 }

/** One acknowledged datagram's round trip. */
export interface DelaySample {
  readonly sentAt: Instant
  readonly tookMs: number
}

interface Share {
  readonly path: PathEstimate
  flight: Flight
  /** The segments of that flight that count against the window. */
  queued: number
  /** How long its latest segment may wait in the slowest uplink. */
  queueMs: number
}

/**
 * Limits what all streams together have waiting in queues, so that probes do not wait behind data or its acknowledgements.
 *
 * A stream may have in flight what its own path has just been shown to carry. Only the excess counts against the window,
 * as in TCP Vegas. The window therefore never needs to grow, a fast path adds nothing to the queue of a slow one, and a
 * slow path does not hold back a fast one.
 * The streams through one relay have a window of their own, which protects the relay's probes in the same way.
 */
export class SharedWindow<Stream> {
  readonly #targetMs: number
  readonly #sizes: WindowSizes
  /** Bound: the members, as below. */
  readonly #shares = new Map<Stream, Share>()
  /** In the order of their turns. */
  readonly #waiting = new Set<Stream>()
  #size: number
  /** The sums over all shares. */
  #queued = 0
  #bytesInFlight = 0
  /** The one with the longest base round trip. */
  #farthest: PathEstimate | undefined
  #delayedAt = -Infinity
  #wokeLateAt = -Infinity
  #progressAt = -Infinity as Instant

  /** `targetMs` is the queueing delay above which the window is reduced. */
  constructor(targetMs: number, sizes: WindowSizes = DIRECT_SIZES) {
    this.#targetMs = targetMs
    this.#sizes = sizes
    this.#size = sizes.normal
  }

  /** In segments. */
  get size(): number {
    return this.#size
  }

  /** When any stream was last acknowledged. */
  get progressAt(): Instant {
    return this.#progressAt
  }

  /** The stream whose turn it is, if there is room for it. */
  get next(): Stream | undefined {
    return this.#waiting.size > 0 && this.#queued < this.size ? this.#waiting.values().next().value : undefined
  }

  isWaiting(stream: Stream): boolean {
    return this.#waiting.has(stream)
  }

  /** Until when a segment that the stream sent at `sentAt` may not even have left this member's uplink. */
  queuedUntil(stream: Stream, sentAt: Instant): Instant {
    return later(sentAt, this.#shares.get(stream)?.queueMs ?? 0)
  }

  /** How many segments the stream may send now, if `runLength` of them fit one datagram. */
  allowance(stream: Stream, runLength: number, now: Instant): number {
    if (now - this.#delayedAt > CREDIT_LIFETIME_MS) this.#size = this.#sizes.normal
    const { path, flight } = this.#shareOf(stream)
    const own = Math.max(0, Math.floor((path.capacityBytes(now) - flight.bytes) / DATAGRAM_LIMIT))
    const room = this.size - this.#queued
    if (room > 0 && this.#waiting.size === 0) return own + room
    if (this.next === stream) return own + Math.min(room, Math.max(TURN, runLength))
    const mayUseReserve = flight.segments === 0 && !this.#waiting.has(stream) && room + this.#sizes.reserve > 0
    return Math.max(own, Number(mayUseReserve))
  }

  /** A stream that still has data after its turn goes to the end of the line. */
  update(stream: Stream, flight: Flight, wantsMore: boolean, hadTurn: boolean, now: Instant): void {
    this.#setFlight(this.#shareOf(stream), flight, now)
    if (hadTurn || !wantsMore) this.#waiting.delete(stream)
    if (wantsMore) this.#waiting.add(stream)
  }

  onAcknowledged(stream: Stream, flight: Flight, sample: DelaySample | undefined, now: Instant): void {
    const share = this.#shareOf(stream)
    const { path } = share
    this.#progressAt = now
    if (sample !== undefined) {
      const longestBaseMs = this.#farthest?.baseMs ?? 0
      path.onRoundTrip(sample.sentAt, sample.tookMs, longestBaseMs)
      if (path.baseMs >= longestBaseMs) this.#farthest = path
      this.#onDelay(sample.tookMs - path.baseMs, now)
      // A slow event loop reads a whole flight's acknowledgements at once, which would look like a fast path.
      if (sample.sentAt >= this.#wokeLateAt)
        path.onDelivered(Math.max(0, share.flight.bytes - flight.bytes), sample.tookMs, now)
    }
    this.#setFlight(share, flight, now)
  }

  onWakeUp(lateMs: number, now: Instant): void {
    if (lateMs > this.#targetMs / 2) this.#wokeLateAt = now
    this.#onDelay(lateMs, now)
  }

  /** The stream has ended, or takes another path. */
  remove(stream: Stream): void {
    const share = this.#shares.get(stream)
    if (share === undefined) return
    this.#queued -= share.queued
    this.#bytesInFlight -= share.flight.bytes
    if (this.#farthest === share.path) this.#farthest = undefined
    this.#shares.delete(stream)
    this.#waiting.delete(stream)
  }

  #shareOf(stream: Stream): Share {
    let share = this.#shares.get(stream)
    if (share === undefined) {
      const slackMs = Math.max(2 * MAX_ACK_DELAY_MS, this.#targetMs / 8)
      share = { path: new PathEstimate(slackMs), flight: NO_FLIGHT, queued: 0, queueMs: 0 }
      this.#shares.set(stream, share)
    }
    return share
  }

  #setFlight(share: Share, flight: Flight, now: Instant): void {
    const sent = Math.max(0, flight.segments - share.flight.segments)
    if (sent > 0 && this.#bytesInFlight < SLOWEST_BYTES_PER_TARGET) share.path.onClearUplink(now)
    this.#bytesInFlight += flight.bytes - share.flight.bytes
    if (sent > 0)
      share.queueMs = this.#targetMs * Math.min(LONGEST_QUEUE, this.#bytesInFlight / SLOWEST_BYTES_PER_TARGET)
    const excessBytes = flight.bytes - share.path.capacityBytes(now)
    const excess = excessBytes > 0 ? Math.ceil((flight.segments * excessBytes) / flight.bytes) : 0
    // Only sending takes room. Otherwise a fast peer that stalls would take all of it, many times over.
    const queued = Math.min(excess, share.queued + sent)
    this.#queued += queued - share.queued
    share.queued = queued
    share.flight = flight
  }

  /** The reduction itself shortens the queue, so half the target is enough to keep it. */
  #onDelay(delayMs: number, now: Instant): void {
    if (delayMs > this.#targetMs) this.#size = this.#sizes.reduced
    if (delayMs > this.#targetMs / 2) this.#delayedAt = now
  }
}
