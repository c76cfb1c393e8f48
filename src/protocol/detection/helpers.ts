/**
 * Whom to ask for an indirect ping (P3). If only a few members reach the target, random choices would mostly miss them.
 * This is the one memory of such bridges, which the relays of messages use too.
 */
import { isCutOff, isIndirect } from '../members/reachability.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Settings } from '../settings/settings.ts'
import { type Random, sample } from '../tools/random.ts'

/** A relayed ack that takes this share of `probeTimeoutMs` suggests a queue at the bridge. */
const SLOW_SHARE = 0.4

export interface HelpersParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly helperRandom: Random
}

export class Helpers {
  readonly #parts: HelpersParts
  /** The helper that last reached a peer without a direct path. Key: that peer's name. Bound: the members. */
  readonly #reachedVia = new Map<string, string>()
  #latest: string | undefined
  /** Unlike a probe's helper, it is known to carry large datagrams. */
  #latestRelay: string | undefined
  #sample: { readonly target: string; readonly tookMs: number } | undefined

  constructor(parts: HelpersParts) {
    this.#parts = parts
  }

  /** How long the latest relayed ack of a probe took. 0 once its target is gone, or has acked directly. */
  get relayMs(): number {
    const sample = this.#sample
    return sample !== undefined && this.#parts.members.get(sample.target)?.isListed === true ? sample.tookMs : 0
  }

  /** The probes of whole sites can meet at one bridge, and must not bury it (P14). */
  get isBridgeSlow(): boolean {
    return this.relayMs > SLOW_SHARE * this.#parts.settings.probeTimeoutMs
  }

  onRelayTime(target: string, tookMs: number): void {
    this.#sample = { target, tookMs }
  }

  /** That helper has relayed an ack. A bridge to one peer is likely to be a bridge to others. */
  onRelayedAck(target: string, helper: string): void {
    this.remember(target, helper)
    this.#latest = helper
  }

  onRelayedMessage(target: string, relay: string): void {
    this.onRelayedAck(target, relay)
    this.#latestRelay = relay
  }

  /** That helper is reported to reach the target. */
  remember(target: string, helper: string): void {
    this.#reachedVia.delete(target)
    const [oldest] = this.#reachedVia.keys()
    if (oldest !== undefined && this.#reachedVia.size >= this.#parts.members.size) this.#reachedVia.delete(oldest)
    this.#reachedVia.set(target, helper)
  }

  /**
   * The likely relays to that peer, the likeliest first. Its helper counts only once it is cut off. Before that, the helper may
   * only show that a ping was lost, and a whole site's data would bury the bridge while probes are still looking for it (P14).
   */
  bridgesTo(target: string): readonly string[] {
    return [this.#bridgeTo(this.#parts.members.get(target)), this.#latestRelay].filter((name) => name !== undefined)
  }

  /** Over a marked link, a firewall may send refusals. They count only once the peer has refused its bridge too (P16). */
  countsRefusalBy(peer: Entry | undefined): boolean {
    if (peer === undefined || !isIndirect(peer)) return true
    const bridge = this.#bridgeTo(peer)
    return bridge !== undefined && peer.suspicion?.refusedBy.has(bridge) === true
  }

  has(target: string): boolean {
    return this.#reachedVia.has(target)
  }

  forget(target: string): void {
    this.#reachedVia.delete(target)
    if (this.#sample?.target === target) this.#sample = undefined
  }

  /** Up to `count` helpers: those that have worked, and then random ones. */
  choose(target: string, count: number): readonly Entry[] {
    const { members, helperRandom } = this.#parts
    // A remembered helper may have had this member's own name.
    const mayHelp = (peer: Entry): boolean =>
      peer.name !== target && peer.name !== members.self && peer.verdict === 'alive' && !isCutOff(peer)
    const known = [this.#reachedVia.get(target), this.isBridgeSlow ? undefined : this.#latest].flatMap(
      (name) => members.get(name ?? '') ?? [],
    )
    const random = sample(helperRandom, members.peers, count, mayHelp)
    return [...new Set([...known.filter(mayHelp), ...random])].slice(0, count)
  }

  #bridgeTo(peer: Entry | undefined): string | undefined {
    return peer !== undefined && isCutOff(peer) ? this.#reachedVia.get(peer.name) : undefined
  }
}
