import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import type { Instant } from '../../../protocol/types.ts'

/** New messages to one 0.2 peer in a second, and at once; half of what it accepts. */
export const SENT_PER_SECOND = 500

/**
 * What waits for one 0.2 peer's rate limit. Sends go first because nothing repeats them, and retransmissions have a
 * budget of their own, so that slow handlers do not delay new requests.
 */
export class DatagramQueue<Item> {
  /** Bound: {@link SENT_PER_SECOND}, because the client accepts sends no faster than they leave. */
  readonly sends: Set<Item> = new Set()
  /** Bound: the service's own calls, as for the retransmissions. */
  readonly requests: Set<Item> = new Set()
  readonly retransmissions: Set<Item> = new Set()
  readonly #lanes: readonly (readonly [Set<Item>, TokenBucket])[]

  constructor(now: Instant) {
    const first = new TokenBucket(SENT_PER_SECOND, SENT_PER_SECOND, now)
    const again = new TokenBucket(SENT_PER_SECOND / 2, SENT_PER_SECOND / 2, now)
    this.#lanes = [
      [this.sends, first],
      [this.requests, first],
      [this.retransmissions, again],
    ]
  }

  /** Removes and yields what may leave now. */
  *takeReady(now: Instant): Generator<Item> {
    for (const [items, tokens] of this.#lanes) {
      for (const item of items) {
        if (!tokens.take(now)) break
        items.delete(item)
        yield item
      }
    }
  }

  /** Infinite if nothing waits. */
  readyAt(now: Instant): Instant {
    return Math.min(
      ...this.#lanes.map(([items, tokens]) => (items.size > 0 ? tokens.readyAt(now) : Infinity)),
    ) as Instant
  }
}
