/** The replies to a packet: acks, `not-me`, and corrections of stale claims. An unverified sender gets them within A1. */
import type { Counters } from '../counters.ts'
import type { Detector } from '../detection/detector.ts'
import type { Allowance, ProofOfLife } from '../detection/proof-of-life.ts'
import type { Reach } from '../detection/reach.ts'
import type { Gossip } from '../gossip/gossip.ts'
import { asksForPlainAck } from '../gossip/introduction.ts'
import type { Introductions } from '../gossip/introductions.ts'
import type { Departure } from '../lifecycle/departure.ts'
import type { Join } from '../lifecycle/join.ts'
import type { Greetings } from '../lists/greetings.ts'
import { lacksOnlyAnswer, type MemberRules } from '../members/rules.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { PacketWriter } from '../packet-writer.ts'
import {
  type Address,
  type Codec,
  type Instance,
  type Instant,
  type Life,
  type Message,
  sameAddress,
  saysLeaving,
} from '../types.ts'
import type { Received } from './classify.ts'

type Ping = Extract<Message, { kind: 'ping' }>
export type AckMessage = Extract<Message, { kind: 'ack' }>

export interface ResponderParts {
  readonly codec: Codec
  readonly members: MemberTable
  readonly memberRules: MemberRules
  readonly detector: Detector
  readonly proofs: ProofOfLife
  readonly introductions: Introductions
  readonly reach: Reach
  readonly gossip: Gossip
  readonly writer: PacketWriter
  readonly greetings: Greetings
  readonly join: Pick<Join, 'onKnown' | 'onPing'>
  readonly counters: Counters
}

export class Responder {
  /** Defined once this member is leaving. */
  departure: Departure | undefined
  readonly #parts: ResponderParts
  #toldSuccessor: Instance | undefined

  constructor(parts: ResponderParts) {
    this.#parts = parts
  }

  onPing(ping: Ping, received: Received, now: Instant): void {
    const { sender } = received.packet
    const { members, memberRules, reach, detector, writer, join } = this.#parts
    if (ping.target !== memberRules.self.name || ping.targetInstance !== memberRules.self.instance)
      return this.#onMisdirected(ping, received, now)
    if (sender.name === memberRules.self.name && this.departure?.isOverdue) return this.#onSuccessor(ping, received)
    reach.asked(now)
    detector.onPing(sender.name, now)
    join.onKnown(sender, received.isIntroduction, now)
    const ack: AckMessage = { kind: 'ack', sequence: ping.sequence, relayed: undefined, digest: members.digest(now) }
    if (received.isIntroduction && this.#ackIntroduction(ack, received, now)) return
    // A suspect must hear of the suspicion, since its introduction does not refute it.
    const isSuspect = received.isIntroduction && members.member(sender)?.verdict === 'suspect'
    if (received.standing === 'verified' && asksForPlainAck(ping.digest) && !isSuspect)
      return writer.bare(received.from, ack)
    this.#ack(ack, received, now)
    join.onPing(received.from, now)
  }

  /** The third packet of an introduction. */
  ackCounterPing({ counterPing }: AckMessage, to: Address, now: Instant): void {
    const { writer, members } = this.#parts
    if (counterPing === undefined) return
    writer.bare(to, { kind: 'ack', sequence: counterPing, relayed: undefined, digest: members.digest(now) })
  }

  /** Replies with what is held about a name, because it is behind (C3, C4, C7). */
  correct(entry: Entry, to: Address, allowance: Allowance, now: Instant): void {
    const { memberRules, greetings, writer, codec, gossip } = this.#parts
    if (entry.name === memberRules.self.name ? !memberRules.announced : greetings.isBack(now)) return
    const bytes = allowance.bytes === Infinity ? 0 : writer.weigh({ kind: 'gossip' }) + codec.encodeUpdate(entry).length
    if (spend(allowance, bytes)) gossip.answer(to, entry.name)
  }

  #ack(ack: AckMessage, { packet: { sender }, from: to, standing, allowance }: Received, now: Instant): void {
    const { members, proofs, detector, writer, codec } = this.#parts
    const held = members.member(sender)
    // If its port refuses datagrams, the ack may be all that reaches a suspect (S4).
    const accused = held?.verdict === 'suspect' && held.claim.state === 'suspect' ? held : undefined
    const isSilent = proofs.isSilent(sender, now)
    if (standing === 'verified' && !isSilent) return writer.withGossip(to, ack, now, accused)
    // Its address has changed, or was never right. This is how it learns where others see it (V4).
    const unreached =
      isSilent || detector.conflict.isSilentRival(sender) || hasNeverAcked(members.get(sender.name), sender)
    const longer = { ...ack, seen: to, ...(unreached && { unreached }) }
    const reply = spend(allowance, writer.weigh(longer) - writer.weigh(ack)) ? longer : ack
    if (accused === undefined || !spend(allowance, codec.encodeUpdate(accused).length)) return writer.bare(to, reply)
    writer.entries(to, reply, [accused], 1)
  }

