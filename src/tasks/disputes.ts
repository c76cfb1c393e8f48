/**
 * Finds out whether a peer has removed a host that this member lists, or the other way round. A partial partition can
 * make that last. The two then assign by different caps, and may each leave a key to the other.
 */
import { BoundedMap } from '../protocol/tools/bounded-map.ts'
import type { Id } from './keys.ts'
import type { Peer } from './peer.ts'
import type { Removals } from './statement.ts'

/** One is enough to show a dispute. */
const REMOVED_LIMIT = 16

export class Disputes {
  readonly #peers: ReadonlyMap<number, Peer>
  /** The latest peers that were still hosts at their end. */
  readonly #removed = new BoundedMap<Id, true>(REMOVED_LIMIT)

  constructor(peers: ReadonlyMap<number, Peer>) {
    this.#peers = peers
  }

  get exist(): boolean {
    return this.#hosts.some((peer) => peer.removals.listsRemoved || peer.isDisputed)
  }

  onJoin({ id }: Peer): void {
    if (this.#removed.delete(id)) this.#tellHosts()
  }

  onLeave({ id, digest }: Peer): void {
    if (!digest) return
    this.#removed.set(id, true)
    this.#tellHosts()
  }

  update(): void {
    const hosts = this.#hosts
    const listed = new Set(hosts.map(({ id }) => id))
    for (const peer of hosts) {
      const isDisputed = peer.removals.removed.some((id) => listed.has(id))
      peer.isDue ||= isDisputed !== peer.isDisputed
      peer.isDisputed = isDisputed
    }
  }

  write(peer: Peer): Removals {
    return { removed: [...this.#removed.keys()], listsRemoved: peer.isDisputed }
  }

  #tellHosts(): void {
    for (const peer of this.#hosts) peer.isDue = true
  }

  get #hosts(): readonly Peer[] {
    return [...this.#peers.values()].filter(({ digest }) => digest)
  }
}
