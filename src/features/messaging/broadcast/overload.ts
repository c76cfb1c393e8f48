/**
 * Gossip delivers each broadcast several times, and Node reads only 32 datagrams per loop iteration. So a member whose
 * loop is slow asks its peers to pause their pushes, or probes would queue behind them. It pulls instead (digests.ts).
 */
import type { Entry } from '../../../protocol/members/table.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import { type Claim, type Instant, later } from '../../../protocol/types.ts'
import type { SharedParts } from './parts.ts'

export const SLOW_ITERATION_MS = 40

/** This many datagrams within one sample are a backlog, if the loop is slow. */
const BACKLOG_DATAGRAMS = 8
const SAMPLE_MS = 20

/** An overload ends after this long without a slow iteration, or without broadcasts. */
const CALM_MS = 2000

/** Pauses last longer in a large cluster, so that renewing them all stays cheap. */
const PAUSE_MS = 4000
const PAUSE_MS_PER_MEMBER = 50

/** A push that comes this long after a notice means that the notice was lost. */
const NOTICE_RETRY_MS = 500
const NOTICES_PER_SECOND = 100

/** Peers that are notified as soon as an overload begins. */
const FIRST_NOTICES = 64

export class Overload implements Task {
  readonly #parts: SharedParts
  readonly #tokens: TokenBucket
  /** When each peer was last asked to pause, oldest first. Bound: the members. */
  readonly #notified = new Map<Entry, Instant>()
  /** While broadcasts arrive, this deadline makes a slow iteration show as a late wake-up. */
  #sampleAt: Instant | undefined
  #sampled = 0
  #slowAt = -Infinity
  #overloadedUntil = -Infinity
  #pausedUntil = -Infinity

  constructor(parts: SharedParts, now: Instant) {
    this.#parts = parts
    this.#tokens = new TokenBucket(NOTICES_PER_SECOND, NOTICES_PER_SECOND, now)
  }

  /** How long some peer will still hold back its pushes. */
  pausedMs(now: Instant): number {
    return Math.max(0, Math.floor(this.#pausedUntil - now))
  }

  onSlowIteration(now: Instant): void {
    this.#slowAt = now
  }

  /** A datagram with broadcasts has arrived. `pusher` is undefined if this member asked for it. */
  onDatagram(pusher: Entry | undefined, now: Instant): void {
    this.#sampleAt ??= later(now, SAMPLE_MS)
    // Reading itself may be what holds up the timer.
    if (now - this.#sampleAt >= SLOW_ITERATION_MS) this.#slowAt = now
    if (pusher !== undefined) this.#sampled++
    if (this.#sampled >= BACKLOG_DATAGRAMS || now < this.#overloadedUntil)
      this.#overloadedUntil = this.#slowAt + CALM_MS
    if (pusher === undefined || now >= this.#overloadedUntil) return
    // The datagrams of the other pushers may be far back in the queue.
    if (this.#notified.size === 0) for (const peer of this.#parts.ring.take(FIRST_NOTICES)) this.#notify(peer, now)
    if (now - (this.#notified.get(pusher) ?? -Infinity) >= NOTICE_RETRY_MS) this.#notify(pusher, now)
  }

  earliest(): Instant | undefined {
    return this.#sampleAt
  }

  duties(now: Instant): void {
    if (this.#sampleAt !== undefined && now >= this.#sampleAt) {
      this.#sampleAt = undefined
      this.#sampled = 0
    }
    if (this.#notified.size === 0) return
    for (const [peer, at] of this.#notified) {
      if (now - at < this.#pauseMs / 2) break
      this.#notified.delete(peer)
      if (now < this.#overloadedUntil) this.#notify(peer, now)
    }
  }

  get #pauseMs(): number {
    return Math.max(PAUSE_MS, PAUSE_MS_PER_MEMBER * this.#parts.members.size)
  }

  #notify(peer: Entry, now: Instant): void {
    const claim = peer.shown as Claim
    if (!peer.isListed || !this.#tokens.take(now)) return
    const pull = { credit: 0, pauseMs: this.#pauseMs, wanted: [] }
    const { address, instance } = claim
    this.#notified.delete(peer)
    this.#notified.set(peer, now)
    this.#pausedUntil = now + pull.pauseMs
    this.#parts.writer.bare(address, {
      kind: 'heard',
      forMs: 0,
      behind: instance,
      through: instance,
      lives: [],
      opens: true,
      pull,
    })
  }
}
