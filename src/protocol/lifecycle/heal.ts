/**
 * Reunites members that have removed each other (H6). It begins when A's probe of a failed peer gets through (H2):
 *
 * ```
 *   A ── ping: A is alive, B has failed ──────────► B    B refutes: `onOwnRemoval`
 *   A ◄── ack ───────────────────────────────────── B    this only ends the probe
 *   A ◄── introduction: B is alive, A has failed ── B    A refutes too
 *   A ── ack: A is alive; counter-ping ───────────► B    B lists A
 *   A ◄── ack ───────────────────────────────────── B    A lists B
 * ```
 *
 * B also sends A its tombstone as gossip (C7). So if A's ping is too short to pay for B's introduction, or that is lost, A
 * introduces itself instead.
 *
 * `AckRouter.#onValidated` lists the peer, which leads to `onReturn`. Each then introduces itself to the peers that it lost
 * together with the other, and those do the same.
 *
 * | Phase   | Sends introductions to                            | Until                                         |
 * |---------|---------------------------------------------------|-----------------------------------------------|
 * | idle    | the peers that have removed this member, if any   | a peer returns, and others were lost with it  |
 * | healing | those others                                      | they have acked or are given up: `onOutcome`  |
 */
import type { Allowance, ProofOfLife } from '../detection/proof-of-life.ts'
import type { Reach } from '../detection/reach.ts'
import type { Gossip } from '../gossip/gossip.ts'
import { IntroductionRun, type IntroductionRunParts, type Outcome, peerOf } from '../gossip/introduction-run.ts'
import { plainPing } from '../gossip/introduction.ts'
import type { Introductions } from '../gossip/introductions.ts'
import type { GossipQueue } from '../gossip/queue.ts'
import type { Greetings } from '../lists/greetings.ts'
import { areLostTogether } from '../members/reachability.ts'
import type { MemberRules } from '../members/rules.ts'
import type { Entry } from '../members/table.ts'
import { updateSends } from '../settings/formulas.ts'
import { isAmongFew, type Random } from '../tools/random.ts'
import { AMPLIFICATION, type Claim, type Instant, type Sequence, type Update } from '../types.ts'

/** If a heal misses more peers than this, they are dead or still cut off, and other members miss them too. */
export const FEW_BROKEN_LINKS = 4

/** `lostAt` is when the latest peer to return was removed. */
type State = { readonly phase: 'idle' } | { readonly phase: 'healing'; readonly lostAt: Instant }

export interface HealParts extends IntroductionRunParts {
  readonly memberRules: Pick<MemberRules, 'self' | 'isMember' | 'take'>
  readonly proofs: Pick<ProofOfLife, 'isIntroduced'>
  readonly greetings: Pick<Greetings, 'check'>
  readonly gossip: Pick<Gossip, 'push'>
  readonly introductions: Introductions
  readonly queue: GossipQueue
  readonly random: Random
  readonly reach: Pick<Reach, 'silentMs'>
}

/** The packet that reports this member's removal. */
interface Report {
  readonly allowance: Allowance
  readonly isIntroduction: boolean
}

export class Heal {
  readonly #parts: HealParts
  #state: State = { phase: 'idle' }
  /** Forged reports must not cause a flood, so all peers are pinged at most once an interval. */
  #nextToAllAt = -Infinity

  constructor(parts: HealParts) {
    this.#parts = parts
  }

  get phase(): State['phase'] {
    return this.#state.phase
  }

