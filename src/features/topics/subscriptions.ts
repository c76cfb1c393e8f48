import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import type { Instant } from '../../protocol/types.ts'
import type { Channel } from '../shared/streams/channel.ts'
import { DEPARTED_LIMIT } from '../shared/streams/limits.ts'
import { encodeControl } from './frames.ts'

/** This member's subscriptions, replicated to the publishers that watch them. */
export class Subscriptions {
  readonly #channel: Channel
  /** Bound: the client's limit. */
  readonly #topics = new Set<string>()
  /** Names. Bound: the members. */
  readonly #watchers = new Set<string>()
  /** The watchers that have missed a change, and are owed the whole set. */
  readonly #stale = new Set<string>()
  /** The latest frame for each watcher that has not acknowledged it. */
  readonly #unacknowledged = new Map<string, Uint8Array>()
  /** Key: name. Removal can be one-sided, so a watcher that returns may see no reason to ask again. */
  readonly #departed = new BoundedMap<string, true>(DEPARTED_LIMIT)

  constructor(channel: Channel) {
    this.#channel = channel
  }

  get isEmpty(): boolean {
    return this.#topics.size === 0
  }

  get needsCheck(): boolean {
    return this.#stale.size > 0
  }

  change(type: 'subscribe' | 'unsubscribe', topics: readonly string[], now: Instant): void {
    for (const topic of topics) {
      if (type === 'subscribe') this.#topics.add(topic)
      else this.#topics.delete(topic)
    }
    const frame = encodeControl({ type, topics })
    for (const name of this.#watchers) if (!this.#stale.has(name)) this.#write(name, frame, now)
  }

  /** A frame that cannot be queued is not retried: a hold is repeated anyway, and expires without a release. */
  signal(type: 'hold' | 'release', topic: string, names: readonly string[], now: Instant): void {
    const frame = encodeControl({ type, topics: [topic] })
    for (const name of names) if (this.#watchers.has(name)) this.#channel.write(name, frame, now)
  }

  /** Whether that publisher may be holding back or skipping messages, because it lacks some of the subscriptions. */
  isUnknownTo(name: string): boolean {
    return this.#unacknowledged.has(name)
  }

  onDelivered(name: string, frames: readonly Uint8Array[]): void {
    const latest = this.#unacknowledged.get(name)
    if (latest !== undefined && frames.includes(latest)) this.#unacknowledged.delete(name)
  }

  onWatch(name: string, now: Instant): void {
    this.#watchers.add(name)
    this.#sendAll(name, now)
  }

  onLost(name: string): void {
    if (this.#watchers.has(name)) this.#stale.add(name)
  }

  onJoin(name: string, now: Instant): void {
    if (this.#departed.delete(name)) this.onWatch(name, now)
  }

  onLeave(name: string): void {
    if (!this.#watchers.delete(name)) return
    this.#stale.delete(name)
    this.#unacknowledged.delete(name)
    this.#departed.set(name, true)
  }

  check(now: Instant): void {
    for (const name of this.#stale) this.#sendAll(name, now)
  }

  #sendAll(name: string, now: Instant): void {
    this.#write(name, encodeControl({ type: 'subscriptions', topics: [...this.#topics] }), now)
  }

  #write(name: string, frame: Uint8Array, now: Instant): void {
    this.#unacknowledged.set(name, frame)
    if (this.#channel.write(name, frame, now)) this.#stale.delete(name)
    else this.#stale.add(name)
  }
}
