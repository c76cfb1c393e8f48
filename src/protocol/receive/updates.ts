/** Admits the updates that a packet carries. Each is dropped, applied to the member table, or held until its subject acks (V1). */
import { areCopies, claimOfCopy } from '../copies.ts'
import { type Allowance, allowanceOf } from '../detection/proof-of-life.ts'
import { isWitness } from '../detection/targets.ts'
import type { Heal } from '../lifecycle/heal.ts'
import type { Newcomers } from '../lifecycle/newcomers.ts'
import type { Admission } from '../members/admission.ts'
import { saysLiving } from '../members/precedence.ts'
import { type Forwarding, isRoutine, lacksOnlyAnswer, type Reception } from '../members/rules.ts'
import type { Entry, StateWatch } from '../members/table.ts'
import type { Settings } from '../settings/settings.ts'
import { isAmongFew, type Random } from '../tools/random.ts'
import { type Address, type Claim, type Instant, type Packet, sameAddress, type Update } from '../types.ts'
import { isRemovalOf, type Received } from './classify.ts'
import type { Responder, ResponderParts } from './responder.ts'

export interface UpdateIntakeParts extends ResponderParts {
  readonly settings: Settings
  readonly admission: Admission
  readonly responder: Responder
  readonly heal: Heal
  readonly newcomers: Newcomers
  readonly random: Random
  readonly watch?: StateWatch | undefined
}

export class UpdateIntake {
  readonly #parts: UpdateIntakeParts

  constructor(parts: UpdateIntakeParts) {
    this.#parts = parts
  }

