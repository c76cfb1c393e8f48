/**
 * Replay protection for the encrypted datagrams of one instance.
 *
 * The sliding bitmap of IPsec and QUIC does not fit, for two reasons. A sender has one counter for all its peers, so the
 * distance between two counters reveals little about their age. And clones of a machine use the same counters, so a
 * datagram is identified by its counter together with a part of its nonce's hash.
 *
 * Instead, all recent datagrams are remembered, in two generations. Only those that age out of both raise the floor,
 * below which nothing counts as new. Every accepted datagram is thus remembered or no higher than the floor.
 */

/**
 * `first`: new. `again`: a duplicate. `late`: too old to tell. A late datagram may come from a restored snapshot, so it
 * is treated as unverified (protocol/receive/classify.ts) and not dropped.
 */
export type Arrival = 'first' | 'again' | 'late'

/** A generation ends after this time or this many datagrams. Reordering within both limits is always accepted. */
export const GENERATION_MS = 2000
export const GENERATION_LIMIT = 1024

/** Datagrams that stay remembered after they have aged out. This is all the memory that an idle peer takes. */
export const AGED_LIMIT = 16

/** How far the floor may trail the counter of a datagram that has aged out: 40 minutes of an idle sender. */
export const LATE_AFTER = 8192

/** Twelve bits of the hash fit into a safe integer beside the 40-bit counter. */
const HASH_VALUES = 4096

export class ReplayWindow {
  /** Bound: {@link GENERATION_LIMIT} each. */
  #current: Set<number> | undefined
  #previous: Set<number> | undefined
  /** A ring whose oldest entry is at `#next`. Bound: {@link AGED_LIMIT}. */
  readonly #aged: number[] = []
  #next = 0
  #floor = -1
  #highest = -1
  /** Whether a generation has filled up since the last tick. Its successor is then too young to end at the next. */
  #hasFilled = false

  /** Whether {@link ReplayWindow.tick} has nothing left to do. */
  get isIdle(): boolean {
    return this.#current === undefined && this.#previous === undefined
  }

  /** Classifies an authenticated datagram and remembers it if it is new, in amortized constant time. */
  accept(counter: number, hash: number): Arrival {
    const id = counter * HASH_VALUES + (hash % HASH_VALUES)
    if (counter <= this.#highest && this.#remembers(id)) return 'again'
    if (counter <= this.#floor) return 'late'
    if (this.#current?.size === GENERATION_LIMIT) {
      this.#rotate()
      this.#hasFilled = true
    }
    this.#current ??= new Set()
    this.#current.add(id)
    this.#highest = Math.max(this.#highest, counter)
    return 'first'
  }

  /** To be called every {@link GENERATION_MS}, and no sooner. */
  tick(): void {
    if (!this.#hasFilled) this.#rotate()
    this.#hasFilled = false
  }

  #remembers(id: number): boolean {
    return this.#current?.has(id) === true || this.#previous?.has(id) === true || this.#aged.includes(id)
  }

  #rotate(): void {
    for (const id of this.#previous ?? []) {
      const forgotten = this.#aged[this.#next] ?? -1
      this.#floor = Math.max(this.#floor, counterOf(forgotten), counterOf(id) - LATE_AFTER - 1)
      this.#aged[this.#next] = id
      this.#next = (this.#next + 1) % AGED_LIMIT
    }
    this.#previous = this.#current
    this.#current = undefined
  }
}

function counterOf(id: number): number {
  return Math.floor(id / HASH_VALUES)
}
