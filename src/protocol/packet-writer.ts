/** Assembles packets: the sender, the message, then the updates it must carry and as much gossip as fits. */
import type { GossipQueue } from './gossip/queue.ts'
import type { MemberRules } from './members/rules.ts'
import type { Entry, MemberTable } from './members/table.ts'
import type { Outbox } from './outbox.ts'
import { updateSends } from './settings/formulas.ts'
import type { Settings } from './settings/settings.ts'
import type { Address, Codec, Instant, Message, OutgoingPacket, Sequence } from './types.ts'

const NO_UPDATES: readonly Uint8Array[] = []

export interface PacketWriterParts {
  readonly settings: Settings
  readonly codec: Codec
  readonly members: MemberTable
  readonly queue: GossipQueue
  readonly outbox: Outbox
  readonly memberRules: Pick<MemberRules, 'self'>
}

export class PacketWriter {
  readonly #parts: PacketWriterParts

  constructor(parts: PacketWriterParts) {
    this.#parts = parts
  }

  /** Bytes of a packet with this message alone. */
  weigh(message: Message): number {
    return this.#parts.codec.bytesOf(this.#parts.memberRules.self, message)
  }

  /** Whether a message alone fits into a datagram, and into so many bytes. */
  fits(message: Message, bytes: number = Infinity): boolean {
    return this.#parts.codec.roomFor(this.#parts.memberRules.self, message) > 0 && this.weigh(message) <= bytes
  }

  /** Sends a message alone: for strangers, to whom only few bytes may be sent (A1). With a token, a large one leaves as slices. */
  bare(to: Address, message: Message, sliceToken?: Uint8Array): void {
    this.#parts.outbox.send(to, { sender: this.#parts.memberRules.self, message, updates: NO_UPDATES }, sliceToken)
  }

  /**
   * For a request that an unverified sender may have caused, with as much of `entries` as fits. It is never copied (A1).
   * Returns how many have fitted.
   */
  limited(to: Address, message: Message, entries: readonly Entry[] = []): number {
    const { codec, outbox, memberRules: { self: sender } } = this.#parts
    let room = entries.length === 0 ? 0 : codec.roomFor(sender, message)
    const updates = entries.map((entry) => codec.encodeUpdate(entry)).filter(({ length }) => (room -= length) >= 0)
    outbox.send(to, { sender, message, updates, isLimited: true })
    return updates.length
  }

  /** Sends a message alone as a new flow, which a firewall treats like a new connection of the service. */
  fresh(to: Address, message: Message, waitMs: number): void {
    this.#parts.outbox.sendFresh(to, { sender: this.#parts.memberRules.self, message, updates: NO_UPDATES }, waitMs)
  }

  /** Sends a message from a socket of its own, with what is held of `entries`: it may be the only packet that arrives. */
  sendConnected(to: Address, message: Message, probe: Sequence, entries: readonly Entry[]): void {
    const { codec, outbox } = this.#parts
    const updates = entries.map((entry) => codec.encodeUpdate(entry))
    outbox.sendConnected(to, { sender: this.#parts.memberRules.self, message, updates }, probe)
  }

  /**
   * Sends a message and gossip. What `about` is accused of goes first: an accused member hears of it in the very ping that asks
   * it.
   */
  withGossip(to: Address, message: Message, now: Instant, about?: Entry): void {
    const { codec, queue, members, outbox } = this.#parts
    const sender = this.#parts.memberRules.self
    const accuses = isAccused(about)
    // Most packets of a cluster at rest take this way: without updates, the room need not be computed.
    if (queue.size + queue.piggyback.size === 0 && !accuses) return outbox.send(to, { sender, message, updates: NO_UPDATES })
    const updates = accuses ? [codec.encodeUpdate(about)] : []
    const capacity = codec.roomFor(sender, message)
    const room = (): number => updates.reduce((left, { length }) => left - length, capacity)
    updates.push(...queue.take(room(), updateSends(members.size), now, accuses ? about.name : undefined))
    if (message.kind !== 'gossip' && queue.piggyback.size > 0) updates.push(...queue.piggyback.take(room(), now))
    outbox.send(to, { sender, message, updates })
  }

  /**
   * Sends what is held of `entries` in as few packets as it takes, each with `message`. Returns how many fitted into `packets`.
   */
  entries(to: Address, message: Message, entries: readonly Entry[], packets: number): number {
    const { codec, outbox } = this.#parts
    const sender = this.#parts.memberRules.self
    const room = codec.roomFor(sender, message)
    let told = 0
    for (let packet = 0; packet < packets && told < entries.length; packet++) {
      const updates: Uint8Array[] = []
      for (let left = room; told < entries.length; told++) {
        const bytes = codec.encodeUpdate(entries[told] as Entry)
        if (bytes.length > left) break
        left -= bytes.length
        updates.push(bytes)
      }
      if (updates.length === 0) break
      outbox.send(to, { sender, message, updates })
    }
    return told
  }
}

/** Whether this is a request that the transport may copy from another port if its destination is silent. */
export function mayCopy({ sender, message, isLimited }: OutgoingPacket): boolean {
  if (isLimited) return false
  // A ping for this member's own name goes to the unvalidated address of a conflicting claim.
  return message.kind === 'hello' || (message.kind === 'ping' && message.target !== sender.name)
}

/** What a connected ping to this member must carry. */
export function accusedOf(entry: Entry | undefined): readonly Entry[] {
  return isAccused(entry) ? [entry] : []
}

function isAccused(entry: Entry | undefined): entry is Entry {
  return entry !== undefined && entry.claim.state !== 'alive'
}
