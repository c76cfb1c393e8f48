/**
 * Chooses the peers to which a newcomer introduces itself: those on its first list, and those that join at the same time.
 * It learns of the latter in two ways, so that it does not depend on one seed (G10).
 *
 * | Way       | From                                            | When                                      |
 * |-----------|-------------------------------------------------|-------------------------------------------|
 * | referral  | a few peers, which name the latest arrivals     | the newcomer's digest differs from theirs |
 * | discovery | a repair with the source of the newcomer's list | acks to its introductions have stopped    |
 */
import type { ProofOfLife } from '../detection/proof-of-life.ts'
import type { Gossip } from '../gossip/gossip.ts'
import { type Outcome, type Peer, peerOf } from '../gossip/introduction-run.ts'
import type { Introductions } from '../gossip/introductions.ts'
import type { GossipQueue } from '../gossip/queue.ts'
import type { Greetings } from '../lists/greetings.ts'
import type { Source } from '../lists/session.ts'
import type { MemberRules } from '../members/rules.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import { isAmongFew, type Random } from '../tools/random.ts'
import { type Address, type Claim, type Digest, type Instant, sameAddress, type Update } from '../types.ts'

/** About so many members tell a newcomer of those that have joined just before it. */
const REFERRERS = 5

/** Each names at most so many. A larger difference is cheaper to repair by anti-entropy. */
export const MOST_REFERRALS = 16

export interface NewcomersParts {
  readonly members: MemberTable
  readonly memberRules: Pick<MemberRules, 'isMember'>
  readonly proofs: Pick<ProofOfLife, 'isIntroduced' | 'markSilent'>
  readonly greetings: Pick<Greetings, 'check' | 'repairs'>
  readonly gossip: Pick<Gossip, 'push'>
  readonly introductions: Introductions
  readonly queue: GossipQueue
  readonly random: Random
}

/** A list that a newcomer has downloaded, or what a repair has added to it. */
export interface NewList {
  readonly source: Source
  /** The members on it that are not in the member table. */
  readonly unvalidated: readonly Update[]
  /** What it pays for (V3), in bytes. */
  readonly credit: number
}

export class Newcomers {
  readonly #parts: NewcomersParts
  /** Of its list. Undefined before the join, and once a referred or discovered member has stayed silent. */
  #source: Source | undefined
  #isComparisonDue = false

  constructor(parts: NewcomersParts) {
    this.#parts = parts
  }

  /** Whether this member introduces itself to those that it is referred to, rather than only validating them. */
  takesReferrals(now: Instant): boolean {
    const { memberRules, greetings } = this.#parts
    return this.#source !== undefined && memberRules.isMember && greetings.repairs.isNewcomer(now)
  }

  /** The same for a repair. Any other peer than the source may bring another group, which must be gossiped. */
  takesDiscoveriesFrom(address: Address, now: Instant): boolean {
    return this.#source !== undefined && sameAddress(address, this.#source.address) && this.takesReferrals(now)
  }

  introduceToList(list: NewList, now: Instant): void {
    this.#source = list.source
    this.#introduce(this.#parts.members.peers.map(peerOf), list, now)
  }

  onDiscovered(list: NewList, now: Instant): void {
    this.#introduce([], list, now)
  }

  onReferral(update: Update, credit: number, now: Instant): void {
    this.#parts.introductions.add(this.#unmet([update]), credit, now, this.#source?.roundTripMs)
  }

  /** The other end of a referral: `peer` has introduced itself to this member, and its ack had that digest. */
  refer(peer: Entry, digest: Digest, now: Instant): void {
    const { members, queue, gossip, random } = this.#parts
    const isReturning = peer.reachability.lostAt !== undefined
    if (isReturning || members.agrees(digest) || !isAmongFew(random, REFERRERS, members.size)) return
    const others = queue.piggyback.arriving(now).filter(({ name }) => name !== peer.name && name !== members.self)
    for (const { name } of others.slice(-MOST_REFERRALS)) gossip.push((peer.shown as Claim).address, name)
  }

  /** Once for each list that has brought new peers. */
  compareWithSource(now: Instant): void {
    if (this.#isComparisonDue && this.#source !== undefined) this.#parts.greetings.check(this.#source.address, now)
    this.#isComparisonDue = false
  }

  /** An unvalidated member that stays silent may be behind a broken link. An ordinary repair admits it all the same (R6). */
  onOutcome({ silent }: Outcome, now: Instant): void {
    const unreached = silent.filter(({ unvalidated }) => unvalidated !== undefined)
    for (const { unvalidated, attempts, firstSentAt } of unreached)
      if (attempts > 0) this.#parts.proofs.markSilent(unvalidated as Update, firstSentAt, now)
    this.#isComparisonDue ||= unreached.length > 0
    this.compareWithSource(now)
    if (unreached.length > 0) this.#source = undefined
  }

  #introduce(known: readonly Peer[], { source, unvalidated, credit }: NewList, now: Instant): void {
    const peers = [...known, ...this.#unmet(unvalidated)].map((peer) => ({
      ...peer,
      hasReplied: sameAddress(peer.claim.address, source.address),
    }))
    if (peers.length === 0) return
    this.#parts.introductions.add(peers, credit, now, source.roundTripMs)
    this.#isComparisonDue = true
  }

  /** Those with which no introduction is under way, in either direction. */
  #unmet(updates: readonly Update[]): readonly Peer[] {
    const { proofs, introductions } = this.#parts
    return updates
      .filter(({ claim }) => !proofs.isIntroduced(claim) && introductions.recipient(claim) === undefined)
      .map((update) => ({ claim: update.claim, unvalidated: update }))
  }
}
