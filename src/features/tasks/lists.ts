/** How hosts learn each other's keys. A list travels as its digest and its latest changes, and whole only on request. */
import { difference, type Ids, type KeyList, KEYS_LIMIT, listOf, NO_KEYS } from './keys.ts'
import type { Peer } from './peer.ts'
import type { Offer } from './statement.ts'

export class Lists {
  /** What this member offers. Undefined while it takes no keys. */
  own: KeyList | undefined
  readonly #peers: ReadonlyMap<number, Peer>
  /** Most peers were told the same list, and so get the same changes. */
  #latest: { readonly from: KeyList; readonly to: KeyList; readonly changes: Ids } | undefined

  constructor(peers: ReadonlyMap<number, Peer>) {
    this.#peers = peers
  }

  /** Returns whether it differs from the one before. */
  offer(list: KeyList | undefined): boolean {
    if (list?.digest === this.own?.digest) return false
    this.own = list
    return true
  }

  read(peer: Peer, { digest, base, changes, needsList }: Offer): void {
    peer.digest = digest
    peer.needsList = needsList
    peer.isDue ||= needsList
    peer.isAsked = false
    if (digest === 0) peer.list = undefined
    else peer.list = this.#known(digest) ?? this.#changed(base, changes, digest) ?? peer.list
  }

  /** Gives each peer a list that another has brought. Asks one peer for each list that is still missing. */
  complete(): void {
    const unknown = this.#peers.values().filter(({ lacksList }) => lacksList)
    for (const [digest, peers] of Map.groupBy(unknown, (peer) => peer.digest as number)) {
      const list = this.#known(digest)
      const [first] = peers as [Peer]
      if (list !== undefined) for (const peer of peers) peer.list = list
      else if (!peers.some(({ isAsked }) => isAsked)) first.isAsked = first.isDue = true
    }
  }

  write(peer: Peer): Offer {
    const { own } = this
    const base = peer.needsList ? NO_KEYS : peer.told
    const changes = own && base && base !== own ? this.#changes(base, own) : undefined
    const offer = { digest: own?.digest ?? 0, needsList: peer.isAsked && peer.lacksList }
    peer.told = own
    peer.needsList = false
    // Of a list that is mostly new, the peer may have a copy by the time it reads this.
    if (changes === undefined || (base !== NO_KEYS && 2 * changes.length > (own as KeyList).ids.length))
      return { ...offer, base: 0, changes: NO_KEYS.ids }
    return { ...offer, base: (base as KeyList).digest, changes }
  }

  #changes(from: KeyList, to: KeyList): Ids {
    if (this.#latest?.from !== from || this.#latest.to !== to)
      this.#latest = { from, to, changes: difference(from.ids, to.ids) }
    return this.#latest.changes
  }

  #changed(base: number, changes: Ids, digest: number): KeyList | undefined {
    const from = this.#known(base)
    const list = from && listOf(difference(from.ids, changes))
    return list?.digest === digest && list.ids.length <= KEYS_LIMIT ? list : undefined
  }

  #known(digest: number): KeyList | undefined {
    const lists = [NO_KEYS, this.own, ...this.#peers.values().map(({ list }) => list)]
    return lists.find((list) => list?.digest === digest)
  }
}
