/**
 * The path to each peer: direct, or through one relay (forwarder.ts) while the direct link is broken.
 *
 * A path is used only once a probe along it has been answered. A peer that has crashed or stalled answers on none, so
 * it gets a few probes and no second copy of its data.
 */
import type { LayerContext, Origin } from '../../../protocol/layer.ts'
import { saysLiving } from '../../../protocol/members/precedence.ts'
import { isCutOff, onLinkReported } from '../../../protocol/members/reachability.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import { Deadlines } from '../../../protocol/tools/deadlines.ts'
import {
  type Address,
  addressText,
  type Claim,
  type Instant,
  later,
  sameAddress,
  type Sequence,
} from '../../../protocol/types.ts'
import type { Stall } from './stall.ts'

/** The first searches try one relay each. A peer that is still not suspected after those is reachable for others. */
const NARROW_SEARCHES = 3
const WIDE_SEARCH_RELAYS = 8

/** For all searches together. */
const PROBES_PER_SECOND = 16
const PROBE_BURST = 32
const OPEN_PROBES_LIMIT = 256

/** The direct path is checked often at first, so that packet loss is not reported as a broken link. */
const QUICK_CHECKS = 10
const QUICK_CHECK_MS = 500
const CHECK_MS = 5000

/** Tests a path, in a `stream` datagram. The answer repeats the nonce. */
export interface PathProbe {
  /** The kind of signal. */
  readonly type: 'probe' | 'answer'
  /** Matches an answer to its probe. */
  readonly nonce: Sequence
  /** Makes the datagram at least as large as a segment with so many bytes of payload. */
  readonly padding: number
}

/** The direct path to that peer has stayed broken. */
export interface RouteEvent {
  readonly type: 'relayed'
  readonly name: string
  readonly relay: string
}

/** Exists while the direct path to a peer counts as broken. */
interface Detour {
  readonly name: string
  /** Undefined if it has left, and none has been found since. */
  relay: string | undefined
  /** The payload that the direct path has failed to carry. */
  bytes: number
  checks: number
}

interface OpenProbe {
  readonly name: string
  /** Undefined for a check of the direct path. */
  readonly search: { readonly relay: string; readonly stall: Stall; readonly bytes: number } | undefined
}

export class Routes implements Task {
  readonly #context: LayerContext<RouteEvent>
  readonly #onChange: (name: string, now: Instant) => void
  readonly #tokens: TokenBucket
  /** Key: name. Bound: the members, as below. */
  readonly #detours = new Map<string, Detour>()
  /** The relay through which a peer's latest request came. Key: name. */
  readonly #returnRelays = new Map<string, string>()
  readonly #checks = new Deadlines<Detour>()
  readonly #open = new BoundedMap<Sequence, OpenProbe>(OPEN_PROBES_LIMIT)
  /** The names of possible relays by address. Built on demand, since most members never need it. */
  #byAddress: Map<string, string> | undefined
  /** The relays that each stall has tried because they had worked before. Bound: the members. */
  readonly #triedKnown = new WeakMap<Stall, readonly string[]>()
  #rotation: number | undefined

  constructor(context: LayerContext<RouteEvent>, onChange: (name: string, now: Instant) => void, now: Instant) {
    this.#context = context
    this.#onChange = onChange
    this.#tokens = new TokenBucket(PROBES_PER_SECOND, PROBE_BURST, now)
  }

  /** How many peers have a broken direct path. */
  get detours(): number {
    return this.#detours.size
  }

  isBroken(name: string): boolean {
    return this.#detours.has(name)
  }

  relayOf(name: string): string | undefined {
    return this.#detours.get(name)?.relay
  }

  /** Where a request for that peer goes. */
  nextHop({ name, address }: Claim): Address {
    return this.#addressOf(this.relayOf(name)) ?? address
  }

  /** Where a reply to that peer goes. */
  returnHop(peer: Claim): Address {
    return this.#addressOf(this.#returnRelays.get(peer.name)) ?? this.nextHop(peer)
  }

  /** Notes the path of a request, for its reply. */
  onRequest(origin: Origin): void {
    const relay = this.#relayBehind(origin)
    if (relay === undefined) this.#returnRelays.delete(origin.sender.name)
    else this.#returnRelays.set(origin.sender.name, relay)
  }

