/**
 * Delivers this member's claim to a set of peers, in pings that are repeated until they are acked (G7).
 *
 * The pings are paid for in bytes (V3): first by the packets that caused them, and then by their acks. So they speed up
 * while peers reply, and stop where most are dead or forged.
 */
import type { ReplyTimes } from '../detection/reply-times.ts'
import { isReplyTo, retryOf, type Sequences } from '../detection/sequences.ts'
import { compareClaims } from '../members/precedence.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Budget } from '../overload/budget.ts'
import type { PacketWriter } from '../packet-writer.ts'
import type { Settings } from '../settings/settings.ts'
import { Queue } from '../tools/queue.ts'
import {
  type Address,
  AMPLIFICATION,
  type Claim,
  type Codec,
  type Instant,
  later,
  type Life,
  type Sequence,
  type Update,
} from '../types.ts'
import { pingRequest, plainPing } from './introduction.ts'

/** How often a silent peer is pinged, and the attempt at which a helper probes it too. */
export const ATTEMPTS = 8
const HELPED_ATTEMPT = 4

/** How often a failed peer is pinged, unless there is a sign of loss. It may be dead, and otherwise it introduces itself too. */
const ATTEMPTS_IF_FAILED = 3

/** If more peers than this are silent, and twice as many as have acked, loss is not the cause. Retries would be wasted. */
export const FEW_SILENT = 8

/** The first wait for acks is at least this share of `requestTimeoutMs`. Each further one is so many times as long. */
const FIRST_WAIT = 0.1
const BACKOFF = 1.3

export interface Peer {
  readonly claim: Claim
  /** Defined if the peer is not in the member table. Its ack validates this update. */
  readonly unvalidated: Update | undefined
  /** Its address has just replied, so its pings need no credit. Default: false. */
  readonly hasReplied?: boolean
}

/** A peer that has yet to ack. */
export interface Recipient extends Peer {
  readonly sequence: Sequence
  attempts: number
  firstSentAt: Instant
  /** What its pings have taken from the credit. */
  paidBytes: number
  /** Its latest ping had no room for the accusation against it. Two claims with large metadata do not fit one datagram. */
  isOwedAccusation?: boolean
}

/** How a run has ended. */
export interface Outcome {
  /** The peers that were still awaited. */
  readonly silent: readonly Recipient[]
  /** How many were not reached directly: the silent, those that acked through a helper, and failed ones that were given up. */
  readonly missed: number
  readonly lastToAck: Address | undefined
  /** The credit ran out before all were pinged, or nobody has acked. */
  readonly isUndelivered: boolean
  /** For some silent peer in the member table, no request was sent to a helper. */
  readonly isUnhelped: boolean
}

export interface IntroductionRunParts {
  readonly settings: Settings
  readonly codec: Codec
  readonly members: MemberTable
  readonly sequences: Sequences
  readonly writer: PacketWriter
  readonly budget: Budget
  readonly replyTimes: ReplyTimes
}

export class IntroductionRun {
  readonly #parts: IntroductionRunParts
  /** Key: name. Bound: the member table, and the records of the repairs during the run. */
  readonly #recipients = new Map<string, Recipient>()
  /** Those whose ping is due, and some that have been settled since. Bound: the same. */
  readonly #due = new Queue<Recipient>()
  #abandoned = 0
  /** Bytes that may still be sent to addresses that have not replied. */
  #credit = 0
  /** The latest peer to ack. */
  #helper: Address | undefined
  #acks = 0
  #retries = 0
  #slowestReplyMs = 0
  /** When a ping last left or an ack arrived. */
  #activeAt: Instant
  #isLossy = false
  #hasGivenUp = false

  constructor(parts: IntroductionRunParts, now: Instant) {
    this.#parts = parts
    this.#activeAt = now
  }

  static pingBytes({ members, writer, codec }: IntroductionRunParts, peer: Claim): number {
    const bare = writer.weigh(plainPing(peer, 0 as Sequence))
    return entriesFor(peer, members).reduce((sum, entry) => sum + codec.encodeUpdate(entry).length, bare)
  }

  get isOver(): boolean {
    return this.#recipients.size === 0 || this.#hasGivenUp
  }

  /** Whether pings are waiting for credit or budget. */
  get hasUnsent(): boolean {
    return this.#due.size > 0
  }