  /** Returns the *rumours*: what an unverified sender reports about other new instances. See {@link validateRumours}. */
  admit(received: Received, now: Instant): readonly Update[] {
    const rumours: Update[] = []
    if (received.entry?.verdict === 'gone') this.#onRemovedName(received.entry, received, now)
    if (this.#ignoresUpdates(received)) return rumours
    for (const update of received.packet.updates)
      if (this.#admit(update, received, now) === 'rumour') rumours.push(update)
    return rumours
  }

  /** If the sender itself is being validated, its rumours wait for that (V2), and the rest of its packet pays for retries. */
  validateRumours(rumours: readonly Update[], { packet, standing, allowance }: Received, now: Instant): void {
    const { proofs } = this.#parts
    if (standing === 'verified' || proofs.heardFrom(packet.sender, rumours, allowance, now)) return
    for (const update of rumours) proofs.ask(update, allowance, now)
  }

  /** A packet with this member's own instance ID is its own hello, or comes from a clone. That causes a new ID (N6). */
  onOwnInstance(packet: Packet, from: Address, now: Instant): void {
    const { memberRules, counters, greetings } = this.#parts
    counters.ignored.self++
    const claim = memberRules.observes ? undefined : claimOfCopy(packet, from, memberRules.self)
    if (claim !== undefined)
      this.apply(
        { claim, accuser: undefined, refused: false },
        { from, allowance: { bytes: 0, questions: 0 } },
        true,
        now,
      )
    else if (packet.message.kind === 'hello') greetings.metSelf(packet.message.nonce)
  }

  /** Hands an admitted update to the member table, and corrects its sender if that is behind (C3, C4). */
  apply(
    update: Update,
    { from, allowance }: Pick<Received, 'from' | 'allowance'>,
    forwarding: Forwarding,
    now: Instant,
  ): void {
    const { members, memberRules, greetings, gossip, responder, detector, watch } = this.#parts
    const { claim } = update
    watch?.heard(claim, allowance.bytes === Infinity)
    // What waited in the socket's buffer during an absence is not gossiped.
    const reception = memberRules.take(update, now, !greetings.isBack(now) && forwarding)
    const held = members.get(claim.name)
    if (reception === 'stale') {
      if (held !== undefined && isWorthCorrecting(claim, held.claim)) responder.correct(held, from, allowance, now)
    } else if (reception === 'refuted') {
      gossip.onRefuted()
      if (held !== undefined) responder.correct(held, from, allowance, now)
    } else if (reception === 'moved') this.#echo(claim, held?.wasAt, now)
    else this.verify(reception, claim, now)
    if (update.refused && claim.state === 'suspect') detector.results.onReportedRefusal(claim.name, now)
  }

  /** Contacts the subject of a claim that the table has just taken, if the claim gives reason to. */
  verify(reception: Reception, claim: Claim, now: Instant): void {
    const { members, memberRules, detector, settings } = this.#parts
    const entry = members.get(claim.name)
    if (reception === 'ask') detector.doubt(claim.name)
    else if (reception === 'namesake') detector.conflict.onClaim(claim, now)
    else if (reception === 'ended') this.#echo(claim, entry?.shown?.address, now)
    else if (reception === 'unanswered' && entry !== undefined) {
      // After a partition there may be too many to probe at once. Then the claim is believed, and the roster paces the probes.
      if (!detector.probeAsWitness(entry, now)) memberRules.answered(entry, now)
    } else if (reception === 'suspicion' && entry !== undefined) {
      detector.search.onSuspicion(now)
      if (!memberRules.observes && isWitness(members, claim, settings.rules.witnesses))
        detector.probeAsWitness(entry, now)
    }
  }

  #admit(update: Update, received: Received, now: Instant): 'rumour' | undefined {
    const { memberRules, admission, responder } = this.#parts
    const { packet, standing, member, from, allowance } = received
    const { claim } = update
    // A clone of a listed member renews its instance ID once it sees the listed claim (N6).
    if (standing !== 'verified' && member !== undefined && areCopies(claim, member.claim))
      responder.correct(member, from, allowance, now)
    if (memberRules.isRepeated(update)) return undefined
    const isAboutSender = claim.name === packet.sender.name
    // These two kinds must count, or members that have removed each other would never refute.
    if (standing === 'departed' && !isAboutSender && claim.name !== memberRules.self.name) return undefined
    const decision = admission.decide(claim, standing === 'verified' ? member : undefined, now)
    if (decision === 'reject' || this.#offerToHeal(update, received, now)) return undefined
    const isAhead = decision === 'validate-ahead'
    if (decision === 'accept') this.apply(update, received, this.#forwardingOf(claim, received), now)
    else if (isAboutSender) this.#validateSender(update, isAhead, received, now)
    else if (standing === 'verified') this.#validateReported(update, isAhead, received, now)
    else if (!isAhead) return 'rumour'
    return undefined
  }

  /** Returns whether the update is this member's own removal, and `Heal` has refuted it. */
  #offerToHeal(update: Update, received: Received, now: Instant): boolean {
    const { members, memberRules, heal, responder, watch } = this.#parts
    const accuser = received.isAtHome ? received.entry : undefined
    if (accuser === undefined || !isRemovalOf(memberRules.self, update.claim) || !heal.takesRemovalFrom(accuser, now))
      return false
    watch?.heard(update.claim, received.standing === 'verified')
    if (!heal.onOwnRemoval(update, accuser, received, now))
      responder.correct(members.get(members.self) as Entry, (accuser.shown as Claim).address, received.allowance, now)
    return true
  }

  /** After an introduction, the counter-ping in the ack validates the sender, so no ping is sent here. */
  #validateSender(
    update: Update,
    isAhead: boolean,
    { from, allowance, isSelfDelivered }: Received,
    now: Instant,
  ): void {
    // This comes first, since the packet pays for only one of the two.
    this.#contactWhereSeen(update.claim, from, allowance, now)
    const isPingedOtherwise = isSelfDelivered && sameAddress(update.claim.address, from)
    // Pings that go back to the packet's source count as replies (A1).
    if (isPingedOtherwise) allowance.questions = allowance.bytes
    this.#parts.proofs.ask(update, allowance, now, {
      isAhead,
      isItsWord: true,
      isIntroduced: isSelfDelivered,
      isPingedOtherwise,
    })
  }

  /** A member reports a new instance. Gossip without a target is a reply, which a newcomer takes as a referral (G10). */
  #validateReported(update: Update, isAhead: boolean, { packet: { message } }: Received, now: Instant): void {
    const { newcomers, proofs, codec } = this.#parts
    const allowance = allowanceOf(update, codec)
    const isReply = message.kind === 'gossip' && message.target === undefined
    if (isReply && !isAhead && newcomers.takesReferrals(now)) newcomers.onReferral(update, allowance.bytes, now)
    else proofs.ask(update, allowance, now, { isAhead, isPaidAlone: true })
  }

  /** A new incarnation alone is gossiped on only if it came by gossip. After a partition, every member has one (G9). */
  #forwardingOf(claim: Claim, { packet: { sender, message }, isSelfDelivered }: Received): Forwarding {
    if (isSelfDelivered && claim.name === sender.name) return 'piggyback'
    const isGossipRound = message.kind === 'gossip' && message.target !== undefined
    return isGossipRound || !isRoutine(claim, this.#parts.members.get(claim.name)) || 'piggyback'
  }

  /** A departed sender gets its tombstone, so that it can refute (C7), unless it is announcing its leave. */
  #onRemovedName(entry: Entry, { packet, standing, from, allowance, isSelfDelivered }: Received, now: Instant): void {
    const { reach, proofs, responder } = this.#parts
    const { claim } = entry
    if (claim.instance === packet.sender.instance && claim.state !== 'left') reach.heardFailedPeer(now)
    if (standing !== 'departed' || this.#areBothLeaving(claim)) return
    if (lacksOnlyAnswer(entry)) {
      // It has nothing to refute. But if its ping gets through, one to it may too.
      if (packet.message.kind === 'ping')
        proofs.ask({ claim, accuser: undefined, refused: false }, allowance, now, { isItsWord: true })
    } else if (!isSelfDelivered || packet.updates[0]?.claim.state !== 'left')
      responder.correct(entry, from, allowance, now)
  }

  /**
   * Those of a page wait until the list is whole. An unverified sender's packet for an earlier occupant of this address is
   * ignored, since that may have belonged to another cluster (N9).
   */
  #ignoresUpdates({ packet: { message }, standing }: Received): boolean {
    if (message.kind === 'page' || message.kind === 'compared') return true
    if (standing === 'verified') return false
    // A ping-req does not name the helper, but a member of the same cluster knows its target.
    if (message.kind === 'ping-req') return this.#parts.members.get(message.target) === undefined
    const target = message.kind === 'ping' || message.kind === 'gossip' ? message.target : undefined
    return target !== undefined && target !== this.#parts.memberRules.self.name
  }

  /**
   * Two lone members may learn of each other through a load balancer, while each advertises an address that the other cannot
   * reach. Without this handshake, neither could tell the other where it sees it (V4).
   */
  #contactWhereSeen(claim: Claim, from: Address, allowance: Allowance, now: Instant): void {
    const { members, memberRules, proofs, greetings } = this.#parts
    if (
      !memberRules.announced ||
      members.peers.length > 0 ||
      from.host === claim.address.host ||
      !proofs.isSilent(claim, now)
    )
      return
    allowance.bytes -= greetings.greetOnce({ host: from.host, port: claim.address.port }, allowance.bytes, now)
  }

  /**
   * A few members echo a leave or a move to its subject's old address, so that a forged one is refuted (D5). They are drawn
   * at random, since a forger could choose the witnesses. An observer always echoes, as it may be the only recipient.
   */
  #echo(claim: Claim, address: Address | undefined, now: Instant): void {
    const { members, settings, gossip, memberRules, random } = this.#parts
    const isChosen = isAmongFew(random, settings.rules.witnesses, members.size)
    if (address === undefined || this.#areBothLeaving(claim)) return
    if (memberRules.observes || isChosen) gossip.tellItself(claim.name, address, now)
  }

  /** In a mass leave, the members that stay are enough to expose a forged claim (D3). */
  #areBothLeaving({ state }: Claim): boolean {
    return state === 'left' && this.#parts.memberRules.self.state === 'left'
  }
}

/** Within one incarnation, `suspect` overtakes `alive` all the time. A sender that lacks only that catches up by itself. */
function isWorthCorrecting(received: Claim, held: Claim): boolean {
  if (received.incarnation !== held.incarnation || received.instance !== held.instance) return true
  return saysLiving(received) && !saysLiving(held)
}
