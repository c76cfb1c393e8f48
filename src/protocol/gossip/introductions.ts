/**
 * A member that joins or returns tells each peer so itself (G7), since the two must exchange a ping anyway (V1).
 *
 * ```
 *   A ── ping, A is alive ────────► B    after a partition also: B has failed
 *   A ◄── ack, counter-ping ─────── B    after a partition also: B is alive, and A lists B
 *   A ── ack ─────────────────────► B    B lists A
 * ```
 *
 * This file decides whom to tell, and when. introduction-run.ts sends the pings, and ../responder.ts the acks.
 */
import type { Allowance } from '../detection/proof-of-life.ts'
import type { Reach } from '../detection/reach.ts'
import type { Greetings } from '../lists/greetings.ts'
import { areLostTogether } from '../members/reachability.ts'
import type { MemberRules } from '../members/rules.ts'
import type { Entry } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import type { Task } from '../schedule.ts'
import { updateSends } from '../settings/formulas.ts'
import { fraction, type Random } from '../tools/random.ts'
import {
  type Address,
  AMPLIFICATION,
  type Claim,
  type Instant,
  later,
  type Life,
  sameAddress,
  type Sequence,
  type Update,
} from '../types.ts'
import type { Gossip } from './gossip.ts'
import {
  FEW_BROKEN_LINKS,
  IntroductionRun,
  type IntroductionRunParts,
  type Peer,
  type Recipient,
} from './introduction-run.ts'
import { plainPing } from './introduction.ts'
import type { GossipQueue } from './queue.ts'

/** A longer claim is gossiped, since this member's uplink would have to carry it once for each peer. */
export const LONGEST_CLAIM = 128

/** After the first ack, `start()` waits so long for the others. A job that ends at once is then listed by its peers. */
const START_WAIT_MS = 10

/** Members start together if more than this share of them is arriving. A lower share would include staggered starts. */
const STARTING_TOGETHER = 0.25

export interface IntroductionsParts extends IntroductionRunParts {
  readonly memberRules: Pick<MemberRules, 'self' | 'announced' | 'observes' | 'raise'>
  readonly gossip: Pick<Gossip, 'answer'>
  readonly random: Random
  readonly reach: Pick<Reach, 'silentMs'>
  readonly queue: GossipQueue
  readonly proofs: { isIntroduced(life: Life): boolean }
  readonly greetings: Pick<Greetings, 'check' | 'repairs'>
  readonly outbox: Outbox
}

/** A list that a newcomer has downloaded, or what a repair has added to it. */
export interface NewList {
  readonly source: Address
  readonly roundTripMs: number
  /** The members on it that are not in the member table. */
  readonly unvalidated: readonly Update[]
  /** What it pays for (V3), in bytes. */
  readonly credit: number
}

export class Introductions implements Task {
  readonly #parts: IntroductionsParts
  #run: IntroductionRun | undefined
  /** Whose list is compared once all have been pinged: the source of a newcomer's list, or a peer that is back. */
  #source: Address | undefined
  /** When the peers of this run were removed, if a partition is healing. */
  #lostAt: Instant | undefined
  #nextToAllAt = -Infinity
  /** It stays set, since gossiping the arrivals removes the evidence. */
  #startsTogether = false
  /** A heal has just met mostly dead peers, and pinging them again would only delay the gossip. */
  #gossipsReturnsUntil = -Infinity
  #startWaitsUntil: Instant | undefined
  /** Until a peer from its lists stays silent. */
  #firstSource: Address | undefined

  constructor(parts: IntroductionsParts) {
    this.#parts = parts
  }

  get isActive(): boolean {
    return this.#run !== undefined
  }

  /** Whether this member's claim is fit for introductions. If not, it is gossiped. */
  get isPossible(): boolean {
    const { members, codec } = this.#parts
    const self = members.get(members.self)
    return self !== undefined && self.claim.state !== 'left' && codec.encodeUpdate(self).length <= LONGEST_CLAIM
  }

  /**
   * Whether a newcomer introduces itself to the members that a repair with that peer brings. Those of its first source have
   * joined at the same time. Others may be another group, which must be gossiped, or unreachable, which takes validation (R6).
   */
  takesDiscoveriesFrom(source: Address): boolean {
    return this.#firstSource !== undefined && sameAddress(source, this.#firstSource) && this.isPossible
  }

