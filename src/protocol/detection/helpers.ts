/** Whom to ask for an indirect ping (P3). If only a few members reach the target, random choices would mostly miss them. */
import { isIndirect } from '../members/reachability.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import { type Random, sample } from '../tools/random.ts'

export interface HelpersParts {
  readonly members: MemberTable
  readonly helperRandom: Random
}

export class Helpers {
  readonly #parts: HelpersParts
  /** The helper that last reached a peer without a direct path. Key: that peer's name. Bound: the members. */
  readonly #reachedVia = new Map<string, string>()
  #latest: string | undefined

  constructor(parts: HelpersParts) {
    this.#parts = parts
  }

  /** That helper has relayed an ack. A bridge to one peer is likely to be a bridge to others. */
  onRelayedAck(target: string, helper: string): void {
    this.remember(target, helper)
    this.#latest = helper
  }

  /** That helper is said to reach the target. */
  remember(target: string, helper: string): void {
    this.forget(target)
    const [oldest] = this.#reachedVia.keys()
    if (oldest !== undefined && this.#reachedVia.size >= this.#parts.members.size) this.#reachedVia.delete(oldest)
    this.#reachedVia.set(target, helper)
  }

  has(target: string): boolean {
    return this.#reachedVia.has(target)
  }

  forget(target: string): void {
    this.#reachedVia.delete(target)
  }

  /** Up to `count` helpers: those that have worked, and then random ones. */
  choose(target: string, count: number): readonly Entry[] {
    const { members, helperRandom } = this.#parts
    // A remembered helper may have had this member's own name.
    const mayHelp = (peer: Entry): boolean =>
      peer.name !== target && peer.name !== members.self && peer.verdict === 'alive' && !isIndirect(peer)
    const known = [this.#reachedVia.get(target), this.#latest].flatMap((name) => members.get(name ?? '') ?? [])
    const random = sample(helperRandom, members.peers, count, mayHelp)
    return [...new Set([...known.filter(mayHelp), ...random])].slice(0, count)
  }
}
