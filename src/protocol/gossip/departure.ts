/**
 * Leaving well: this member tells others in pings, and counts their acks. And {@link tellEnd}, for a process that ends without.
 *
 * A leave has spread once it was sent as often as gossip sends an update, and min(3, others) members have acknowledged it:
 * three that know it can spread it without this member. Members that have not answered are pinged again, but they may be down or out
 * of reach, which this member no longer detects. So after two probe intervals one ack is enough. Without any, it gives up
 * once no peer would list it any more ({@link lingerMs}).
 */
import type { Sequences } from '../detection/sequences.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import type { PacketWriter } from '../packet-writer.ts'
import { drainMs, lingerMs, updateSends } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import { type Random, sample } from '../tools/random.ts'
import {
  BLOCKED_BIT, type Claim, type Codec, exitTail, HUNG_TAIL, type Instant, later, LEAVE_BITS_VALID, type Life, type Sequence,
} from '../types.ts'

/** Members told at once. */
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
  #sends = 0
  /** For how long groups have been told. Stalls of this member do not count. */
  #triedMs = 0
  #nextAt: Instant
  #over = false

  constructor(parts: DepartureParts, timeoutMs: number, now: Instant, lingersUntil: (patienceMs: number) => Instant | undefined = () => undefined) {
    this.#lingersUntil = () => lingersUntil(this.#patienceMs)
    this.#parts = parts
    this.#deadline = later(now, timeoutMs)
    this.#nextAt = now
  }

  answered(sequence: Sequence, answerer: Life): boolean {
    if (this.#asked.get(sequence) !== answerer.name) return false
    this.#asked.delete(sequence)
    this.#acknowledged.add(answerer.name)
    return true
  }

  duties(now: Instant): void {
    if (this.#over) return
    if (this.#hasSpread()) return now < (this.#lingersUntil() ?? now) ? undefined : this.#end(true)
    // At least one group is told, however short the time.
    if (now >= this.#deadline && this.#sends > 0) return this.#end(false)
    if (now < this.#nextAt) return
    if (this.#triedMs >= lingerMs(this.#parts) && this.#lingersUntil() === undefined) return this.#end(false)
    const spacingMs = this.#triedMs < drainMs(this.#parts.settings) ? SPACING_MS : OUTAGE_SPACING_MS
    this.#triedMs += spacingMs
    this.#nextAt = later(now, spacingMs)
    const { members, random } = this.#parts
    const silent = sample(random, members.peers, AT_ONCE, (peer) => !this.#acknowledged.has(peer.name))
    const told = silent.length > 0 ? silent : sample(random, members.peers, AT_ONCE, () => true)
    for (const peer of told) this.#tell(peer, now)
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

  #tell(peer: Entry, now: Instant): void {
    const { members, sequences, writer } = this.#parts
    const { name: target, instance: targetInstance, address } = peer.shown as Claim
    const sequence = sequences.next()
    if (this.#asked.size >= GOOD_BYES_LIMIT) this.#asked.delete(this.#asked.keys().next().value as Sequence)
    this.#asked.set(sequence, target)
    this.#sends++
    const message = { kind: 'ping', sequence, target, targetInstance, digest: members.digest(now) } as const
    writer.withGossip(address, message, now, members.get(members.self))
  }

  #hasSpread(): boolean {
    const { members, settings } = this.#parts
    const others = members.peers.length
    if (others === 0) return true
    if (this.#sends < updateSends(others + 1)) return false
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
