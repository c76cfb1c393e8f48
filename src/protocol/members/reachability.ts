/**
 * The reachability state machine: what this member's own probes have shown about a peer, whatever gossip claims.
 *
 * A peer starts as `REACHABLE`. The conditions below overlap: a peer that only helpers reach is silent but not missing.
 *
 * | condition | entered by      | left by                   | effect                                               |
 * |-----------|-----------------|---------------------------|------------------------------------------------------|
 * | silent    | `onNoDirectAck` | `onDirectAck`             | once removed, it is probed with backoff              |
 * | missing   | `onProbeFailed` | `onAck`, `onLivingClaim`  | after many misses only an ack ends a suspicion       |
 * | lost      | `onRemoved`     | a restart, move or leave  | a peer lost at the same time may vouch for it        |
 * | retried   | `onRetried`     | `resetBackoff`            | the next attempt to contact it waits twice as long   |
 * | doubted   | `onLinkDoubted` | `onLinkRestored`          | only an ack to a fresh port shows a working link     |
 * | indirect  | `onLinkBroken`  | `onLinkRestored`          | the user sees it; its refusals alone prove nothing   |
 * | cut off   | `onLinkBroken`  | `onMainFlowWorks`         | probes start with its helper, and it helps nobody    |
 *
 * States are immutable, so all healthy peers share one. Only this module replaces a peer's state.
 */
import type { Settings } from '../settings/settings.ts'
import { type Address, type Claim, type Instant, sameAddress, type Sequence } from '../types.ts'

export interface Reachability {
  /** The address at which it was probed and has never replied directly. */
  readonly silentAt: Address | undefined
  /** Consecutive probes without an ack, direct or indirect. */
  readonly missedProbes: number
  /** When it was last removed, unless it left. */
  readonly lostAt: Instant | undefined
  /** When it was last contacted after a removal. */
  readonly retriedAt: Instant | undefined
  /** The service has called `probe()`, and no fresh port has had an ack since. This is the number of the ping from one. */
  readonly doubt: Sequence | undefined
  /** Since when it is known that a new flow from this member does not reach it. */
  readonly indirectSince: Instant | undefined
  /** Neither does the main port's flow, which a stateful firewall may keep open. */
  readonly isCutOff: true | undefined
  /** A warning has named its broken link. */
  readonly isLinkReported: true | undefined
}

export const REACHABLE: Reachability = {
  silentAt: undefined,
  missedProbes: 0,
  lostAt: undefined,
  retriedAt: undefined,
  doubt: undefined,
  indirectSince: undefined,
  isCutOff: undefined,
  isLinkReported: undefined,
}

/** Which port a packet leaves from. A stateful firewall may pass the main port's flow, and block all new ones. */
export type Flow = 'main' | 'fresh'

/** What an ack shows. */
export interface Ack {
  /** Where the ping went. Undefined if a helper relayed the ack. */
  readonly address: Address | undefined
  /** When the first ping was sent that it may answer. */
  readonly askedAt: Instant
}

/** The part of a table entry that transitions use. */
interface Peer {
  reachability: Reachability
  readonly claim: Claim
  readonly shown: Claim | undefined
  readonly roundTrip: object | undefined
}

export function onDirectAck(peer: Peer): void {
  set(peer, 'silentAt', undefined)
  if (!isIndirect(peer)) set(peer, 'isLinkReported', undefined)
}

export function isIndirect({ reachability }: Pick<Peer, 'reachability'>): boolean {
  return reachability.indirectSince !== undefined
}

export function isCutOff({ reachability }: Pick<Peer, 'reachability'>): boolean {
  return reachability.isCutOff === true
}

export function onLinkDoubted(peer: Peer, freshPing: Sequence): void {
  set(peer, 'doubt', freshPing)
}

/** `flow` is the one whose pings were lost. */
export function onLinkBroken(peer: Peer, flow: Flow, now: Instant): void {
  set(peer, 'indirectSince', peer.reachability.indirectSince ?? now)
  if (flow === 'main') set(peer, 'isCutOff', true)
}

export function onMainFlowWorks(peer: Peer): void {
  set(peer, 'isCutOff', undefined)
}

/** The detector and the relays of messages can both find a broken link, and only the first warns. */
export function onLinkReported(peer: Peer): void {
  set(peer, 'isLinkReported', true)
}

/** It is no longer listed, or has restarted or moved. Its next link is untried, but needs no second warning. */
export function forgetLink(peer: Peer): void {
  set(peer, 'isCutOff', undefined)
  set(peer, 'indirectSince', undefined)
  set(peer, 'doubt', undefined)
}

export function onLinkRestored(peer: Peer): void {
  forgetLink(peer)
  set(peer, 'isLinkReported', undefined)
}

/** If the peer has replied at that address before, this is only packet loss. */
export function onNoDirectAck(peer: Peer, address: Address): void {
  if (peer.roundTrip === undefined) set(peer, 'silentAt', address)
}

/** Any ack, direct or through a helper. */
export function onAck(peer: Peer): void {
  set(peer, 'missedProbes', 0)
}

export function onProbeFailed(peer: Peer): void {
  set(peer, 'missedProbes', peer.reachability.missedProbes + 1)
}

/** Call before `shown` changes. `startsOver`: the peer has rejoined, moved or restarted. */
export function onLivingClaim(peer: Peer, { instance, address }: Claim, startsOver: boolean): void {
  if (startsOver) {
    set(peer, 'missedProbes', 0)
    forgetLink(peer)
  }
  // Anybody can join under the name of a failed member, and must not inherit its history.
  if (peer.shown?.instance !== instance || !sameAddress(peer.shown.address, address)) set(peer, 'lostAt', undefined)
}

export function onRemoved(peer: Peer, now: Instant): void {
  forgetLink(peer)
  set(peer, 'lostAt', peer.claim.state === 'left' ? undefined : now)
}

/** Probe intervals within which all members behind a partition are removed, from the first to the last. */
const LOST_TOGETHER_WITHIN = 30

/** Whether one partition can explain both removals. */
export function areLostTogether(oneAt: Instant, otherAt: Instant, { probeIntervalMs }: Settings): boolean {
  return Math.abs(oneAt - otherAt) <= LOST_TOGETHER_WITHIN * probeIntervalMs
}

export function onRetried(peer: Peer, now: Instant): void {
  set(peer, 'retriedAt', now)
}

export function resetBackoff(peer: Peer): void {
  set(peer, 'retriedAt', undefined)
}

function set<Key extends keyof Reachability>(peer: Peer, key: Key, value: Reachability[Key]): void {
  if (peer.reachability[key] === value) return
  const next: Reachability = { ...peer.reachability, [key]: value }
  const isHealthy =
    next.missedProbes === 0 &&
    (next.silentAt ?? next.lostAt ?? next.retriedAt ?? next.doubt ?? next.indirectSince ?? next.isLinkReported) ===
      undefined
  peer.reachability = isHealthy ? REACHABLE : next
}