  /** Whether a ping to that instance waits for its ack. */
  awaits(life: Life): boolean {
    return (this.#run?.recipient(life)?.attempts ?? 0) > 0
  }

  /** The recipient of the ping that this ack is for. */
  find(sequence: Sequence, sender: Life): Recipient | undefined {
    return this.#run?.find(sequence, sender)
  }

  delaysStart(now: Instant): boolean {
    return this.isActive && now < (this.#startWaitsUntil ?? now)
  }

  /** This member has announced itself. */
  onJoin(list: NewList, now: Instant): void {
    this.#firstSource = list.source
    this.#onList(this.#parts.members.peers.map(peerOf), list, now)
    if (!this.isActive) this.#parts.queue.gossipAll(now)
  }

  /** A newcomer has learnt of members that joined at the same time, and so may not know of it. */
  onDiscovered(list: NewList, now: Instant): void {
    this.#onList([], list, now)
  }

  /** Whether this member refutes by introductions if that peer reports its removal. Forged reports must not cause a flood. */
  mayRefuteTo(peer: Entry, now: Instant): boolean {
    // After a partition all members send as much, so a long claim burdens no single uplink.
    const isFit = peer.verdict === 'gone' || (now >= this.#nextToAllAt && this.isPossible && this.#lostAt === undefined)
    return isFit && this.#isMember && peer.claim.state !== 'left'
  }

  /** A failed peer holds this member as failed too. Returns false if its packet does not pay for the introduction. */
  onMutualRemoval(peer: Entry, allowance: Allowance, now: Instant): boolean {
    const bytes = IntroductionRun.pingBytes(this.#parts, peer.shown as Claim)
    if (bytes > allowance.bytes) return false
    allowance.bytes -= bytes
    this.#add([peerOf(peer)], bytes, now)
    return true
  }

  /** This member has refuted a removal by the peers that it lists. The first pings take the place of its gossip. */
  onRefutedRemoval(accuser: Entry, now: Instant): void {
    const { members, settings } = this.#parts
    this.#nextToAllAt = now + settings.probeIntervalMs
    const credit = updateSends(members.size) * IntroductionRun.pingBytes(this.#parts, accuser.shown as Claim)
    this.#add(members.peers.map(peerOf), credit, now)
  }

  /** A failed peer is back, so those that were removed at about the same time may be too. */
  onReturn(peer: Entry, now: Instant): void {
    const { settings, writer, codec, queue } = this.#parts
    const { lostAt } = peer.reachability
    if (lostAt === undefined || !this.#isMember) return
    if (this.#isChosen())
      for (const newcomer of this.#joinedSince(lostAt)) this.#acquaint(peer.shown as Claim, newcomer)
    if (now < this.#gossipsReturnsUntil) return queue.gossipAll(now)
    const isHealing = this.#lostAt !== undefined && areLostTogether(this.#lostAt, lostAt, settings)
    const others = isHealing ? [] : this.#lostWith(lostAt, now)
    if (!isHealing && others.length === 0) return
    this.#lostAt = lostAt
    // At least a ping or an ack, and its claim, have arrived.
    const bytes = writer.weigh(plainPing(peer.claim, 0 as Sequence)) + codec.encodeUpdate(peer).length
    // If it was validated on another member's word, it has not heard from this one.
    const isUntold = !isHealing && !queue.piggyback.has(peer.name)
    this.#add([...(isUntold ? [peer] : []), ...others].map(peerOf), AMPLIFICATION * bytes, now)
  }

  /**
   * A leaver does not know of so many peers. If they can be those that are still introducing themselves, a few members
   * tell them. Returns false otherwise, and the leave must be gossiped.
   */
  passLeaveOn(leaver: Life, missed: number, now: Instant): boolean {
    const { queue, gossip } = this.#parts
    const newcomers = queue.piggyback.arriving(now)
    if (newcomers.length < missed) return false
    if (this.#isChosen()) for (const { name, address } of newcomers) gossip.answer(address, leaver.name, name)
    return true
  }

  /** A packet of a failed peer has arrived, so it is worth all retries. */
  onFailedPeerPacket(sender: Life): void {
    const recipient = this.#run?.recipient(sender)
    if (recipient !== undefined) recipient.isRunning = true
  }

  /** That peer has introduced itself first. It knows of this member, or learns from the ack that it is back. */
  onIntroduction(sender: Life, now: Instant): void {
    const recipient = this.#run?.recipient(sender)
    if (recipient?.attempts === 0) this.#run?.settle(recipient)
    this.duties(now)
  }

  /** `bytes` is the size of the ack, or undefined if a helper has relayed it. */
  onAck(recipient: Recipient, sequence: Sequence, bytes: number | undefined, now: Instant): void {
    this.#startWaitsUntil ??= later(now, START_WAIT_MS)
    if (bytes === undefined) this.#run?.abandon(recipient)
    else this.#run?.onAck(recipient, sequence, bytes, now)
    if (bytes !== undefined && sequence !== recipient.sequence) this.onLoss(now)
    this.duties(now)
  }

  /**
   * An introduction or a counter-ping has needed a retry. Members that start together find each other on their source's
   * list, which loss leaves incomplete, so they fall back on gossip.
   */
  onLoss(now: Instant): void {
    const { queue, members, budget, greetings } = this.#parts
    if (budget.graceMs > 0 || !greetings.repairs.isNewcomer(now)) return
    this.#startsTogether ||= queue.piggyback.arriving(now).length > STARTING_TOGETHER * members.size
    if (this.#startsTogether) queue.gossipAll(now)
  }

  duties(now: Instant): void {
    if (this.#run === undefined || this.#parts.memberRules.self.state === 'left') return
    this.#run.send(now)
    if (this.#run.isOver) this.#end(this.#run, now)
  }

  earliest(now: Instant): Instant | undefined {
    const nextAt = this.#run?.earliest(now)
    return this.delaysStart(now) ? (Math.min(nextAt as Instant, this.#startWaitsUntil as Instant) as Instant) : nextAt
  }

  hasVerdictsDue(now: Instant): boolean {
    return this.#run?.isQuiet(now) === true
  }

  /** Retries the peers that were silent at `due`, or gives up. The socket must have been drained since then (W1). */
  judge(due: Instant, now: Instant): void {
    if (this.#run?.isQuiet(due) !== true) return
    this.#run.onQuiet(now)
    this.#checkList(now)
    this.duties(now)
  }

  /** False before the join, after a leave, and for an observer, which has no claim to deliver. */
  get #isMember(): boolean {
    const { announced, observes, self } = this.#parts.memberRules
    return announced && !observes && self.state !== 'left'
  }

  #onList(peers: readonly Peer[], { source, roundTripMs, unvalidated, credit }: NewList, now: Instant): void {
    const unknown = unvalidated.filter(({ claim }) => !this.#parts.proofs.isIntroduced(claim))
    this.#add([...peers, ...unknown.map((update) => ({ claim: update.claim, unvalidated: update }))], credit, now)
    if (this.#run === undefined) return
    this.#source = source
    this.#run.onHandshake(source, roundTripMs)
  }

  /** Whether this member is among the few that pass an introduction on to those whom its sender does not know. */
  #isChosen(): boolean {
    const { members, random } = this.#parts
    return fraction(random) * members.size < updateSends(members.size)
  }

  #acquaint(one: Claim, other: Claim): void {
    this.#parts.gossip.answer(one.address, other.name, one.name)
    this.#parts.gossip.answer(other.address, one.name, other.name)
  }

  #joinedSince(instant: Instant): readonly Claim[] {
    return this.#parts.members.peers
      .filter(({ reachability, listingChangedAt }) => reachability.lostAt === undefined && listingChangedAt > instant)
      .map(({ shown }) => shown as Claim)
  }

  /** If nobody has answered this member for a while, the peers that it still lists may have removed it too. */
  #lostWith(lostAt: Instant, now: Instant): readonly Entry[] {
    const { members, settings, proofs, reach } = this.#parts
    const failed = [...members.failed.values()].filter(({ reachability, shown }) => {
      const isTogether = reachability.lostAt !== undefined && areLostTogether(lostAt, reachability.lostAt, settings)
      return isTogether && !proofs.isIntroduced(shown as Claim)
    })
    return [...failed, ...(reach.silentMs(now) > 0 ? members.peers : [])]
  }

  #add(peers: readonly Peer[], credit: number, now: Instant): void {
    if (peers.length > 0) this.#run ??= new IntroductionRun(this.#parts, now)
    this.#run?.add(peers, credit, now)
  }

  #end(run: IntroductionRun, now: Instant): void {
    const { queue, members, memberRules, outbox } = this.#parts
    if (this.#lostAt === undefined || run.helper === undefined) this.#leaveRestToGossip(run, now)
    else this.#completeHeal(run, now)
    this.#run = this.#lostAt = undefined
    if (run.silent.some(({ unvalidated }) => unvalidated !== undefined)) this.#firstSource = undefined
    if (!queue.has(members.self)) outbox.tell({ type: 'told', incarnation: memberRules.self.incarnation })
    this.#checkList(now)
  }

  #completeHeal({ missed, isUndelivered, helper }: IntroductionRun, now: Instant): void {
    const { queue, memberRules, budget, settings } = this.#parts
    if (missed.length > FEW_BROKEN_LINKS || isUndelivered) this.#source ??= helper
    // Peers on this side of the partition pass it on, and so vouch for this member to those that it cannot reach (V6).
    else if (missed.length > 0) queue.add({ claim: memberRules.self, accuser: undefined, refused: false }, now)
    // Most peers are dead, unless their acks are only late. Then the introductions of the others stop short too.
    if (!isUndelivered || budget.graceMs > 0) return
    this.#gossipsReturnsUntil = now + settings.requestTimeoutMs
    queue.gossipAll(now)
  }

  #leaveRestToGossip({ isUnhelped, isUndelivered }: IntroductionRun, now: Instant): void {
    const { queue, memberRules } = this.#parts
    // Those that have acked hold this incarnation already, and would not gossip it.
    if (isUnhelped && this.#lostAt === undefined) memberRules.raise({}, memberRules.self.incarnation, now)
    if (isUndelivered) queue.gossipAll(now)
  }

  /** Others may have joined at the same time. */
  #checkList(now: Instant): void {
    if (this.#source !== undefined) this.#parts.greetings.check(this.#source, now)
    this.#source = undefined
  }
}

function peerOf({ shown }: Entry): Peer {
  return { claim: shown as Claim, unvalidated: undefined }
}
