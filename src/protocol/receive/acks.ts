/**
 * Hands an ack to the part that sent its ping. They are tried in this order:
 *
 * | The ping was                      | Sent by       | The ack                                        |
 * |-----------------------------------|---------------|------------------------------------------------|
 * | part of a link check (P11)        | BrokenLinks   | ends or advances it, as other direct acks may  |
 * | an introduction (G7)              | Introductions | validates the peer, and carries a counter-ping |
 * | on behalf of another member (P6)  | Relays        | is passed on                                   |
 * | this member's leave (D1)          | Departure     | is counted                                     |
 * | to a withheld peer (V7)           | Roster        | lists it                                       |
 * | a validation or counter-ping (V1) | ProofOfLife   | admits its claim, which causes the `join`      |
 * | a probe                           | Detector      | ends it                                        |
 */
import { promptMs, type Proof } from '../detection/proof-of-life.ts'
import type { Relays } from '../detection/relays.ts'
import { withSample } from '../detection/round-trip.ts'
import type { Recipient } from '../gossip/introduction-run.ts'
import type { Departure } from '../lifecycle/departure.ts'
import type { Join } from '../lifecycle/join.ts'
import { type Ack, isCutOff, onDirectAck } from '../members/reachability.ts'
import type { Roster } from '../members/roster.ts'
import type { Entry } from '../members/table.ts'
import type { Instant, Life } from '../types.ts'
import type { AddressReports } from './address-reports.ts'
import type { Received } from './classify.ts'
import type { AckMessage } from './responder.ts'
import type { UpdateIntake, UpdateIntakeParts } from './updates.ts'

export interface AckRouterParts extends UpdateIntakeParts {
  readonly intake: UpdateIntake
  readonly addressReports: AddressReports
  readonly roster: Roster
  readonly relays: Relays
  readonly join: Join
}

export class AckRouter {
  /** Defined once this member is leaving. */
  departure: Departure | undefined
  readonly #parts: AckRouterParts

  constructor(parts: AckRouterParts) {
    this.#parts = parts
  }

  route(ack: AckMessage, received: Received, now: Instant): void {
    const { relays, roster, responder, proofs, detector, counters } = this.#parts
    const { packet, from, standing, recipient } = received
    const { sequence } = ack
    const isDirect = ack.relayed === undefined
    const target = ack.relayed ?? packet.sender
    const helper = isDirect ? undefined : packet.sender.name
    detector.loss.onReply(sequence, packet.sender.name, now)
    if (detector.links.nextAt !== Infinity && detector.links.onAck(sequence, target, helper, now)) return
    if (recipient !== undefined) return this.#onIntroductionAck(recipient, ack, received, now)
    if (relays.onAck(sequence, target, now)) return
    if (this.departure?.answered(sequence, target, now)) return this.departure.duties(now)
    if (isDirect && roster.answered(sequence, target, now)) return responder.ackCounterPing(ack, from, now)
    // A distant or busy member acks an introduction after its run has ended.
    if (standing === 'verified') responder.ackCounterPing(ack, from, now)
    const proof = isDirect ? proofs.answered(sequence, target, now) : undefined
    if (proof !== undefined) this.#onValidated(proof, received, now)
    if (proof?.knowsOfLeave) {
      this.departure?.onAcknowledged(target, now)
      return this.departure?.duties(now)
    }
    if (proof !== undefined || detector.results.onAck(sequence, target, helper, now))
      this.#readReports(ack, proof, received, now)
    else counters.ignored.unexpected++
  }

