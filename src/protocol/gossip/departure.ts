/**
 * A graceful leave (D1): this member tells each peer in an introduction, and counts their acks. And {@link tellEnd}, for a process
 * that ends without one.
 *
 * | Phase    | Sends                                              | Until                                                       |
 * |----------|----------------------------------------------------|-------------------------------------------------------------|
 * | telling  | a ping to each peer, in growing groups             | all are told                                                |
 * | retrying | two more to the silent, the last through a helper  | those are sent: the silent may be down                      |
 * | waiting  | ordinary pings, whose recipients gossip the leave  | three remaining members have acked, or later one            |
 *
 * If many leave at once, it skips to the last phase. Without any ack, it gives up once no peer would list it any more ({@link lingerMs}).
 */
import type { ReplyTimes } from '../detection/reply-times.ts'
import type { Sequences } from '../detection/sequences.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import type { PacketWriter } from '../packet-writer.ts'
import { drainMs, lingerMs, updateSends } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import { type Random, sample, shuffle } from '../tools/random.ts'
import {
  BLOCKED_BIT, type Claim, type Codec, exitTail, HUNG_TAIL, type Instant, later, LEAVE_BITS_VALID, type Life, type Sequence,
} from '../types.ts'
import { leaveDigest, pingRequest } from './introduction.ts'
import type { GossipQueue } from './queue.ts'

/** Each group is four times the last. The acks to the largest fit a socket. */
export const FIRST_GROUP = 4
const LARGEST_GROUP = 128
/** Up to so many peers are told at once. Beyond that, the first group shows whether many are leaving too. */
const FEW_PEERS = 16
const RETRIES = 2
/** Once acks arrive, a retry waits this long for each silent peer. A needless retry of a few costs little, and waiting delays the leave. */
const RETRY_MS_PER_PEER = 3
/** Members pinged at once while acks are missing. */
export const AT_ONCE = 4
/** Milliseconds between two groups: about two round-trip times of a local network. */
export const SPACING_MS = 20
/** The same once the silence has lasted {@link drainMs}, and is an outage rather than loss. */
const OUTAGE_SPACING_MS = 200
export const ACKS_WANTED = 3

/** Probe intervals after which one ack is enough. */
const PATIENCE_INTERVALS = 2

/** Good-byes that wait for an ack: those of the last five seconds. The oldest is given up, as its ack is surely lost. */
export const GOOD_BYES_LIMIT = 1024

/**
 * Members told when a process ends without leaving. Each costs the process 30 to 60 microseconds, and holds up its end by as much.
 * Two rounds of gossip later, a thousand know.
 */
export const TOLD_OF_THE_END = 64

export interface DepartureParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly sequences: Sequences
  readonly writer: PacketWriter
  readonly outbox: Outbox
  readonly random: Random
  readonly replyTimes: ReplyTimes
  readonly queue: GossipQueue
}

export interface EndParts extends Pick<DepartureParts, 'members' | 'outbox' | 'random'> {
  readonly codec: Codec
}

export class Departure {
  readonly #parts: DepartureParts
  readonly #deadline: Instant
  /** Until when the member stays open although its leave has spread, if it does. */
  readonly #lingersUntil: () => Instant | undefined
  /** Key: sequence; value: the name that was told. Bound: {@link GOOD_BYES_LIMIT}. */
  readonly #asked = new Map<Sequence, string>()
  /** Key: name. Bound: the members. */
  readonly #acknowledged = new Set<string>()
  /** The peers that have yet to be told for the first time. Bound: the members. */
  readonly #untold: Entry[]
  readonly #peersAtFirst: number
  #groupSize: number
  /** Ordinary pings that must leave in any case. */
  #sendsLeft = 0
  #retriesLeft = RETRIES
  /** For how long groups have been told. Stalls of this member do not count. */
  #triedMs = 0
  #nextAt: Instant
  #over = false

  constructor(parts: DepartureParts, timeoutMs: number, now: Instant, lingersUntil: (patienceMs: number) => Instant | undefined = () => undefined) {
    this.#lingersUntil = () => lingersUntil(this.#patienceMs)
    this.#parts = parts
    this.#deadline = later(now, timeoutMs)
    this.#nextAt = now
    this.#untold = shuffle(parts.random, [...parts.members.peers])
    this.#peersAtFirst = this.#untold.length
    this.#groupSize = this.#untold.length <= FEW_PEERS ? FEW_PEERS : FIRST_GROUP
  }

