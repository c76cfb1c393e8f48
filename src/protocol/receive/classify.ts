/**
 * Who has sent a packet, as far as this member can know. Classifying changes nothing and sends nothing.
 *
 * | Standing   | Sender                                 | Its claims count             | Replies                              |
 * |------------|----------------------------------------|------------------------------|--------------------------------------|
 * | verified   | a member, from the address held for it | all but new instances        | carry gossip too                     |
 * | unverified | anybody else                           | all but new instances        | three times its bytes in all (A1)    |
 * | departed   | an instance that has failed or left    | about itself and this member | the same, with its tombstone (C7)    |
 *
 * ../members/admission.ts decides when a new instance counts.
 */
import type { Allowance } from '../detection/proof-of-life.ts'
import type { Recipient } from '../gossip/introduction-run.ts'
import { isIntroduction, peersMissed } from '../gossip/introduction.ts'
import type { Introductions } from '../gossip/introductions.ts'
import type { MemberRules } from '../members/rules.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import { type Address, AMPLIFICATION, type Claim, type Life, type Packet, sameAddress } from '../types.ts'

export type Standing = 'verified' | 'unverified' | 'departed'

/** A packet, and what was known of its sender when it arrived. */
export interface Received {
  readonly packet: Packet
  /** Its source address, which may be forged. */
  readonly from: Address
  /** In bytes. */
  readonly size: number
  readonly standing: Standing
  /** What is held under the sender's name, and the same if that very instance is a member. */
  readonly entry: Entry | undefined
  readonly member: Entry | undefined
  /** It came from the address at which that instance is or was a member, and is no replay. */
  readonly isAtHome: boolean
  /** What may still be sent because of it. Handlers spend from this. */
  readonly allowance: Allowance
  readonly isIntroduction: boolean
  /** Defined if it is the ack to one of this member's introductions. */
  readonly recipient: Recipient | undefined
  /** The sender delivers its own claim to all peers, so this member need not gossip it (G9). */
  readonly isSelfDelivered: boolean
  /** It reports that this member has failed. */
  readonly reportsRemoval: boolean
}

export interface ClassifyParts {
  readonly members: Pick<MemberTable, 'get' | 'member' | 'peers'>
  readonly memberRules: Pick<MemberRules, 'self'>
  readonly introductions: Pick<Introductions, 'find'>
}

export function classify(parts: ClassifyParts, packet: Packet, from: Address, size: number): Received {
  const { members, memberRules } = parts
  const { sender } = packet
  const entry = members.get(sender.name)
  const member = members.member(sender)
  const isAtHome =
    !packet.isLate && entry?.shown?.instance === sender.instance && sameAddress(entry.shown.address, from)
  const standing =
    member !== undefined && isAtHome ? 'verified' : hasDeparted(sender, entry) ? 'departed' : 'unverified'
  const recipient = recipientOf(packet, parts)
  const introduces = isIntroduction(packet)
  const knowsAllPeers = member === undefined || peersMissed(packet, members.peers.length) === 0
  return {
    packet,
    from,
    size,
    standing,
    entry,
    member,
    isAtHome,
    allowance: allowanceFor(packet, size, standing),
    isIntroduction: introduces,
    recipient,
    isSelfDelivered: recipient !== undefined || (introduces && knowsAllPeers),
    reportsRemoval: packet.updates.some(({ claim }) => isRemovalOf(memberRules.self, claim)),
  }
}

export function isRemovalOf(self: Life, { state, name, instance }: Claim): boolean {
  return state === 'failed' && instance === self.instance && name === self.name
}

/** A sender with a higher incarnation than its tombstone has refuted that already. */
function hasDeparted({ instance, incarnation }: Life, entry: Entry | undefined): boolean {
  return entry?.verdict === 'gone' && entry.claim.instance === instance && entry.claim.incarnation >= incarnation
}

function recipientOf({ sender, message, isLate }: Packet, { introductions }: ClassifyParts): Recipient | undefined {
  return message.kind === 'ack' && !isLate ? introductions.find(message.sequence, message.relayed ?? sender) : undefined
}

/** One share is set aside for the ack to a ping, or the challenge to a hello. */
function allowanceFor({ message: { kind } }: Packet, size: number, standing: Standing): Allowance {
  const shares = kind === 'ping' || kind === 'hello' ? AMPLIFICATION - 1 : AMPLIFICATION
  return { bytes: standing === 'verified' ? Infinity : shares * size, questions: size }
}
