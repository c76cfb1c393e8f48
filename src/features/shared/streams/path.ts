import { type Instant, later } from '../../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../../wire/limits.ts'
import { CREDIT_LIFETIME_MS, MAX_ACK_DELAY_MS, READS_PER_ITERATION } from './limits.ts'

/** Above one, so that a flight can grow. The excess waits in a queue once the path is full. */
const ROUND_TRIP_GAIN = 1.5
/** As in slow start, an acknowledged byte makes room for at most two. */
const MAX_GROWTH = 2

/** The slowest supported uplink carries this much within the target delay. */
const SLOWEST_BYTES_PER_TARGET = 16 * DATAGRAM_LIMIT
/** In targets: how long that uplink takes for a full window, with some room for other traffic. */
const LONGEST_QUEUE = 5
/** In targets: the most of a round trip that is put down to the two event loops. A queue can hide in it. */
const LONGEST_SOCKET_WAIT = 2

/** What a stream has in flight. Bytes are those on the wire. */
export interface Flight {
  readonly segments: number
  readonly bytes: number
}

export const NO_FLIGHT: Flight = { segments: 0, bytes: 0 }

/** One acknowledged datagram's round trip. */
export interface DelaySample {
  readonly sentAt: Instant
  readonly tookMs: number
  /** The length of the peer's loop iterations, if they are slow. */
  readonly peerMs: number
  /** It left after this member's queue had drained. */
  readonly isBaseProbe: boolean
}

/**
 * The sender's model of the path to one peer. It splits each round trip into base, time in sockets and queueing delay,
 * and derives what the path carries without a queue, as BBR does. `loadBytes` is what all streams have in flight.
 */
export class Path {
  readonly #targetMs: number
  #flight = NO_FLIGHT
  #queued = 0
  #fastestMs = Infinity
  #baseMs = 0
  #socketMs = 0
  #queueingMs = 0
  #lateSince = Infinity
  /** When a segment first left with little ahead of it, and how long the latest may wait in the slowest uplink. */
  #clearAt = Infinity
  #uplinkMs = 0
  #deliveredBytes = 0
  #deliveredAt = 0
  /** The time since then in which the stream had nothing to send. */
  #idleMs = 0
  #idleSince: Instant | undefined
  /** The highest load during its latest burst. */
  #peakLoadBytes = 0

  constructor(targetMs: number) {
    this.#targetMs = targetMs
  }

  get flight(): Flight {
    return this.#flight
  }

  /** The segments in flight beyond its capacity. */
  get queued(): number {
    return this.#queued
  }

  /** The round trip without this member's own queue. */
  get baseMs(): number {
    return this.#baseMs
  }

  get queueingMs(): number {
    return this.#queueingMs
  }

  /** Since when every round trip has been too long to sustain the capacity; infinite if the latest was not. */
  get lateSince(): number {
    return this.#lateSince
  }

  /** Until when a segment may not even have left this member's uplink. */
  queuedUntil(sentAt: Instant): Instant {
    return later(sentAt, this.#uplinkMs)
  }

  /** How many more segments it carries. Capacity outlasts a short pause, under a load like the one that showed it. */
  spare(loadBytes: number, now: Instant): number {
    if (this.#idleSince !== undefined) {
      const holds = now - this.#deliveredAt < CREDIT_LIFETIME_MS && loadBytes <= MAX_GROWTH * this.#peakLoadBytes
      this.#idleMs = holds ? now - this.#idleSince : 0
    }
    return Math.max(0, Math.floor((this.#capacityBytes(now) - this.#flight.bytes) / DATAGRAM_LIMIT))
  }

  onIdle(now: Instant): void {
    this.#idleSince ??= now
  }

  /** `loadBytes` is from before the change. */
  setFlight(flight: Flight, loadBytes: number, now: Instant): void {
    const sent = Math.max(0, flight.segments - this.#flight.segments)
    if (sent > 0) {
      if (loadBytes < SLOWEST_BYTES_PER_TARGET) this.#clearAt = Math.min(this.#clearAt, now)
      const aheadBytes = loadBytes + flight.bytes - this.#flight.bytes
      this.#uplinkMs = this.#targetMs * Math.min(LONGEST_QUEUE, aheadBytes / SLOWEST_BYTES_PER_TARGET)
      if (this.#idleSince !== undefined) this.#peakLoadBytes = 0
      this.#idleSince = undefined
    }
    if (this.#idleSince === undefined) this.#peakLoadBytes = Math.max(this.#peakLoadBytes, loadBytes)
    const excessBytes = flight.bytes - this.#capacityBytes(now)
    const excess = excessBytes > 0 ? Math.ceil((flight.segments * excessBytes) / flight.bytes) : 0
    // Only sending takes room. Otherwise a fast peer that stalls would take all of it, many times over.
    this.#queued = Math.min(excess, this.#queued + sent)
    this.#flight = flight
  }

  /**
   * A stream that opens behind a standing queue would take it for its path, and add to it. Until one of its segments
   * has found the uplink clear, its base is therefore at most `longestBaseMs`, that of the other streams.
   */
  onRoundTrip({ sentAt, tookMs, peerMs, isBaseProbe }: DelaySample, ownLoopMs: number, longestBaseMs: number): void {
    const iterations = 1 + this.#flight.segments / READS_PER_ITERATION
    this.#socketMs = Math.min(iterations * peerMs + ownLoopMs, LONGEST_SOCKET_WAIT * this.#targetMs)
    this.#fastestMs = Math.min(this.#fastestMs, tookMs)
    const pathMs = tookMs - this.#socketMs
    // A delay that has outlasted the queue is the route's. The bound keeps senders on one link from outbidding each other.
    if (isBaseProbe && pathMs > this.#baseMs + this.#queueingMs / 2)
      this.#baseMs = Math.min(pathMs, this.#fastestMs + this.#targetMs)
    const leastMs = Math.min(this.#fastestMs, sentAt >= this.#clearAt ? Infinity : longestBaseMs)
    this.#baseMs = Math.min(tookMs, Math.max(this.#baseMs, leastMs))
    this.#queueingMs = Math.max(0, pathMs - this.#baseMs)
    this.#lateSince = pathMs > this.#periodMs ? Math.min(this.#lateSince, sentAt) : Infinity
  }

  /**
   * The bytes are scaled to what the period would carry at the latest round trip, as in FAST TCP. A queue can grow
   * unseen within the time in sockets, so once the window `hasQueued`, that time no longer makes the capacity grow.
   */
  onDelivered(bytes: number, hasQueued: boolean, now: Instant): void {
    const limit = hasQueued ? this.#periodMs / Math.min(this.#periodMs, this.#baseMs + this.#socketMs) : Infinity
    const gain = Math.min(MAX_GROWTH, limit, this.#periodMs / (this.#baseMs + this.#queueingMs))
    this.#deliveredBytes = this.#capacityBytes(now) + bytes * gain
    this.#deliveredAt = now
    this.#idleMs = 0
  }

  /** A moving sum of what was delivered in little more than a round trip without a queue. */
  #capacityBytes(now: Instant): number {
    const ageMs = now - this.#deliveredAt - this.#idleMs
    return this.#deliveredBytes * Math.max(0, 1 - ageMs / (this.#periodMs + this.#socketMs))
  }

  /** With slack for delayed acknowledgements and short loop iterations. */
  get #periodMs(): number {
    return ROUND_TRIP_GAIN * this.#baseMs + Math.max(2 * MAX_ACK_DELAY_MS, this.#targetMs / 8)
  }
}