  answered(sequence: Sequence, answerer: Life, now: Instant): boolean {
    if (this.#asked.get(sequence) !== answerer.name) return false
    this.#asked.delete(sequence)
    this.#acknowledged.add(answerer.name)
    // The next group need not wait once all have acked, and the retries wait while acks keep arriving.
    if (this.#untold.length > 0 && this.#asked.size === 0) this.#nextAt = now
    else if (this.#untold.length === 0 && this.#retriesLeft === RETRIES) this.#nextAt = later(now, this.#retryMs(this.#asked.size))
    return true
  }

  duties(now: Instant): void {
    if (this.#over) return
    if (this.#hasSpread()) return now < (this.#lingersUntil() ?? now) ? undefined : this.#end(true)
    // Peers are told however short the time, and gossip it to the rest.
    if (now >= this.#deadline) {
      for (const peer of this.#untold.splice(-TOLD_OF_THE_END)) this.#tell(peer, false, now)
      return this.#end(this.#hasEnoughAcks())
    }
    if (now < this.#nextAt) return
    if (this.#areManyLeaving) this.#switchToGossip(now)
    if (this.#untold.length > 0) return this.#tellGroup(now)
    if (this.#retriesLeft > 0) {
      this.#retry(now)
      return this.duties(now)
    }
    if (this.#triedMs >= lingerMs(this.#parts) && this.#lingersUntil() === undefined) return this.#end(false)
    const spacingMs = this.#triedMs < drainMs(this.#parts.settings) ? SPACING_MS : OUTAGE_SPACING_MS
    this.#triedMs += spacingMs
    this.#nextAt = later(now, spacingMs)
    const { members, random } = this.#parts
    const silent = sample(random, members.peers, AT_ONCE, (peer) => !this.#acknowledged.has(peer.name))
    const told = silent.length > 0 ? silent : sample(random, members.peers, AT_ONCE, () => true)
    for (const peer of told) this.#tell(peer, false, now)
    this.#sendsLeft -= told.length
  }

  earliest(): Instant | undefined {
    if (this.#over) return undefined
    return this.#hasSpread() ? this.#lingersUntil() ?? this.#nextAt : (Math.min(this.#nextAt, this.#deadline) as Instant)
  }

  /** For a silent peer that is owed messages. A pair's suspicion is short, but a busy peer extends it, so it counts as an unconfirmed one. */
  get #patienceMs(): number {
    const { settings, members } = this.#parts
    return lingerMs({ settings, members: { size: Math.max(3, members.size) } }, this.#acknowledged.size)
  }

  /** After the first group. A leave that has reached more peers than that would spread poorly by gossip. */
  get #areManyLeaving(): boolean {
    const isAfterFirstGroup = this.#untold.length > 0 && this.#peersAtFirst - this.#untold.length === FIRST_GROUP
    return isAfterFirstGroup && this.#peersAtFirst - this.#parts.members.peers.length >= FIRST_GROUP / 2
  }

  /** One packet of gossip carries many leaves, where each would take a ping to every peer. */
  #switchToGossip(now: Instant): void {
    this.#untold.length = this.#retriesLeft = 0
    this.#sendsLeft = updateSends(this.#peersAtFirst + 1) - FIRST_GROUP
    this.#parts.queue.gossipAll(now)
  }

  #tellGroup(now: Instant): void {
    for (const peer of this.#untold.splice(-this.#groupSize)) if (peer.verdict !== 'gone') this.#tell(peer, true, now)
    this.#groupSize = Math.min(LARGEST_GROUP, 4 * this.#groupSize)
    this.#nextAt = later(now, this.#untold.length > 0 ? SPACING_MS : this.#retryMs(Infinity))
  }

  #retryMs(silent: number): number {
    const { replyTimes, settings } = this.#parts
    return Math.min(RETRY_MS_PER_PEER * silent, Math.max(SPACING_MS, Math.min(replyTimes.peerMs, settings.requestTimeoutMs)))
  }

  #retry(now: Instant): void {
    const { members, replyTimes, writer, random } = this.#parts
    const silent = replyTimes.suspectMayBeBehind ? [] : members.peers.filter(({ name }) => !this.#acknowledged.has(name))
    this.#retriesLeft--
    this.#nextAt = later(now, this.#retriesLeft > 0 ? Math.min(SPACING_MS, this.#retryMs(Math.max(1, silent.length))) : SPACING_MS)
    for (const peer of silent.slice(0, LARGEST_GROUP)) this.#tell(peer, true, now)
    if (this.#retriesLeft > 0) return
    for (const peer of silent.slice(0, LARGEST_GROUP)) {
      const [helper] = sample(random, members.peers, 1, ({ name }) => this.#acknowledged.has(name))
      if (helper !== undefined) writer.bare((helper.shown as Claim).address, pingRequest(peer.shown as Claim, this.#number(peer)))
    }
  }

  #number({ name }: Entry): Sequence {
    const sequence = this.#parts.sequences.next()
    if (this.#asked.size >= GOOD_BYES_LIMIT) this.#asked.delete(this.#asked.keys().next().value as Sequence)
    this.#asked.set(sequence, name)
    return sequence
  }

  #tell(peer: Entry, isIntroduction: boolean, now: Instant): void {
    const { members, writer } = this.#parts
    const { name: target, instance: targetInstance, address } = peer.shown as Claim
    const digest = isIntroduction ? leaveDigest(this.#peersAtFirst) : members.digest(now)
    const message = { kind: 'ping', sequence: this.#number(peer), target, targetInstance, digest } as const
    writer.withGossip(address, message, now, members.get(members.self))
  }

  #hasSpread(): boolean {
    const isAllTried = this.#untold.length === 0 && (this.#retriesLeft === 0 || this.#parts.members.peers.every(({ name }) => this.#acknowledged.has(name)))
    return this.#parts.members.peers.length === 0 || (isAllTried && this.#sendsLeft <= 0 && this.#hasEnoughAcks())
  }

  #hasEnoughAcks(): boolean {
    const { members, settings } = this.#parts
    const others = members.peers.length
    // A member that has acknowledged and left since tells nobody: where many leave at once, members that stay must know.
    let staying = 0
    for (const name of this.#acknowledged) if (members.get(name)?.verdict !== 'gone') staying++
    return staying >= Math.min(this.#triedMs > PATIENCE_INTERVALS * settings.probeIntervalMs ? 1 : ACKS_WANTED, others)
  }

  #end(spread: boolean): void {
    this.#over = true
    this.#parts.outbox.tell({ type: 'departed', spread })
  }
}

/**
 * The process of `self` ends now: tells as many members as a moment allows, once, and waits for no answer. With `leaves` it had begun
 * to leave, and this is its good-bye; otherwise the claim says that it ended without.
 *
 * What this member holds of itself stays as it is. So if its process goes on after all, it refutes the claim like any other.
 */
export function tellEnd(parts: EndParts, self: Claim, leaves: boolean, leaveBits?: number): void {
  if (leaves) return sendNotice(parts, self, TOLD_OF_THE_END, undefined, leaveBits)
  const bits = LEAVE_BITS_VALID | (leaveBits ?? 0)
  sendNotice(parts, self, TOLD_OF_THE_END, exitTail(bits), bits)
}

/** The same for a hung service. Peers would verify a `failed` claim first, whereas they act on this one at once. */
export function tellHung(parts: EndParts, self: Claim, recipients: number): void {
  sendNotice(parts, self, recipients, HUNG_TAIL, BLOCKED_BIT)
}

function sendNotice(
  { members, outbox, random, codec }: EndParts, self: Claim, recipients: number, tail: Claim['tail'], features: Claim['features'],
): void {
  const claim: Claim = { ...self, state: 'left', first: undefined, metadata: undefined, tail, features, keyReport: undefined }
  const updates = [codec.encodeUpdate({ claim, accuser: undefined, refused: false })]
  for (const peer of sample(random, members.peers, recipients, () => true)) {
    outbox.send((peer.shown as Claim).address, { sender: self, message: { kind: 'gossip' }, updates })
  }
}
