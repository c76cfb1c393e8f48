/** Each host declares its keys to all others, oldest first. They travel as changes, and whole only on request. */
import { type Holdings, KEYS_LIMIT, NO_HOLDINGS } from './keys.ts'
import type { Peer } from './peer.ts'
import type { HoldingsUpdate } from './statement.ts'

export class Declarations {
  own: Holdings = NO_HOLDINGS
  readonly #peers: ReadonlyMap<number, Peer>
  readonly #nextSerial: () => number
  /** Those of `own`. Bound: the keys. */
  readonly #entries = new Set<number>()
  /** Most peers were told the same, and so get the same changes. */
  #latest: { readonly from: Holdings; readonly to: Holdings; readonly toggled: readonly number[] } | undefined

  constructor(peers: ReadonlyMap<number, Peer>, nextSerial: () => number) {
    this.#peers = peers
    this.#nextSerial = nextSerial
  }

  /** Removes the entries that are not kept, and appends those that are new. */
  declare(isKept: (entry: number) => boolean, added: Iterable<number>): void {
    const entries = this.#entries
    const before = entries.size
    for (const entry of entries) if (!isKept(entry)) entries.delete(entry)
    const kept = entries.size
    for (const entry of added) entries.add(entry)
    if (kept === before && kept === entries.size) return
    this.own = { version: this.#nextSerial(), entries: [...entries] }
    for (const peer of this.#peers.values()) if (!peer.isOld) peer.notify()
  }

  /** A blocked service reads only the latest statement, so it can miss changes. */
  read(peer: Peer, { version, from, toggled, needsHoldings }: HoldingsUpdate): void {
    if (needsHoldings) peer.toldHoldings = NO_HOLDINGS
    const base = from === 0 ? NO_HOLDINGS : peer.holdings
    if (version !== peer.holdings.version && from === base.version) {
      const entries = applied(base.entries, toggled)
      if (entries.length <= KEYS_LIMIT) peer.holdings = { version, entries }
    }
    peer.lacksHoldings = version !== peer.holdings.version
    peer.isDue ||= needsHoldings || peer.lacksHoldings
  }

  write(peer: Peer): HoldingsUpdate {
    const from = peer.toldHoldings
    const to = (peer.toldHoldings = peer.isOld ? NO_HOLDINGS : this.own)
    const toggled = from === to ? [] : this.#toggled(from, to)
    const update = { version: to.version, needsHoldings: peer.lacksHoldings }
    if (toggled.length > to.entries.length) return { ...update, from: 0, toggled: to.entries }
    return { ...update, from: from.version, toggled }
  }

  /** First those to remove, and then those to append. */
  #toggled(from: Holdings, to: Holdings): readonly number[] {
    if (this.#latest?.from !== from || this.#latest.to !== to) {
      const removed: number[] = []
      let kept = 0
      for (const entry of from.entries)
        if (entry === to.entries[kept]) kept++
        else removed.push(entry)
      this.#latest = { from, to, toggled: removed.concat(to.entries.slice(kept)) }
    }
    return this.#latest.toggled
  }
}

function applied(entries: readonly number[], toggled: Iterable<number>): readonly number[] {
  const result = new Set(entries)
  for (const entry of toggled) if (!result.delete(entry)) result.add(entry)
  return [...result]
}
