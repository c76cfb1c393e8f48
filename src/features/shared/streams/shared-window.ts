import type { Instant } from '../../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../../wire/limits.ts'
import { CREDIT_LIFETIME_MS, MAX_ACK_DELAY_MS } from './limits.ts'
import { type DelaySample, type Flight, Path } from './path.ts'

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

/** In targets: how long a path is late before the window drains, and the longest delay that is worth it. */
const DRAIN_AFTER = 3
/** A drain idles the link for one base round trip, so they are this many apart, and at least a second. */
const DRAIN_EVERY = 32
/** More would queue behind each other. */
const BASE_PROBES = 32

/**
 * Limits what all streams together have waiting in queues, so that probes do not wait behind data or its acknowledgements.
 *
 * A stream may have in flight what its own path has just been shown to carry. Only the excess counts against the window,
 * as in TCP Vegas. The window therefore never needs to grow, a fast path adds nothing to the queue of a slow one, and a
 * slow path does not hold back a fast one.
 * A lasting delay is a queue or a slower route. To tell which, the window drains and probes, as in BBR's ProbeRTT.
 * The streams through one relay have a window of their own, which protects the relay's probes in the same way.
 */
export class SharedWindow<Stream> {
  readonly #targetMs: number
  readonly #sizes: WindowSizes
  /** Bound: the members, as below. */
  readonly #paths = new Map<Stream, Path>()
  /** In the order of their turns. */
  readonly #waiting = new Set<Stream>()
  #size: number
  /** The sums over all paths. */
  #queued = 0
  #bytesInFlight = 0
  /** The one with the longest base round trip. */
  #farthest: Path | undefined
  #drainUntil = Infinity
  #nextDrainAt = -Infinity
  #delayedAt = -Infinity
  /** The latest wake-up that was late. */
  #wakeUp = { at: -Infinity, lateMs: 0 }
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

  /** Whether more is in flight than the slowest supported uplink carries within a probe timeout. */
  get mayDelayProbes(): boolean {
    return this.#bytesInFlight > DIRECT_SIZES.normal * DATAGRAM_LIMIT
  }

  /** When any stream was last acknowledged. */
  get progressAt(): Instant {
    return this.#progressAt
  }

  /** When the drain is given up, so that a stalled peer does not hold back the others; infinite if there is none. */
  get drainUntil(): number {
    return this.#drainUntil
  }

  /** The stream whose turn it is, if there is room for it. */
  get next(): Stream | undefined {
    const hasRoom = this.#queued < this.size && this.#drainUntil === Infinity
    return hasRoom && this.#waiting.size > 0 ? this.#waiting.values().next().value : undefined
  }

  isWaiting(stream: Stream): boolean {
    return this.#waiting.has(stream)
  }

  pathOf(stream: Stream): Path {
    return this.#paths.getOrInsertComputed(stream, () => new Path(this.#targetMs))
  }