  /** Whether a removal that this peer reports is refuted by introductions. Otherwise it is refuted by gossip (C3). */
  takesRemovalFrom(accuser: Entry, now: Instant): boolean {
    if (!this.#parts.memberRules.isMember || accuser.claim.state === 'left') return false
    return accuser.verdict === 'gone' || (this.phase === 'idle' && now >= this.#nextToAllAt)
  }

  /** Refutes this member's removal. Returns false if the caller has yet to send the accuser the refutation. */
  onOwnRemoval(removal: Update, accuser: Entry, { allowance, isIntroduction }: Report, now: Instant): boolean {
    const isRefuted = this.#parts.memberRules.take(removal, now, 'piggyback') === 'refuted'
    const isMutual = accuser.verdict === 'gone'
    if (isRefuted && !isMutual) this.#introduceToAll(accuser, now)
    // The ack to an introduction carries the refutation.
    return isIntroduction || (isMutual && this.#introduceTo(accuser, allowance, now))
  }

  /** That peer is now validated. Its introduction was too short to pay for an ack with the refutation (A1). */
  onClaimOwed(peer: Entry, now: Instant): void {
    const { memberRules, introductions } = this.#parts
    if (memberRules.isMember) introductions.add([{ ...peerOf(peer), hasReplied: true }], 0, now)
  }

  /** A failed peer is back, so those that were removed at about the same time may be too. */
  onReturn(peer: Entry, lostAt: Instant, now: Instant): void {
    const { settings, writer, codec, memberRules, introductions } = this.#parts
    if (!memberRules.isMember) return
    this.#acquaintWithNewcomers(peer.shown as Claim, lostAt)
    const isSamePartition = this.#state.phase === 'healing' && areLostTogether(this.#state.lostAt, lostAt, settings)
    const others = isSamePartition ? [] : [...this.#lostWith(lostAt), ...this.#listedAfterIsolation(now)]
    if (!isSamePartition && others.length === 0) return
    this.#state = { phase: 'healing', lostAt }
    // Each return pays for further pings (V3): at least a ping or an ack, and a claim, have arrived.
    const bytes = writer.weigh(plainPing(peer.claim, 0 as Sequence)) + codec.encodeUpdate(peer).length
    introductions.add(others.map(peerOf), AMPLIFICATION * bytes, now)
  }

  onOutcome({ missed, isUndelivered, lastToAck }: Outcome, now: Instant): void {
    const { queue, memberRules, greetings } = this.#parts
    this.#state = { phase: 'idle' }
    if (lastToAck === undefined) {
      if (isUndelivered) queue.gossipAll(now)
    } else if (missed > FEW_BROKEN_LINKS || isUndelivered) {
      greetings.check(lastToAck, now)
    } else if (missed > 0) {
      // Peers on this side pass the claim on, and so vouch for this member to those that it cannot reach (V6).
      queue.add({ claim: memberRules.self, accuser: undefined, refused: false }, now)
    }
  }

  /** False if the peer's packet does not pay for the ping. */
  #introduceTo(peer: Entry, allowance: Allowance, now: Instant): boolean {
    const bytes = IntroductionRun.pingBytes(this.#parts, peer.shown as Claim)
    if (bytes > allowance.bytes) return false
    allowance.bytes -= bytes
    this.#parts.introductions.add([peerOf(peer)], bytes, now)
    return true
  }

  /** A listed peer has removed this member, so probably all have. The first pings take the place of gossip. */
  #introduceToAll(accuser: Entry, now: Instant): void {
    const { members, settings, introductions } = this.#parts
    this.#nextToAllAt = now + settings.probeIntervalMs
    const credit = updateSends(members.size) * IntroductionRun.pingBytes(this.#parts, accuser.shown as Claim)
    introductions.add([...members.peers, ...this.#lostWith(now)].map(peerOf), credit, now)
  }

  /** A member that joined during the partition has lost nobody, so a few others tell it and the returning peer of each other. */
  #acquaintWithNewcomers(returning: Claim, lostAt: Instant): void {
    const { members, gossip, random } = this.#parts
    if (!isAmongFew(random, updateSends(members.size), members.size)) return
    for (const { name, shown, reachability, listingChangedAt } of members.peers) {
      if (reachability.lostAt !== undefined || listingChangedAt <= lostAt) continue
      gossip.push(returning.address, name, returning.name)
      gossip.push((shown as Claim).address, returning.name, name)
    }
  }

  /** If nobody has answered this member for a while, the peers that it still lists may have removed it too. */
  #listedAfterIsolation(now: Instant): readonly Entry[] {
    return this.#parts.reach.silentMs(now) > 0 ? this.#parts.members.peers : []
  }

  /** The peers that failed at about that time, without those that are introducing themselves already. */
  #lostWith(lostAt: Instant): readonly Entry[] {
    const { members, settings, proofs } = this.#parts
    return [...members.failed.values()].filter(({ reachability, shown }) => {
      const isTogether = reachability.lostAt !== undefined && areLostTogether(lostAt, reachability.lostAt, settings)
      return isTogether && !proofs.isIntroduced(shown as Claim)
    })
  }
}
