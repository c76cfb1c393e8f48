/** Pushes new broadcasts to a few peers each, in batches and within a packet budget. */
import type { Entry } from '../../../protocol/members/table.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { broadcastSends } from '../../../protocol/settings/formulas.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import type { Claim, Instance, Instant } from '../../../protocol/types.ts'
import type { Broadcast } from './codec.ts'
import { type Kept, withAge } from './kept.ts'
import type { SharedParts } from './parts.ts'

/** Packets with broadcasts that a member sends in a second, and at once. */
export const PASSED_ON_PER_SECOND = 200

/** Broadcasts that wait to be forwarded, and as many requests. Any more are left to anti-entropy. */
export const WAITING_LIMIT = 128

/** Beyond a few rounds of sends in a row, forwards wait this long for each other, so that duplicates share datagrams. */
const BATCH_MS = 25
const UNBATCHED_ROUNDS = 3

const LONGEST_PAUSE_MS = 60_000

/** A paused peer still gets one request from its author this often, because the caller is waiting. */
const PAUSED_REQUEST_GAP_MS = 250

export class Forwarder implements Task {
  readonly #parts: SharedParts
  readonly #onSent: (kept: Kept, now: Instant) => void
  readonly #tokens: TokenBucket
  readonly #rounds: TokenBucket
  /** A request or an own broadcast has been queued since the queue was last empty. */
  #isUrgent = false
  /** Those with targets left: requests first, then oldest first. Bound: twice {@link WAITING_LIMIT}, and own ones. */
  #waiting: Kept[] = []
  readonly #pauses = new WeakMap<Entry, { readonly until: number; requestAt: number }>()

  constructor(parts: SharedParts, onSent: (kept: Kept, now: Instant) => void, now: Instant) {
    this.#parts = parts
    this.#onSent = onSent
    this.#rounds = new TokenBucket(1000 / BATCH_MS, UNBATCHED_ROUNDS, now)
    this.#tokens = new TokenBucket(PASSED_ON_PER_SECOND, PASSED_ON_PER_SECOND, now)
  }

  /** The peer is overloaded, and pulls broadcasts at its own pace. */
  pause(peer: Entry, forMs: number, now: Instant): void {
    this.#pauses.set(peer, { until: now + Math.min(forMs, LONGEST_PAUSE_MS), requestAt: now })
  }

  /** Forwards another member's broadcast, but not to those known to have it. */
  forward(kept: Kept, sender: Instance, now: Instant): void {
    const { members, observes, ring } = this.#parts
    if (observes || this.#waiting.length >= (kept.said.asks ? 2 : 1) * WAITING_LIMIT) return
    const known = [sender, kept.said.instance]
    const sends = broadcastSends(members.size)
    const peers = ring.take(sends + known.length).filter(({ shown }) => !known.includes((shown as Claim).instance))
    this.push(kept, peers.slice(0, sends), now)
  }

  /** Queues it for those of the peers that accept it now. */
  push(kept: Kept, peers: readonly Entry[], now: Instant): void {
    this.force(
      kept,
      peers.filter((peer) => this.#admits(peer, kept, now)),
    )
  }

  /** Like `push`, but also to paused peers. */
  force(kept: Kept, peers: readonly Entry[]): void {
    this.#isUrgent ||= kept.said.asks || this.#parts.memberRules.isOwn(kept.said.instance)
    if (kept.targets.length === 0 && peers.length > 0) {
      const place = kept.said.asks ? this.#waiting.findLastIndex(({ said }) => said.asks) + 1 : this.#waiting.length
      this.#waiting.splice(place, 0, kept)
    }
    kept.targets.push(...peers.filter((peer) => !kept.targets.includes(peer)))
  }

  /** Gives up the sends that are left. */
  withdraw(kept: Kept): void {
    if (kept.targets.splice(0).length > 0) this.#waiting.splice(this.#waiting.indexOf(kept), 1)
  }

  duties(now: Instant): void {
    if (now < (this.earliest(now) ?? Infinity)) return
    this.#rounds.take(now)
    while (this.#waiting.length > 0 && this.#tokens.readyAt(now) <= now) this.#passOn(now)
    if (this.#waiting.length === 0) this.#isUrgent = false
  }

  earliest(now: Instant): Instant | undefined {
    if (this.#waiting.length === 0) return undefined
    return Math.max(this.#tokens.readyAt(now), this.#isUrgent ? now : this.#rounds.readyAt(now)) as Instant
  }

  #admits(peer: Entry, { said }: Kept, now: Instant): boolean {
    const pause = this.#pauses.get(peer)
    if (pause === undefined || now >= pause.until) return true
    if (!said.asks || !this.#parts.memberRules.isOwn(said.instance) || now < pause.requestAt) return false
    pause.requestAt = now + PAUSED_REQUEST_GAP_MS
    return true
  }

  /** One packet to the next target of the broadcast that waits longest, with all others that fit and can go there. */
  #passOn(now: Instant): void {
    const peer = (this.#waiting[0] as Kept).targets.pop() as Entry
    const { instance: targetInstance, address } = peer.shown as Claim
    const items: Broadcast[] = []
    if (peer.verdict !== 'gone' && this.#tokens.take(now)) {
      for (const [index, kept] of this.#waiting.entries()) {
        if (index > 0 && !this.#goesTo(peer, kept)) continue
        items.push(withAge(kept, now))
        if (this.#parts.writer.fits({ kind: 'broadcast', targetInstance, items, hasMore: false })) {
          if (index > 0) takeOut(peer, kept.targets)
          continue
        }
        items.pop()
        break
      }
      this.#parts.writer.bare(address, { kind: 'broadcast', targetInstance, items, hasMore: false })
    }
    const done = this.#waiting.filter(({ targets }) => targets.length === 0)
    if (done.length === 0) return
    this.#waiting = this.#waiting.filter(({ targets }) => targets.length > 0)
    for (const kept of done) this.#onSent(kept, now)
  }

  /** In a large cluster another random member is as good as the one drawn for it; in a small one it may have been sent there already. */
  #goesTo(peer: Entry, { targets, said }: Kept): boolean {
    const { members } = this.#parts
    if (targets.includes(peer)) return true
    // A request may be a retransmission to particular members.
    return (
      !said.asks &&
      members.peers.length > 8 * broadcastSends(members.size) &&
      (peer.shown as Claim).instance !== said.instance
    )
  }
}

/** The peer, or else the last one: that many sends are left. */
function takeOut(peer: Entry, targets: Entry[]): void {
  const place = targets.indexOf(peer)
  targets.splice(place === -1 ? targets.length - 1 : place, 1)
}