  /** How many segments the stream may send now, if `runLength` of them fit one datagram. */
  allowance(stream: Stream, runLength: number, now: Instant): number {
    if (now - this.#delayedAt > CREDIT_LIFETIME_MS) this.#size = this.#sizes.normal
    const path = this.pathOf(stream)
    if (now >= this.#drainUntil) this.#drainUntil = Infinity
    if (this.#drainUntil !== Infinity && path.lateSince <= now) return 0
    const own = path.spare(this.#bytesInFlight, now)
    const room = this.size - this.#queued
    if (room > 0 && this.#waiting.size === 0) return own + room
    if (this.next === stream) return own + Math.min(room, Math.max(TURN, runLength))
    const mayUseReserve = path.flight.segments === 0 && !this.#waiting.has(stream) && room + this.#sizes.reserve > 0
    return Math.max(own, Number(mayUseReserve))
  }

  /** A stream that still has data after its turn goes to the end of the line. */
  update(stream: Stream, flight: Flight, wantsMore: boolean, hadTurn: boolean, now: Instant): void {
    const path = this.pathOf(stream)
    this.#setFlight(path, flight, now)
    if (hadTurn || !wantsMore) this.#waiting.delete(stream)
    if (wantsMore) this.#waiting.add(stream)
    else if (flight.segments === 0) path.onIdle(now)
  }

  onAcknowledged(stream: Stream, flight: Flight, sample: DelaySample | undefined, now: Instant): void {
    const path = this.pathOf(stream)
    this.#progressAt = now
    if (sample !== undefined) {
      const longestBaseMs = this.#farthest?.baseMs ?? 0
      const ownLoopMs = sample.sentAt < this.#wakeUp.at ? this.#wakeUp.lateMs : 0
      path.onRoundTrip(sample, ownLoopMs, longestBaseMs)
      if (path.baseMs >= longestBaseMs) this.#farthest = path
      this.#onDelay(path.queueingMs, sample.tookMs - path.baseMs, now)
      // In a loop this slow, probes would wait too long behind the acknowledgements of a larger flight.
      if (ownLoopMs <= this.#targetMs && flight.bytes < path.flight.bytes)
        path.onDelivered(path.flight.bytes - flight.bytes, this.#size < this.#sizes.normal, now)
      if (ownLoopMs + sample.peerMs < this.#targetMs / 2 && this.#shouldDrain(path, now)) {
        this.#drainUntil = now + 2 * sample.tookMs
        this.#nextDrainAt = now + Math.max(CREDIT_LIFETIME_MS, DRAIN_EVERY * path.baseMs)
      }
    }
    this.#setFlight(path, flight, now)
  }

  /** Ends a drain that is complete. Returns the streams that must probe their base before any sends data. */
  takeBaseProbes(now: Instant): readonly Stream[] {
    if (this.#drainUntil === Infinity) return []
    for (const { lateSince, flight } of this.#paths.values()) if (lateSince <= now && flight.segments > 0) return []
    this.#drainUntil = Infinity
    return [...this.#waiting].filter((stream) => this.pathOf(stream).lateSince <= now).slice(0, BASE_PROBES)
  }

  onWakeUp(lateMs: number, now: Instant): void {
    if (lateMs > MAX_ACK_DELAY_MS) this.#wakeUp = { at: now, lateMs }
    this.#onDelay(lateMs, lateMs, now)
  }

  /** The stream has ended, or takes another path. A drain may be waiting for it, and is given up. */
  remove(stream: Stream): void {
    const path = this.#paths.get(stream)
    if (path === undefined) return
    this.#queued -= path.queued
    this.#bytesInFlight -= path.flight.bytes
    this.#drainUntil = Infinity
    if (this.#farthest === path) this.#farthest = undefined
    this.#paths.delete(stream)
    this.#waiting.delete(stream)
  }

  /** A relay's queue is mostly other members', and would pass for a slower route. */
  #shouldDrain({ lateSince, queueingMs }: Path, now: Instant): boolean {
    if (this.#waiting.size === 0 || now < this.#nextDrainAt || this.#sizes === RELAYED_SIZES) return false
    return now - lateSince > DRAIN_AFTER * this.#targetMs && queueingMs < DRAIN_AFTER * this.#targetMs
  }

  #setFlight(path: Path, flight: Flight, now: Instant): void {
    const { queued, flight: before } = path
    path.setFlight(flight, this.#bytesInFlight, now)
    this.#queued += path.queued - queued
    this.#bytesInFlight += flight.bytes - before.bytes
  }

  /** The reduction itself shortens the queue, so a possible delay of half the target is enough to keep it. */
  #onDelay(certainMs: number, possibleMs: number, now: Instant): void {
    if (certainMs > this.#targetMs) this.#size = this.#sizes.reduced
    if (possibleMs > this.#targetMs / 2) this.#delayedAt = now
  }
}
