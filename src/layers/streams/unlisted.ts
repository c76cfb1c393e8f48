import type { Instance, Instant } from '../../protocol/types.ts'
import { UNLISTED_LIMIT, UNLISTED_MS } from './limits.ts'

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
