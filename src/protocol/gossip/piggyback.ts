/**
 * Updates that their subject delivers to every peer itself (G7). They cause no packet. They are piggybacked on a few
 * pings and acks, for the peers that the subject has missed.
 *
 * That begins after a delay. An update that overtook the introduction would be validated and gossiped after all.
 */
import type { Claim, Codec, Instant, Update } from '../types.ts'

/** Nearly all members hold the update, so a few sends by each reach the rest. */
export const PIGGYBACK_SENDS = 6

interface Item {
  readonly update: Update
  readonly readyAt: Instant
  bytes: Uint8Array | undefined
  sends: number
}

export class PiggybackQueue {
  readonly #codec: Codec
  readonly #lifetimeMs: number
  /** Key: name, in the order of their turns. Bound: the member table. */
  readonly #items = new Map<string, Item>()

  constructor(codec: Codec, lifetimeMs: number) {
    this.#codec = codec
    this.#lifetimeMs = lifetimeMs
  }

  get size(): number {
    return this.#items.size
  }

  has(name: string): boolean {
    return this.#items.has(name)
  }

  add(update: Update, readyAt: Instant): void {
    this.#items.delete(update.claim.name)
    this.#items.set(update.claim.name, { update, readyAt, bytes: undefined, sends: 0 })
  }

  remove(name: string): void {
    this.#items.delete(name)
  }

  /** The joins and returns that their subjects may still be delivering. */
  arriving(now: Instant): readonly Claim[] {
    const undelivered = [...this.#items.values()].filter(({ readyAt }) => now < readyAt)
    return undelivered.map(({ update }) => update.claim).filter(({ state }) => state === 'alive')
  }

  /** The updates for one packet, in at most `room` bytes. */
  take(room: number, now: Instant): Uint8Array[] {
    const taken: Item[] = []
    let left = room
    for (const [name, item] of this.#items) {
      if (now - item.readyAt >= this.#lifetimeMs) this.#items.delete(name)
      else if (now >= item.readyAt) {
        item.bytes ??= this.#codec.encodeUpdate(item.update)
        if ((left -= item.bytes.length) < 0) break
        taken.push(item)
      }
    }
    for (const item of taken) {
      this.#items.delete(item.update.claim.name)
      if (++item.sends < PIGGYBACK_SENDS) this.#items.set(item.update.claim.name, item)
    }
    return taken.map(({ bytes }) => bytes as Uint8Array)
  }

  /** Removes and returns all updates. */
  drain(): readonly Update[] {
    const updates = [...this.#items.values()].map(({ update }) => update)
    this.#items.clear()
    return updates
  }
}
