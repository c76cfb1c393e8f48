/**
 * The draining state of a connection, between a peer's graceful leave and the last of its messages.
 *
 * A member announces its leave without waiting for a peer that has stalled, so the announcement and a channel's `end`
 * frame come in either order. A channel ends once both have come. All end when the peer's port is closed, it stays
 * silent, or a successor joins.
 */
import { isGracefulLeave, type PeerEvent } from '../../../protocol/outbox.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { Deadlines } from '../../../protocol/tools/deadlines.ts'
import { type Claim, type Instant, later, type Sequence } from '../../../protocol/types.ts'
import type { ChannelHandlers } from './channel.ts'
import type { Connection } from './connection.ts'
import type { Endpoint } from './endpoint.ts'

/** The silence before the first port check, and after a refused one: its ICMP error can overtake the last burst. */
const QUIET_MS = 50

interface Drain {
  readonly peer: Claim
  /** The channels whose `end` frame may still come, and their patience. */
  readonly open: Map<ChannelHandlers, number>
  heardAt: Instant
  /** The latest one since then. */
  portCheck?: { readonly sequence: Sequence; readonly at: Instant; isRefused?: true } | undefined
}

export class Draining implements Task {
  readonly #endpoint: Endpoint<Connection>
  /** The `end` frames of peers that are still listed. Key: name. Bound: the members. */
  readonly #ends = new Map<string, Map<ChannelHandlers, Uint8Array>>()
  /** Key: name. Bound: the tombstones, as for the deadlines. */
  readonly #drains = new Map<string, Drain>()
  readonly #deadlines = new Deadlines<Drain>()

  constructor(endpoint: Endpoint<Connection>) {
    this.#endpoint = endpoint
  }

  onPeer(event: PeerEvent, now: Instant): void {
    if (event.type !== 'join' && event.type !== 'leave') return
    const peer = event.claim
    const ends = this.#ends.get(peer.name)
    this.#ends.delete(peer.name)
    this.#close(peer.name)
    if (!isGracefulLeave(event)) return
    const drain: Drain = { peer, open: new Map(), heardAt: now }
    for (const { handlers } of this.#endpoint.channels.values()) {
      const patienceMs = handlers.patienceMs?.(peer) ?? 0
      if (patienceMs > 0 && !ends?.has(handlers)) drain.open.set(handlers, patienceMs)
      else handlers.onEnded?.(peer, ends?.get(handlers))
    }
    if (drain.open.size === 0) return
    this.#endpoint.context.use()
    this.#drains.set(peer.name, drain)
    this.onDatagram(peer.name, now)
  }

  onEndFrame(name: string, channel: ChannelHandlers, frame: Uint8Array): void {
    const drain = this.#drains.get(name)
    if (drain?.open.delete(channel)) channel.onEnded?.(drain.peer, frame)
    else if (this.#endpoint.context.members.get(name)?.isListed)
      this.#ends.set(name, new Map(this.#ends.get(name)).set(channel, frame))
    if (drain?.open.size === 0) this.#close(name)
  }

  onDatagram(name: string, now: Instant): void {
    const drain = this.#drains.get(name)
    if (drain === undefined) return
    drain.heardAt = now
    drain.portCheck = undefined
    this.#deadlines.set(drain, later(now, QUIET_MS))
  }

  onRefused(sequence: Sequence): void {
    for (const drain of this.#drains.values()) {
      if (drain.portCheck?.sequence !== sequence) continue
      drain.portCheck.isRefused = true
      this.#deadlines.set(drain, later(drain.portCheck.at, QUIET_MS))
    }
  }

  earliest(): Instant | undefined {
    return this.#deadlines.earliest()
  }

  duties(now: Instant): void {
    for (let drain = this.#deadlines.takeDue(now); drain !== undefined; drain = this.#deadlines.takeDue(now)) {
      const silentAt = drain.heardAt + Math.max(...drain.open.values())
      if (now >= silentAt || drain.portCheck?.isRefused) {
        this.#close(drain.peer.name)
        continue
      }
      const sequence = this.#endpoint.checkPort(drain.peer, undefined, drain.portCheck?.sequence, now)
      if (sequence !== undefined) drain.portCheck = { sequence, at: now }
      // Checks back off gently, because the host's ICMP rate limit may hide the first refusals.
      this.#deadlines.set(drain, Math.min(silentAt, now + QUIET_MS + (now - drain.heardAt) / 4) as Instant)
    }
  }

  #close(name: string): void {
    const drain = this.#drains.get(name)
    if (drain === undefined) return
    this.#drains.delete(name)
    this.#deadlines.delete(drain)
    for (const channel of drain.open.keys()) channel.onEnded?.(drain.peer, undefined)
  }
}
