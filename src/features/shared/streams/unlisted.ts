import type { LayerContext, Origin } from '../../../protocol/layer.ts'
import { isFormerInstance } from '../../../protocol/members/rules.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import { type Claim, type Instance, type Instant, later, saysEnded } from '../../../protocol/types.ts'
import type { ChannelHandlers } from './channel.ts'
import { DEPARTED_LIMIT, UNLISTED_LIMIT, UNLISTED_MS } from './limits.ts'

/** The member table reports no changes of unlisted peers, so it is polled. */
const POLL_MS = 100

/** A sender that still runs retransmits more often than this. */
const SILENT_MS = 3000

interface Held<Datagram> {
  readonly sender: Instance
  readonly datagram: Datagram
  readonly at: Instant
}

/** A newcomer lists its peers a moment before they list it. Its first datagrams wait here instead of for a retransmission. */
export class UnlistedDatagrams<Datagram> {
  /** Oldest first. Bound: {@link UNLISTED_LIMIT}. */
  #held: Held<Datagram>[] = []

  add(sender: Instance, datagram: Datagram, now: Instant): void {
    if (this.#held.push({ sender, datagram, at: now }) > UNLISTED_LIMIT) this.#held.shift()
  }

  take(instance: Instance): readonly Held<Datagram>[] {
    if (this.#held.length === 0) return []
    const taken = this.#held.filter(({ sender }) => sender === instance)
    this.#held = this.#held.filter(({ sender }) => sender !== instance)
    return taken
  }

  expire(now: Instant): void {
    while (this.#held[0] !== undefined && now - this.#held[0].at > UNLISTED_MS) this.#held.shift()
  }
}

interface UnlistedSender extends Origin {
  readonly since: Instant
  readonly heardAt: Instant
  readonly channels: Set<ChannelHandlers>
  /** Kept, because the news of its end has no metadata. */
  claim?: Claim | undefined
}

/** Senders that have never been listed. A short-lived one can end before its `join`, and then has no `leave` either. */
export class UnlistedSenders {
  readonly #context: LayerContext<never>
  /** Bound: {@link UNLISTED_LIMIT}. */
  readonly #pending = new Map<Instance, UnlistedSender>()
  /** Those whose end the channels know of. A late datagram from them is no loss. */
  readonly #ended = new BoundedMap<Instance, true>(DEPARTED_LIMIT)
  readonly #deliver: (peer: Claim, now: Instant) => void
  #pollAt: Instant | undefined

  constructor(context: LayerContext<never>, deliver: (peer: Claim, now: Instant) => void) {
    this.#deliver = deliver
    this.#context = context
  }

  add(origin: Origin, now: Instant, channel?: ChannelHandlers): void {
    const { name, instance } = origin.sender
    const entry = this.#context.members.get(name)
    if (this.#ended.has(instance) || this.#context.members.member(origin.sender) !== undefined) return
    if (entry?.shown !== undefined && entry.listings > 0 && isFormerInstance(origin.sender, entry.shown)) return
    if (!this.#pending.has(instance) && this.#pending.size >= UNLISTED_LIMIT) return
    const pending = this.#pending.get(instance) ?? { ...origin, since: now, channels: new Set<ChannelHandlers>() }
    if (channel !== undefined) pending.channels.add(channel)
    this.#pending.set(instance, { ...pending, heardAt: now })
  }

  onPeer({ type, claim }: PeerEvent): void {
    this.#pending.delete(claim.instance)
    if (type === 'leave') this.#ended.set(claim.instance, true)
  }

  earliest(now: Instant): Instant | undefined {
    return (this.#pollAt = this.#pending.size === 0 ? undefined : (this.#pollAt ?? later(now, POLL_MS)))
  }

  /** Gives up on those that have ended or waited too long. Delivery needs a member's report of the sender. */
  duties(now: Instant): void {
    this.#pollAt = undefined
    for (const [instance, pending] of this.#pending) {
      const { sender, from, since, heardAt, channels } = pending
      const { name, incarnation } = sender
      const entry = this.#context.members.get(name)
      const last = entry?.claim.instance === instance ? entry.claim : undefined
      pending.claim ??= entry?.shown?.instance === instance ? entry.shown : this.#context.proofs.reported(sender)
      const hasEnded = last !== undefined && (entry?.refused || last.state === 'left' || last.state === 'failed')
      if (!hasEnded && now - since < UNLISTED_MS) continue
      this.#pending.delete(instance)
      // The connection of that name may belong to another instance.
      const peer = entry === undefined || (last !== undefined && !entry.isListed) ? pending.claim : undefined
      // A running sender retransmits, so its messages can follow its join.
      if (peer !== undefined && (hasEnded || now - heardAt >= SILENT_MS)) {
        this.#ended.set(instance, true)
        for (const channel of channels) channel.onUnlisted?.(peer)
        this.#deliver(peer, now)
      }
      const state = last?.state === 'left' && !saysEnded(last) ? 'left' : 'failed'
      for (const channel of channels) channel.onNeverListed?.({ name, instance, incarnation, address: from }, state)
    }
  }
}