  /** Adds a counter-ping, and this member's claim if the sender needs it (G7). Returns false if neither is due. */
  #ackIntroduction(ack: AckMessage, received: Received, now: Instant): boolean {
    const { sender } = received.packet
    const to = received.from
    const { introductions, proofs, members, memberRules, writer, codec } = this.#parts
    // If the two introductions have crossed, each ack validates its sender.
    const reply = { ...ack, counterPing: introductions.awaits(sender) ? undefined : proofs.counterPing(sender) }
    introductions.onIntroduction(sender, now)
    const hasLeft = memberRules.self.state === 'left'
    const isNews = hasLeft || (memberRules.announced && (received.reportsRemoval || saysLeaving(memberRules.self)))
    const self = isNews ? members.get(members.self) : undefined
    // As many bytes as the ping has are set aside for the ack.
    const excess = self && Math.max(0, writer.weigh(reply) + codec.encodeUpdate(self).length - received.size)
    const isCarried = self !== undefined && spend(received.allowance, excess ?? 0)
    if (self !== undefined && !isCarried) proofs.oweClaim(sender)
    if (isCarried && hasLeft && reply.counterPing !== undefined) proofs.onLeaveSent(sender)
    if (isCarried) writer.entries(to, reply, [self], 1)
    else if (reply.counterPing !== undefined) writer.bare(to, reply)
    else return false
    return true
  }

  /** It would take an ack to mean that the name is in use, and a second `not-me` to report a refused duplicate (N3). */
  #onSuccessor({ sequence }: Ping, { packet: { sender }, from }: Received): void {
    if (sender.instance === this.#toldSuccessor) return
    this.#toldSuccessor = sender.instance
    this.#parts.writer.bare(from, { kind: 'not-me', sequence })
  }

  #onMisdirected({ target, targetInstance, sequence }: Ping, { from, allowance }: Received, now: Instant): void {
    const { counters, memberRules, members, writer } = this.#parts
    const isOwnName = target === memberRules.self.name
    counters.ignored.misdirected++
    // After a renewal the same process is still here, and `not-me` would count as evidence of its end.
    const isRenewed = isOwnName && memberRules.isOwn(targetInstance)
    const notMe: Message = { kind: 'not-me', sequence }
    if (!isRenewed && writer.weigh(notMe) <= allowance.bytes) writer.bare(from, notMe)
    // A member that pings a former instance of this name has not heard of this one (N8).
    const self = isOwnName ? members.get(target) : undefined
    if (self !== undefined) this.correct(self, from, allowance, now)
  }
}

/** Takes so many bytes from what may still be sent in reply. False if there are not that many left. */
function spend(allowance: Allowance, bytes: number): boolean {
  if (bytes > allowance.bytes) return false
  allowance.bytes -= bytes
  return true
}

/** Whether that instance was pinged at its address without a reply, although nobody reports it as failed. */
function hasNeverAcked(entry: Entry | undefined, { instance }: Life): boolean {
  if (entry?.silentAt === undefined || entry.shown?.instance !== instance) return false
  return (entry.verdict !== 'gone' || lacksOnlyAnswer(entry)) && sameAddress(entry.silentAt, entry.shown.address)
}
