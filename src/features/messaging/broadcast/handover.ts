/** Keeps a leaving member until each of its broadcasts is in some peer's digest. Nobody else could repair a lost one. */
import type { Entry } from '../../../protocol/members/table.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { type Claim, type Instant, later } from '../../../protocol/types.ts'
import type { Heard } from './codec.ts'
import type { Kept } from './kept.ts'
import { isWithin } from './speakers.ts'
import type { Forwarder } from './forwarder.ts'
import type { SharedParts } from './parts.ts'

/** Several round trips of a local network. */
const RETRY_MS = 25

/** What one attempt retransmits at most: a few datagrams. */
const RETRY_COUNT = 64
const RETRY_BYTES = 4096

export class Handover implements Task {
  readonly #parts: SharedParts
  readonly #forwarder: Forwarder
  /** Oldest first. Bound: what this member can start within {@link KEPT_MS}. */
  readonly #unconfirmed = new Set<Kept>()
  /** Those that a peer has been asked about since they were last sent. */
  readonly #queried = new WeakSet<Kept>()
  #retryAt: Instant | undefined
  #lastRemovalWasFailure = false
  /** For how long this member has retried since the latest confirmation of its leave's broadcasts. */
  #unconfirmedMs = Infinity

  constructor(parts: SharedParts, forwarder: Forwarder) {
    this.#parts = parts
    this.#forwarder = forwarder
  }

  get isLeaving(): boolean {
    return this.#retryAt !== undefined
  }

  get isPending(): boolean {
    return this.#unconfirmed.size > 0 && this.#parts.members.peers.length > 0
  }

  /** Whether peers have confirmed a broadcast during the leave, and no longer ago than that. */
  hasProgressedWithin(ms: number): boolean {
    return this.#unconfirmedMs < ms
  }

  /** Without peers there is nobody to miss a broadcast, unless this member is cut off. */
  get #hasAudience(): boolean {
    return this.#parts.members.peers.length > 0 || this.#lastRemovalWasFailure
  }

  add(kept: Kept): void {
    if (this.#hasAudience) this.#unconfirmed.add(kept)
  }

  /** A peer has these broadcasts of this member. */
  confirm({ instance, ranges }: Heard): void {
    const { size } = this.#unconfirmed
    for (const kept of this.#unconfirmed) {
      if (kept.said.instance === instance && isWithin(kept.said.number, ranges)) this.#unconfirmed.delete(kept)
    }
    if (this.isLeaving && this.#unconfirmed.size < size) this.#unconfirmedMs = 0
  }

  onPeer(event: PeerEvent): void {
    if (event.type === 'leave') this.#lastRemovalWasFailure = event.reason === 'failed'
  }

  onLeave(now: Instant): void {
    this.#retryAt ??= now
  }

  /** Gives up those sent until then. Returns how many of them somebody may miss. */
  abandon(until: number): number {
    const { size } = this.#unconfirmed
    for (const kept of this.#unconfirmed) if (kept.bornAt <= until) this.#unconfirmed.delete(kept)
    return this.#hasAudience ? size - this.#unconfirmed.size : 0
  }

  earliest(): Instant | undefined {
    return this.isPending ? this.#retryAt : undefined
  }

  duties(now: Instant): void {
    if (now < (this.earliest() ?? Infinity)) return
    this.#retryAt = later(now, RETRY_MS)
    this.#unconfirmedMs += RETRY_MS
    const { memberRules, ring, writer } = this.#parts
    const [peer] = ring.take(1)
    if (peer === undefined) return
    this.#retransmit(peer)
    this.#forwarder.duties(now)
    // An author's digest of nothing but itself makes the peer list what it has above that.
    const { instance } = memberRules.self
    const lives = [{ instance, ranges: [0, 0] }]
    writer.bare((peer.shown as Claim).address, {
      kind: 'heard',
      forMs: 0,
      behind: instance,
      through: instance,
      lives,
      opens: false,
    })
  }

  #retransmit(peer: Entry): void {
    let [count, bytes] = [0, 0]
    for (const kept of this.#unconfirmed) {
      bytes += kept.said.data.length
      if (++count > RETRY_COUNT || bytes > RETRY_BYTES) return
      if (kept.targets.length > 0) continue
      if (this.#queried.delete(kept)) this.#forwarder.force(kept, [peer])
      else this.#queried.add(kept)
    }
  }
}
