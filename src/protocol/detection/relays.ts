/**
 * The helper's role in an indirect probe (P6).
 *
 * ```
 *   prober ── ping-req ──► helper ── ping ──► target
 *   prober ◄───── ack ──── helper ◄── ack ─── target
 *   prober ◄──── nack ──── helper             silent
 * ```
 *
 * A nack shows the prober that its own network works (Lifeguard, section IV-A).
 */
import type { Counters } from '../counters.ts'
import type { GossipQueue } from '../gossip/queue.ts'
import { isIndirect } from '../members/reachability.ts'
import type { Entry } from '../members/table.ts'
import type { Budget } from '../overload/budget.ts'
import { accusedOf, type PacketWriter } from '../packet-writer.ts'
import type { Task } from '../schedule.ts'
import { Deadlines } from '../tools/deadlines.ts'
import { type Address, type Claim, type Instant, later, type Life, type Message, type Sequence } from '../types.ts'
import { type AccusationParts, suspectAndTell } from './accusation.ts'
import type { ReplyTimes } from './reply-times.ts'
import type { Sequences } from './sequences.ts'

/** The most relays open at one time; requests beyond are dropped. Only the few members that miss an ack ask for help. */
export const RELAY_LIMIT = 1024

/**
 * The share of the prober's shortest wait for helpers after which the nack is sent, so that it arrives before the
 * deadline. It follows this member's own settings, as the ping-req carries none.
 */
const NACK_AT = 0.8

interface Relay {
  /** The prober's address, and the number of its probe. */
  readonly replyTo: Address
  readonly replySequence: Sequence
  readonly target: Pick<Life, 'name' | 'instance'>
}

export interface RelayParts extends AccusationParts {
  readonly queue: GossipQueue
  readonly sequences: Sequences
  readonly writer: PacketWriter
  readonly budget: Budget
  readonly replyTimes: ReplyTimes
  readonly counters: Counters
}

export class Relays implements Task {
  readonly #parts: RelayParts
  /** Key: the sequence of this member's own ping. Bound: {@link RELAY_LIMIT}, as for the two below. */
  readonly #open = new Map<Sequence, Relay>()
  readonly #ends = new Deadlines<Sequence>()
  readonly #nacks = new Deadlines<Sequence>()

  constructor(parts: RelayParts) {
    this.#parts = parts
  }

  get size(): number {
    return this.#open.size
  }

  /**
   * Anybody is helped, but only for an instance in the table, at the address held for it. A member behind address
   * translation must be able to ask, and so must a newcomer in a name conflict.
   *
   * `replyBytes` is what may be sent back (A1): infinite if the sender is a member at its listed address.
   */
  onPingReq(prober: string, request: Extract<Message, { kind: 'ping-req' }>, from: Address, replyBytes: number, now: Instant): void {
    const { members, writer, counters, sequences, settings, queue, gossip } = this.#parts
    const entry = members.get(request.target)
    const isVerified = replyBytes === Infinity
    const ackBytes = isVerified ? 0 : writer.weigh(this.#ack(request.sequence, entry?.shown, now))
    // `shown` is undefined for this member itself.
    if (entry?.shown?.instance !== request.targetInstance || ackBytes > replyBytes) return void counters.ignored.stranger++
    const sequence = sequences.next()
    if (this.#open.size >= RELAY_LIMIT) return
    this.#open.set(sequence, { replyTo: from, replySequence: request.sequence, target: entry.shown })
    this.#ends.set(sequence, later(now, settings.probeIntervalMs))
    // The ack may follow the nack, so an unverified sender must have paid for both.
    if (settings.rules.nacks && ackBytes + writer.weigh({ kind: 'nack', sequence }) <= replyBytes)
      this.#nacks.set(sequence, later(now, NACK_AT * (settings.probeIntervalMs - settings.probeTimeoutMs)))
    this.#ping(entry, sequence, isVerified, now)
    // Its introduction may not have reached the target either (G7).
    if (queue.piggyback.has(prober) || members.left.has(prober)) gossip.answer(entry.shown.address, prober, entry.name)
  }

  /** Passes the target's ack on to the prober. False if it belongs to no relay. */
  onAck(sequence: Sequence, sender: Life, now: Instant): boolean {
    const relay = this.#open.get(sequence)
    if (relay?.target.name !== sender.name || relay.target.instance !== sender.instance) return false
    this.#end(sequence)
    this.#parts.writer.bare(relay.replyTo, this.#ack(relay.replySequence, sender, now))
    return true
  }

  /** The prober has had no ack either, so a single refusal here is evidence (S8). False if it belongs to no relay. */
  onRefusal(sequence: Sequence, now: Instant): boolean {
    const relay = this.#open.get(sequence)
    if (relay === undefined) return false
    this.#end(sequence)
    this.#nack(relay)
    const entry = this.#parts.members.member(relay.target)
    if (entry !== undefined) suspectAndTell(this.#parts, entry, { isRefused: true, isTold: true }, now)
    return true
  }

  /** Forgets the relays that nobody waits for any more, and sends the nacks that are due. */
  duties(now: Instant): void {
    for (let due = this.#ends.takeDue(now); due !== undefined; due = this.#ends.takeDue(now)) this.#end(due)
    for (let due = this.#nacks.takeDue(now); due !== undefined; due = this.#nacks.takeDue(now)) this.#nack(this.#open.get(due) as Relay)
  }

  earliest(): Instant | undefined {
    return this.#nacks.earliest()
  }

  #ping(entry: Entry, sequence: Sequence, isVerified: boolean, now: Instant): void {
    const { members, writer, settings, budget, replyTimes } = this.#parts
    const { name: target, instance: targetInstance, address } = entry.shown as Claim
    const ping: Message = { kind: 'ping', sequence, target, targetInstance, digest: members.digest(now) }
    if (!isVerified) return void writer.limited(address, ping)
    writer.withGossip(address, ping, now, entry)
    // The witnesses of a suspect try its port themselves.
    if (entry.verdict === 'suspect' && replyTimes.suspectMayBeBehind) return
    // Over a broken link, a refusal would be the firewall's (P16).
    if (settings.rules.refusals && !isIndirect(entry) && budget.take('retry', now)) writer.sendConnected(address, ping, sequence, accusedOf(entry))
  }

  #ack(sequence: Sequence, relayed: Life | undefined, now: Instant): Message {
    return { kind: 'ack', sequence, relayed, digest: this.#parts.members.digest(now) }
  }

  #nack({ replyTo, replySequence }: Relay): void {
    this.#parts.writer.bare(replyTo, { kind: 'nack', sequence: replySequence })
  }

  #end(sequence: Sequence): void {
    this.#open.delete(sequence)
    this.#ends.delete(sequence)
    this.#nacks.delete(sequence)
  }
}