  get outcome(): Outcome {
    const silent = [...this.#recipients.values()]
    return {
      silent,
      missed: silent.length + this.#abandoned,
      lastToAck: this.#helper,
      isUndelivered: silent.some(({ attempts }) => attempts === 0 || this.#acks === 0),
      isUnhelped: silent.some(({ attempts, unvalidated }) => unvalidated === undefined && attempts < HELPED_ATTEMPT),
    }
  }

  recipient({ name, instance }: Life): Recipient | undefined {
    const recipient = this.#recipients.get(name)
    return recipient?.claim.instance === instance ? recipient : undefined
  }

  find(sequence: Sequence, sender: Life): Recipient | undefined {
    const recipient = this.recipient(sender)
    return recipient !== undefined && recipient.attempts > 0 && isReplyTo(recipient.sequence, sequence)
      ? recipient
      : undefined
  }

  /** A restarted peer takes the place of its predecessor. */
  add(peers: readonly Peer[], credit: number, now: Instant, roundTripMs: number): void {
    for (const peer of peers) {
      if (this.recipient(peer.claim) !== undefined && !peer.hasReplied) continue
      const sequence = this.#parts.sequences.next()
      const recipient: Recipient = { ...peer, sequence, attempts: 0, firstSentAt: now, paidBytes: 0 }
      this.#recipients.set(peer.claim.name, recipient)
      if (peer.hasReplied) this.#ping(recipient, now)
      else this.#due.push(recipient)
      this.#retries = 0
    }
    this.#credit += credit
    this.#activeAt = now
    this.#slowestReplyMs = Math.max(this.#slowestReplyMs, roundTripMs)
  }

  /** Its address is now validated, so its pings no longer count. */
  onAck(recipient: Recipient, sequence: Sequence, bytes: number, now: Instant): void {
    if (sequence === recipient.sequence)
      this.#slowestReplyMs = Math.max(this.#slowestReplyMs, now - recipient.firstSentAt)
    else this.#isLossy = true
    this.#credit += recipient.paidBytes + AMPLIFICATION * bytes
    this.#helper = recipient.claim.address
    this.#acks++
    this.#activeAt = now
    this.#parts.budget.refund('validation', now)
    this.settle(recipient)
  }

  /** That peer needs no further ping. */
  settle(recipient: Recipient): void {
    if (this.#recipients.get(recipient.claim.name) === recipient) this.#recipients.delete(recipient.claim.name)
  }

  /** The same, although it has not been reached directly. */
  abandon(recipient: Recipient): void {
    this.#abandoned++
    this.settle(recipient)
  }

  /** Sends the pings that are due, as far as credit and budget allow. */
  send(now: Instant): void {
    while (this.#parts.budget.allows('validation', now) && this.#isNextPaid())
      this.#ping(this.#due.shift() as Recipient, now)
  }

  earliest(now: Instant): Instant {
    return this.isOver || this.#isNextPaid() ? this.#parts.budget.readyAt('validation', now) : this.#quietAt
  }

  /** Whether nothing can be sent, and acks have stopped arriving. */
  isQuiet(now: Instant): boolean {
    return now >= this.#quietAt && !this.#isNextPaid()
  }

  onQuiet(now: Instant): void {
    this.#hasGivenUp =
      this.#due.size > 0 || this.#areMostSilent || this.#areLeftToRepair(now) || ++this.#retries >= ATTEMPTS
    if (this.#hasGivenUp) return
    for (const recipient of this.#recipients.values()) this.#due.push(recipient)
    this.#activeAt = now
  }

  get #areMostSilent(): boolean {
    return this.#recipients.size > Math.max(FEW_SILENT, 2 * this.#acks)
  }

  /** No helper can validate a peer. After this time a repair admits it instead (R6), and further pings would delay that. */
  #areLeftToRepair(now: Instant): boolean {
    const { settings, budget } = this.#parts
    const sentBy = now - settings.requestTimeoutMs - budget.graceMs
    return (
      !this.#isLossy &&
      this.#recipients
        .values()
        .every(({ unvalidated, firstSentAt }) => unvalidated !== undefined && firstSentAt <= sentBy)
    )
  }

  /** It counts from the latest ack, since acks keep arriving for long where CPU is scarce. */
  get #quietAt(): Instant {
    const { settings, replyTimes, budget } = this.#parts
    if (this.#due.size === 0 && this.#areMostSilent)
      return later(this.#activeAt, replyTimes.requestTimeoutMs + budget.graceMs)
    let waitMs = Math.max(FIRST_WAIT * settings.requestTimeoutMs, replyTimes.peerMs, 2 * this.#slowestReplyMs)
    for (let retry = 0; retry < this.#retries; retry++) waitMs *= BACKOFF
    return later(this.#activeAt, Math.min(waitMs, settings.probeIntervalMs + budget.graceMs))
  }

  /** Whether a ping is due that the credit covers. Drops those at the front that are no longer needed. */
  #isNextPaid(): boolean {
    for (let next = this.#due.first; next !== undefined; next = this.#due.first) {
      const held = this.#parts.members.get(next.claim.name)?.claim
      const isCurrent = this.#recipients.get(next.claim.name) === next
      const state = held?.instance === next.claim.instance ? held.state : undefined
      const isReplaced = held !== undefined && state === undefined && compareClaims(held, next.claim) > 0
      const isGivenUp =
        isReplaced || state === 'left' || (state === 'failed' && next.attempts >= ATTEMPTS_IF_FAILED && !this.#isLossy)
      if (isCurrent && !isGivenUp) return this.#priceOf(next) <= this.#credit
      if (isCurrent && state === 'failed') this.abandon(next)
      else if (isCurrent) this.settle(next)
      this.#due.shift()
    }
    return false
  }

  #priceOf({ claim, hasReplied }: Recipient): number {
    return hasReplied ? 0 : IntroductionRun.pingBytes(this.#parts, claim)
  }

  #ping(recipient: Recipient, now: Instant): void {
    const { members, writer, budget } = this.#parts
    const { claim } = recipient
    const price = this.#priceOf(recipient)
    const sequence = recipient.attempts === 0 ? recipient.sequence : retryOf(recipient.sequence)
    if (recipient.attempts++ === 0) recipient.firstSentAt = now
    recipient.paidBytes += price
    this.#credit -= price
    this.#activeAt = now
    budget.charge('validation', now)
    const entries = entriesFor(claim, members)
    recipient.isOwedAccusation = writer.limited(claim.address, plainPing(claim, sequence), entries) < entries.length
    if (recipient.attempts !== HELPED_ATTEMPT || this.#helper === undefined || members.member(claim) === undefined)
      return
    writer.bare(this.#helper, pingRequest(claim, sequence))
  }
}

export function peerOf({ shown }: Entry): Peer {
  return { claim: shown as Claim, unvalidated: undefined }
}

/** This member's claim, and the accusation against the peer if there is one, so that it can refute. */
function entriesFor({ name, instance }: Claim, members: MemberTable): readonly Entry[] {
  const [self, peer] = [members.get(members.self) as Entry, members.get(name)]
  return peer?.claim.instance === instance && ['suspect', 'failed'].includes(peer.claim.state) ? [self, peer] : [self]
}
