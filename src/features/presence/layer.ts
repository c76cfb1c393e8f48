/**
 * Sends this member's entries to each peer, and hands the peers' frames to the client. Nothing is relayed, so there
 * are no tombstones. The layer has a deadline only while something is unacknowledged.
 */
import type { Layer, LayerContext, LayerDefinition } from '../../protocol/layer.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import type { Task } from '../../protocol/schedule.ts'
import { type Claim, type Instant, later, startOf } from '../../protocol/types.ts'
import { type Channel, type ChannelHandlers, CHANNELS } from '../shared/streams/channel.ts'
import { STREAMS } from '../shared/streams/layer.ts'
import { ChangedKeys } from './changed-keys.ts'
import type { PresenceCommand, PresenceEvent } from './commands.ts'
import { Feed } from './feed.ts'
import { FRAME, type WireRecord } from './frames.ts'
import { CHECK_INTERVAL_MS, PAUSE_LIMIT_MS, PAUSE_MS_PER_PEER } from './limits.ts'

export const PRESENCE: LayerDefinition = {
  name: 'presence',
  bodies: {},
  payloadOf: (event: PresenceEvent) => event.payload,
  create: (context) => new PresenceLayer(context),
}

class PresenceLayer implements Layer<PresenceCommand>, Task, ChannelHandlers {
  readonly tasks: readonly Task[] = [this]
  readonly #context: LayerContext<PresenceEvent>
  readonly #channel: Channel
  /** This member's entries. Bound: the client's limit. */
  readonly #records = new Map<string, WireRecord>()
  /** Since the last batch. Collecting them here keeps the cost of a write independent of the cluster's size. */
  readonly #changed = new ChangedKeys(this.#records)
  /** Key: name. Bound: the members, as for the two below. */
  readonly #feeds = new Map<string, Feed>()
  readonly #due = new Set<Feed>()
  readonly #unacknowledged = new Set<Feed>()
  /** Stays true without entries, because a returning peer may still hold deleted ones. */
  #hasWritten = false
  #isLeaving = false
  #checkAt = 0 as Instant
  #distributeAt = -Infinity

  constructor(context: LayerContext<PresenceEvent>) {
    this.#context = context
    this.#channel = context.layer(STREAMS).open(CHANNELS.presence, this)
  }

  command(command: PresenceCommand): void {
    if (command.type === 'fetch') return this.#fetch(command.name)
    if (command.type === 'sync') return this.#sync(command.name)
    for (const [key, record] of command.writes) {
      if (record === undefined) this.#records.delete(key)
      else this.#records.set(key, record)
      this.#changed.add([key])
    }
    if (this.#hasWritten) return
    this.#hasWritten = true
    for (const { claim } of this.#context.members.peers) this.#sendSnapshot(claim.name)
  }

  onMessage(from: Claim, payload: Uint8Array): void {
    const { name } = from
    // The input that releases a newcomer's early frames may also have replaced it with its successor.
    if (startOf(this.#context.members.get(name)?.shown ?? from) !== startOf(from)) return
    const type = payload[0] ?? Infinity
    if (type === FRAME.fetch) this.#sendSnapshot(name)
    // After its first write, an owner sends snapshots unasked.
    else if (type === FRAME.sync && !this.#hasWritten) this.#wake(name)?.restart()
    else if (type <= FRAME.commit) this.#context.emit({ name, payload })
  }

  onDelivered({ name }: Claim, frames: readonly Uint8Array[]): void {
    const feed = this.#feeds.get(name)
    if (feed === undefined) return
    if (includes(frames, 'sync')) {
      feed.sync = 'none'
      this.#context.emit({ name, payload: undefined })
    }
    if (feed.hasUnsent) this.#due.add(feed)
    else if (this.#channel.queuedBytes(name) === 0) this.#unacknowledged.delete(feed)
  }

  onLost({ name }: Claim, frames: readonly Uint8Array[]): void {
    const feed = this.#feeds.get(name)
    if (feed !== undefined && includes(frames, 'sync')) feed.sync = 'none'
    if (feed?.hasUnsent === false) this.#unacknowledged.delete(feed)
    if (includes(frames, 'fetch')) this.#fetch(name)
    this.#sendSnapshot(name)
  }

  onPeer({ type, claim }: PeerEvent): void {
    if (type === 'join') this.#sendSnapshot(claim.name)
    else if (type === 'leave') this.#remove(claim.name)
  }

  /** Peers are about to delete the entries, so the leave need not wait for them. */
  onLeave(now: Instant): void {
    this.#isLeaving = true
    for (const name of this.#feeds.keys()) {
      this.#channel.discard(name, () => true, now)
      this.#remove(name)
    }
  }

  earliest(now: Instant): Instant | undefined {
    if (this.#due.size > 0) return now
    const checkAt = this.#unacknowledged.size > 0 ? this.#checkAt : undefined
    return this.#changed.isEmpty
      ? checkAt
      : (Math.min(Math.max(now, this.#distributeAt), checkAt ?? Infinity) as Instant)
  }

  duties(now: Instant): void {
    if (this.earliest(now) === undefined) return
    if (this.#unacknowledged.size === 0 || now >= this.#checkAt) this.#check(now)
    // A batch holds current values, so it must have every changed key, or the peer would see a state that never was.
    if (!this.#changed.isEmpty && (now >= this.#distributeAt || this.#due.size > 0)) this.#distributeChanges(now)
    for (const feed of this.#due) {
      feed.flush(now)
      this.#unacknowledged.add(feed)
    }
    this.#due.clear()
  }

  #distributeChanges(now: Instant): void {
    this.#distributeAt = now + Math.min(PAUSE_LIMIT_MS, PAUSE_MS_PER_PEER * this.#feeds.size)
    const keys = this.#changed.take()
    for (const feed of this.#feeds.values()) {
      feed.changed.add(keys)
      this.#due.add(feed)
    }
  }

  #check(now: Instant): void {
    this.#checkAt = later(now, CHECK_INTERVAL_MS)
    for (const feed of this.#unacknowledged) if (feed.hasUnsent) this.#due.add(feed)
  }

  #sendSnapshot(name: string): void {
    if (this.#hasWritten) this.#wake(name)?.restart()
  }

  #fetch(name: string): void {
    const feed = this.#wake(name)
    if (feed !== undefined) feed.owesFetch = true
  }

  #sync(name: string): void {
    const feed = this.#wake(name)
    if (feed?.sync === 'none') feed.sync = 'owed'
  }

  /** Schedules and returns the peer's feed; undefined if nothing may be sent to it. */
  #wake(name: string): Feed | undefined {
    const entry = this.#context.members.get(name)
    const peer = entry?.isListed ? entry.shown : undefined
    if (this.#isLeaving || peer === undefined) return undefined
    const feed = this.#feeds.get(name) ?? new Feed(name, this.#channel, this.#records)
    this.#context.use()
    this.#feeds.set(name, feed)
    this.#due.add(feed)
    return feed
  }

  #remove(name: string): void {
    const feed = this.#feeds.get(name)
    if (feed === undefined) return
    this.#feeds.delete(name)
    this.#due.delete(feed)
    this.#unacknowledged.delete(feed)
  }
}

function includes(frames: readonly Uint8Array[], type: keyof typeof FRAME): boolean {
  return frames.some((frame) => frame[0] === FRAME[type])
}
