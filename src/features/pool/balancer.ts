/**
 * Chooses the peer for a call. It has no clock and no I/O.
 *
 * Only the best rank that has an untried peer counts. Within it, peers take turns in virtual time, each at intervals of
 * 1 / weight, as in stride scheduling (Waldspurger and Weihl, 1995). A peer with more than its share of the open calls loses its
 * turn, so a slow one gets few calls before any of them has failed.
 */
import { Deadlines } from '../../protocol/tools/deadlines.ts'
import { hashText } from '../../protocol/tools/hash.ts'
import type { Instant } from '../../protocol/types.ts'
import { UINT32_MAX } from '../../wire/limits.ts'
import { ownersOf } from '../../cluster/view/choices.ts'

export interface Standing {
  /** Lower is better. */
  readonly rank: number
  /** Its share of the turns. Above 0, as is the next. */
  readonly weight: number
  /** Its share of the keys. */
  readonly keyWeight: number
  readonly openCalls: number
}

interface Named {
  readonly name: string
}

interface Owner<Peer> extends Named {
  readonly peer: Peer
  readonly weight: number
}

export class Balancer<Peer extends Named> {
  /** Index: rank. */
  readonly #tiers: Tier<Peer>[]
  /** Bound: the peers. */
  readonly #ranks = new Map<Peer, number>()

  /** `seed` orders the first turns, so that callers that start together do not all begin with the same peer. */
  constructor(ranks: number, seed: number) {
    this.#tiers = Array.from({ length: ranks }, () => new Tier<Peer>(seed))
  }

  /** Adds a peer, or updates it. */
  set(peer: Peer, standing: Standing): void {
    if (this.#ranks.get(peer) !== standing.rank) {
      this.delete(peer)
      this.#ranks.set(peer, standing.rank)
    }
    this.#tiers[standing.rank]?.set(peer, standing)
  }

  delete(peer: Peer): void {
    const rank = this.#ranks.get(peer)
    if (rank !== undefined) this.#tiers[rank]?.delete(peer)
    this.#ranks.delete(peer)
  }

  /** Undefined if all peers have been tried. */
  choose(key: string | number | bigint | undefined, tried: readonly Peer[]): Peer | undefined {
    for (const tier of this.#tiers) {
      const peer = key === undefined ? tier.takeTurn(tried) : tier.ownerOf(key, tried)
      if (peer !== undefined) return peer
    }
    return undefined
  }
}

/** The peers of one rank. */
class Tier<Peer extends Named> {
  readonly #seed: number
  /** Bound: the peers, as for the next. */
  readonly #standings = new Map<Peer, Standing>()
  readonly #turns = new Deadlines<Peer>()
  /** Made for a call with a key, and kept until the peers or their shares of the keys change. */
  #owners: readonly Owner<Peer>[] | undefined
  #virtualTime = 0
  #weight = 0
  #openCalls = 0

  constructor(seed: number) {
    this.#seed = seed
  }

  set(peer: Peer, standing: Standing): void {
    const before = this.#standings.get(peer)
    this.#standings.set(peer, standing)
    this.#openCalls += standing.openCalls - (before?.openCalls ?? 0)
    if (standing.keyWeight !== before?.keyWeight) this.#owners = undefined
    if (standing.weight === before?.weight) return
    this.#weight += standing.weight - (before?.weight ?? 0)
    if (before === undefined) return this.#schedule(peer, hashText(peer.name, this.#seed) / UINT32_MAX)
    // It keeps the rest of its stride, or a weight that changes often would postpone its turn for ever.
    this.#schedule(peer, ((this.#turns.get(peer) as Instant) - this.#virtualTime) * before.weight)
  }

  delete(peer: Peer): void {
    const { weight, openCalls } = this.#standingOf(peer)
    this.#standings.delete(peer)
    this.#owners = undefined
    this.#turns.delete(peer)
    this.#weight -= weight
    this.#openCalls -= openCalls
  }

  ownerOf(key: string | number | bigint, tried: readonly Peer[]): Peer | undefined {
    if (this.#standings.size === 0) return undefined
    // `ownersOf` is faster on a sorted list.
    this.#owners ??= Array.from(this.#standings, ([peer, { keyWeight }]) => ({
      name: peer.name,
      peer,
      weight: keyWeight,
    })).sort((one, other) => (one.name < other.name ? -1 : Number(one.name > other.name)))
    const untried = tried.length === 0 ? this.#owners : this.#owners.filter(({ peer }) => !tried.includes(peer))
    return ownersOf(untried, key, { weight: ({ weight }) => weight })[0]?.peer
  }

  takeTurn(tried: readonly Peer[]): Peer | undefined {
    this.#virtualTime = this.#turns.earliest() ?? 0
    const visited: Peer[] = []
    let chosen: Peer | undefined
    while (chosen === undefined && this.#turns.size > 0) {
      const peer = this.#turns.takeDue(Infinity as Instant) as Peer
      visited.push(peer)
      if (!tried.includes(peer) && this.#hasRoom(peer)) chosen = peer
    }
    for (const peer of visited) this.#schedule(peer, 1)
    // Some peer always has room, but it may have been tried.
    return chosen ?? visited.find((peer) => !tried.includes(peer))
  }

  /** Whether it has less than its share of the open calls, the new one included. */
  #hasRoom(peer: Peer): boolean {
    const { weight, openCalls } = this.#standingOf(peer)
    return openCalls * this.#weight < weight * (this.#openCalls + 1)
  }

  #schedule(peer: Peer, strides: number): void {
    this.#turns.set(peer, (this.#virtualTime + strides / this.#standingOf(peer).weight) as Instant)
  }

  #standingOf(peer: Peer): Standing {
    return this.#standings.get(peer) as Standing
  }
}
