/** Which peers a pool has. It follows the member list, `endpoint`, `weight` and `keepFailedMs`. */
import { atOnce } from '../../input/checks.ts'
import type { Member } from '../../cluster/view/member.ts'
import type { MemberEvent } from '../../cluster/view/view.ts'
import type { Timer } from '../../runtime/surroundings.ts'
import { guarded, wrongResult } from './errors.ts'
import { Peer, type PeerContext } from './peer.ts'

export class Roster<M, Client> {
  readonly #context: PeerContext<M, Client>
  readonly #onRetire: (peer: Peer<M, Client>) => void
  /** Key: name. Bound: the members, and the kept peers. */
  readonly #peers = new Map<string, Peer<M, Client>>()
  /** The peers that are no longer listed, and when each goes. Bound: the members that fail within `keepFailedMs`. */
  readonly #kept = new Map<Peer<M, Client>, Timer>()
  /** Retired peers, until their clients are closed. Bound: the open calls, and those of `close`. */
  readonly #retired = new Map<Peer<M, Client>, Promise<void>>()
  /** Those of them that are taken for dead. Their calls move on as soon as another peer can take them. */
  readonly #dead = new Set<Peer<M, Client>>()
  #isClosed = false

  constructor(context: PeerContext<M, Client>, onRetire: (peer: Peer<M, Client>) => void) {
    this.#context = context
    this.#onRetire = onRetire
  }

  get size(): number {
    return this.#peers.size
  }

  /** Those that may get calls. */
  get peers(): Peer<M, Client>[] {
    return [...this.#peers.values()]
  }

  /** Those that may have calls although they are no longer listed. */
  get #removed(): Peer<M, Client>[] {
    return [...this.#dead, ...this.#kept.keys()]
  }

  /** Whether a listed peer passes the test. */
  hasListed(test: (peer: Peer<M, Client>) => boolean): boolean {
    for (const peer of this.#peers.values()) if (peer.isListed && test(peer)) return true
    return false
  }

  onEvent(event: MemberEvent<M>): void {
    const { member } = event
    if (event.type === 'join') this.#onJoin(member)
    if (event.type !== 'leave') return this.follow(member)
    const peer = this.#peers.get(member.name)
    if (peer !== undefined && event.reason === 'failed' && this.#mayKeep(peer)) this.#keep(peer, member)
    else if (peer !== undefined) this.#retire(peer)
    if (event.reason === 'left') return
    // A peer that was retired earlier, as for draining, may still have calls. It is left to finish them if no other can.
    for (const each of this.#retired.keys())
      if (each.member.instance === member.instance) this.#takeForDead(each, { isFinal: each === peer })
  }

  /** Adds, updates or retires the peer of a listed member. */
  follow(member: Member<M>): void {
    const endpoint = member.leaving === true ? undefined : this.#endpointOf(member)
    const weight = endpoint === undefined ? 0 : this.#weightOf(member)
    const known = this.#peers.get(member.name)
    if (known !== undefined && (weight === 0 || known.endpoint !== endpoint)) this.#retire(known)
    // The service's callbacks may have closed the pool.
    if (endpoint === undefined || weight === 0 || this.#isClosed) return
    const peer = this.#peers.get(member.name) ?? new Peer(this.#context, member, endpoint, weight)
    const isNew = peer !== known || !peer.isListed
    peer.member = member
    peer.weight = weight
    this.#peers.set(member.name, peer)
    this.#stopKeeping(peer)
    this.#context.onChange(peer)
    if (isNew) for (const removed of this.#removed) removed.moveCallsOn({ isFinal: false })
  }

  /** Gossip and calls now agree that it has failed. */
  onFailedTrial(peer: Peer<M, Client>): void {
    if (this.#kept.has(peer)) this.#drop(peer)
  }

  /** Open tries go on. Resolves once all clients are closed. */
  async close(): Promise<void> {
    this.#isClosed = true
    const removed = this.#removed
    for (const peer of this.#peers.values()) this.#retire(peer)
    // Only now, so that no call is withdrawn for a peer that is about to be retired.
    for (const peer of removed) peer.moveCallsOn({ isFinal: true })
    await Promise.all(this.#retired.values())
  }

  #onJoin({ name, address, instance }: Member<M>): void {
    // Its removal was a false positive.
    for (const peer of this.#dead) if (peer.member.instance === instance) this.#dead.delete(peer)
    for (const peer of this.#kept.keys()) {
      const isSucceeded = peer.member.instance !== instance && (peer.name === name || peer.member.address === address)
      if (isSucceeded) this.#drop(peer)
    }
  }

  #mayKeep(peer: Peer<M, Client>): boolean {
    return this.#context.settings.keepFailedMs > 0 && !peer.hasFailedTrial
  }

  #keep(peer: Peer<M, Client>, failed: Member<M>): void {
    const { surroundings, settings, onChange } = this.#context
    const timer = surroundings.timer(settings.keepFailedMs, () => this.#drop(peer), { unref: true })
    this.#kept.set(peer, timer)
    peer.member = failed
    onChange(peer)
    peer.moveCallsOn({ isFinal: false })
  }

  #stopKeeping(peer: Peer<M, Client>): void {
    this.#kept.get(peer)?.cancel()
    this.#kept.delete(peer)
  }

  #drop(kept: Peer<M, Client>): void {
    this.#retire(kept)
    this.#takeForDead(kept, { isFinal: true })
  }

  #retire(peer: Peer<M, Client>): void {
    this.#peers.delete(peer.name)
    this.#stopKeeping(peer)
    this.#onRetire(peer)
    const forget = (): void => {
      this.#retired.delete(peer)
      this.#dead.delete(peer)
    }
    this.#retired.set(peer, peer.retire().then(forget))
    if (!this.#isClosed) peer.withdrawWaitingTries()
  }

  #takeForDead(peer: Peer<M, Client>, verdict: { readonly isFinal: boolean }): void {
    this.#dead.add(peer)
    peer.moveCallsOn(verdict)
  }

  #endpointOf(member: Member<M>): string | undefined {
    return guarded(this.#context, 'endpoint', member, () => {
      const endpoint: unknown = atOnce(this.#context.settings.endpoint(member), 'endpoint')
      if (endpoint === undefined) return undefined
      if (typeof endpoint === 'string') return withBrackets(endpoint, member.host)
      throw wrongResult(endpoint)
    })
  }

  #weightOf(member: Member<M>): number {
    const { weight: weightOf = () => 1 } = this.#context.settings
    const checked = guarded(this.#context, 'weight', member, () => {
      const weight: unknown = atOnce(weightOf(member), 'weight')
      if (typeof weight === 'number' && weight >= 0 && weight < Infinity) return weight
      throw wrongResult(weight)
    })
    return checked ?? 0
  }
}

/** A URL needs its IPv6 address in brackets, which a template such as `http://${host}:8080` lacks. */
function withBrackets(endpoint: string, host: string): string {
  if (!host.includes(':') || URL.canParse(endpoint)) return endpoint
  const bracketed = endpoint.replace(host, `[${host}]`)
  return URL.canParse(bracketed) ? bracketed : endpoint
}