  /** To be called at each retry. Looks for a relay that carries a payload of `bytes`, if the stall is due for that. */
  search(peer: Claim, stall: Stall, bytes: number, now: Instant): void {
    if (!stall.isSearchDue || this.#tokens.readyAt(now) > now) return
    for (const relay of this.#chooseRelays(peer.name, stall, now)) {
      if (this.#tokens.take(now)) this.#probe(peer, bytes, { relay, stall, bytes })
    }
    stall.onSearch()
  }

  onProbe({ type, nonce }: PathProbe, origin: Origin, peer: Claim, now: Instant): void {
    if (type === 'probe') return this.#answer(peer, nonce, origin)
    const probe = this.#open.get(nonce)
    if (probe?.name !== peer.name) return
    this.#open.delete(nonce)
    if (probe.search === undefined) this.#endDetour(peer.name, now)
    else if (!probe.search.stall.isOver) this.#adopt(peer.name, probe.search, now)
  }

  onPeer({ type, claim: { name } }: PeerEvent, now: Instant): void {
    this.#byAddress = undefined
    if (type === 'join') this.#returnRelays.delete(name)
    if (type !== 'leave') return
    this.#endDetour(name, now)
    this.#returnRelays.delete(name)
    for (const detour of this.#detours.values()) {
      if (detour.relay !== name) continue
      detour.relay = undefined
      this.#context.onActivity?.({ type: 'route', peer: detour.name, relay: undefined })
      this.#onChange(detour.name, now)
    }
  }

  earliest(): Instant | undefined {
    return this.#checks.earliest()
  }

  duties(now: Instant): void {
    for (let due = this.#checks.takeDue(now); due !== undefined; due = this.#checks.takeDue(now)) {
      const { name, relay, bytes } = due
      if (due.checks++ === QUICK_CHECKS && relay !== undefined) this.#report(name, relay)
      this.#probe(this.#context.members.get(name)?.shown as Claim, bytes, undefined)
      this.#checks.set(due, later(now, due.checks > QUICK_CHECKS ? CHECK_MS : QUICK_CHECK_MS))
    }
  }

  #report(name: string, relay: string): void {
    const peer = this.#context.members.get(name)
    if (peer === undefined || peer.reachability.isLinkReported) return
    onLinkReported(peer)
    this.#context.emit({ type: 'relayed', name, relay })
  }

  /** A relay that has worked comes first, as soon as there is one. Otherwise all take turns. */
  #chooseRelays(name: string, stall: Stall, now: Instant): readonly string[] {
    const { members, sequences, bridges } = this.#context
    const current = this.relayOf(name)
    const candidates = members.peers
      .filter((peer) => peer.verdict !== 'suspect' && !isCutOff(peer) && saysLiving(peer.claim))
      .map(({ claim }) => claim.name)
      .filter((other) => other !== name && other !== current && !this.#detours.has(other))
    const width = members.get(name)?.verdict === 'suspect' ? 1 : searchWidth(stall.searches, candidates.length)
    const count = this.#tokens.count(Math.min(candidates.length, width), now)
    const tried = this.#triedKnown.get(stall) ?? []
    const known = [...new Set([this.#returnRelays.get(name), ...bridges.to(name)])]
      .filter((relay): relay is string => relay !== undefined && candidates.includes(relay) && !tried.includes(relay))
      .slice(0, count)
    this.#triedKnown.set(stall, [...tried, ...known])
    if (known.length === count) return known
    const first = this.#rotation ?? sequences.next()
    this.#rotation = first + count - known.length
    const inTurn = Array.from(
      { length: count - known.length },
      (_, index) => candidates[(first + index) % candidates.length] as string,
    )
    return [...new Set([...known, ...inTurn])]
  }

  #probe(peer: Claim, padding: number, search: OpenProbe['search']): void {
    const nonce = this.#context.sequences.next()
    this.#open.set(nonce, { name: peer.name, search })
    this.#send(this.#addressOf(search?.relay) ?? peer.address, peer, { type: 'probe', nonce, padding })
  }

  /** Either path back may be the broken one, so the answer to a direct probe takes both. */
  #answer(peer: Claim, nonce: Sequence, origin: Origin): void {
    const answer: PathProbe = { type: 'answer', nonce, padding: 0 }
    const behind = this.#addressOf(this.#relayBehind(origin))
    const relay = behind ?? this.#addressOf(this.relayOf(peer.name))
    if (behind === undefined) this.#send(peer.address, peer, answer)
    if (relay !== undefined) this.#send(relay, peer, answer)
  }

  #send(to: Address, { instance: targetInstance }: Claim, signal: PathProbe): void {
    this.#context.writer.bare(to, { kind: 'stream', targetInstance, segment: undefined, ack: undefined, signal })
  }

  #adopt(name: string, { relay, bytes }: NonNullable<OpenProbe['search']>, now: Instant): void {
    if (this.#addressOf(name) === undefined || this.#addressOf(relay) === undefined) return
    // The first answer wins.
    for (const [nonce, other] of this.#open) if (other.name === name) this.#open.delete(nonce)
    let detour = this.#detours.get(name)
    if (detour === undefined) {
      detour = { name, relay, bytes, checks: 0 }
      this.#detours.set(name, detour)
      this.#checks.set(detour, later(now, QUICK_CHECK_MS))
    }
    detour.relay = relay
    this.#context.bridges.onRelayed(name, relay, now)
    this.#context.onActivity?.({ type: 'route', peer: name, relay })
    this.#onChange(name, now)
  }

  #endDetour(name: string, now: Instant): void {
    const detour = this.#detours.get(name)
    if (detour === undefined) return
    this.#detours.delete(name)
    this.#checks.delete(detour)
    this.#context.onActivity?.({ type: 'route', peer: name, relay: undefined })
    this.#onChange(name, now)
  }

  /** Behind NAT, or from a connected socket, a sender's address differs too, but it is no other member's. */
  #relayBehind({ from, home, sender }: Origin): string | undefined {
    if (home === undefined || sameAddress(from, home)) return undefined
    this.#byAddress ??= new Map(
      this.#context.members.peers
        .filter(({ claim }) => saysLiving(claim))
        .map(({ claim }) => [addressText(claim.address), claim.name]),
    )
    const relay = this.#byAddress.get(addressText(from))
    return relay === sender.name ? undefined : relay
  }

  /** Undefined unless a listed peer has that name. */
  #addressOf(name: string | undefined): Address | undefined {
    const entry = name === undefined ? undefined : this.#context.members.get(name)
    return entry?.isListed ? entry.shown?.address : undefined
  }
}

/** If the first wide search fails, few relays work. The rest are then tried once at the full rate, before topics give up. */
function searchWidth(searches: number, candidates: number): number {
  if (searches < NARROW_SEARCHES) return 1
  const fullSearches = searches - NARROW_SEARCHES - 1
  return fullSearches >= 0 && fullSearches * PROBE_BURST < candidates ? PROBE_BURST : WIDE_SEARCH_RELAYS
}