  /** An expected ack also says how its sender sees this member and the list. An unexpected one could be forged. */
  #readReports(ack: AckMessage, proof: Proof | undefined, { packet, from, standing }: Received, now: Instant): void {
    const { members, memberRules, addressReports, newcomers, greetings } = this.#parts
    if (!memberRules.announced || this.departure !== undefined) return
    if (ack.relayed === undefined) addressReports.onAck(ack, packet.sender, from, now)
    // Behind NAT, or with several addresses, a member sends from another than its own. A direct ack proves who it is.
    const member = ack.relayed === undefined ? members.member(packet.sender) : undefined
    if (proof?.isIntroduced) {
      // All members validate a newcomer, and must not all repair with it.
      if (member !== undefined) newcomers.refer(member, ack.digest, now)
    } else if (standing === 'verified' || member !== undefined)
      greetings.compare(ack.digest, member?.shown?.address ?? from, now)
  }

  #onIntroductionAck(recipient: Recipient, ack: AckMessage, received: Received, now: Instant): void {
    const { introductions, join, detector, responder, reach, addressReports, members } = this.#parts
    const {
      packet: { sender },
      from,
      size,
    } = received
    const isDirect = ack.relayed === undefined
    if (isDirect) {
      this.#validateRecipient(recipient, ack, received, now)
      detector.onIntroductionAck(recipient, now)
      responder.ackCounterPing(ack, from, now)
      // A counter-ping shows that the peer reaches this member's address, as a ping would (V5).
      if (ack.counterPing !== undefined) reach.asked(now)
      if (this.departure === undefined) addressReports.onAck(ack, sender, from, now)
    } else {
      // As after a probe that only a helper has answered (P11).
      const peer = members.member(recipient.claim)
      if (peer !== undefined && !isCutOff(peer)) detector.links.checks.check(peer, now)
    }
    join.onAck(now)
    introductions.onAck(recipient, ack.sequence, isDirect ? size : undefined, now)
  }

  /** A claim waits for this ack if the peer is returning, or was referred or discovered. Others are in the table already. */
  #validateRecipient(recipient: Recipient, { sequence }: AckMessage, received: Received, now: Instant): void {
    const { proofs, members, settings } = this.#parts
    const { sender } = received.packet
    const { address } = recipient.claim
    const askedAt = recipient.firstSentAt
    const proof = proofs.confirm(sender, address, askedAt) ?? proofOf(recipient)
    if (proof !== undefined) this.#onValidated(proof, received, now)
    const entry = proof === undefined ? this.#confirmRunning(sender, { address, askedAt }, now) : members.member(sender)
    // A late ack shows a busy peer or socket rather than the path.
    const isPrompt = sequence === recipient.sequence && now - askedAt <= promptMs(settings)
    if (entry !== undefined && isPrompt) entry.roundTrip ??= withSample(undefined, now - askedAt)
  }

  /** The sender has acked at its claimed address. Its claim enters the table, and the roster emits `join`. */
  #onValidated(proof: Proof, received: Received, now: Instant): void {
    const { members, roster, intake, heal } = this.#parts
    const { sender } = received.packet
    const [own, ...rumours] = proof.updates
    const known = members.get(sender.name)
    if (known !== undefined) onDirectAck(known)
    const ack: Ack = { address: own.claim.address, askedAt: proof.askedAt }
    roster.makeRoom(sender, ack, now)
    intake.apply(own, received, proof.isIntroduced ? 'piggyback' : !proof.isKnownToOthers, now)
    const entry = this.#confirmRunning(sender, ack, now)
    if (entry !== undefined && proof.tookMs !== undefined) entry.roundTrip ??= withSample(undefined, proof.tookMs)
    if (entry !== undefined && proof.isOwedClaim) heal.onClaimOwed(entry, now)
    for (const update of rumours) intake.apply(update, received, !proof.isKnownToOthers, now)
  }

  /** Lists that instance if it is withheld (V7). Returns its entry, unless the table shows another instance. */
  #confirmRunning(life: Life, ack: Ack, now: Instant): Entry | undefined {
    const { members, memberRules, roster } = this.#parts
    const entry = members.get(life.name)
    if (entry?.shown?.instance !== life.instance) return undefined
    onDirectAck(entry)
    memberRules.answered(entry, now)
    roster.onAck(entry, ack, now)
    return entry
  }
}

function proofOf({ unvalidated, firstSentAt: askedAt }: Recipient): Proof | undefined {
  return (
    unvalidated && { updates: [unvalidated], askedAt, isKnownToOthers: true, isIntroduced: false, tookMs: undefined }
  )
}
