/** One feature's share of the streams. All channels to a peer share one order, and all channels share one account of memory. */
import { Account } from '../../../protocol/tools/memory.ts'
import type { Claim, Instant, Life } from '../../../protocol/types.ts'
import { ownBytes } from '../payload/format.ts'
import { Packer } from '../payload/packer.ts'
import type { ChannelMessage } from './chunks.ts'
import { PEER_QUEUE_RESERVE } from '../../../protocol/tools/queue-limits.ts'
import { MESSAGE_OVERHEAD, RECIPIENT_OVERHEAD, STREAM_MESSAGE_LIMIT } from './limits.ts'
import type { Lane } from './message-queue.ts'

/** The channels' numbers on the wire, up to 15. A message on an unknown channel is ignored. */
export const CHANNELS = { messaging: 0, topics: 1, presence: 2, cancellations: 3, holds: 4 } as const

/** Handlers may write to any channel. */
export interface ChannelHandlers {
  /**
   * Datagrams that may leave for one peer when this member ends with messages queued on this channel. The default is
   * the most credit that a receiver grants, since more can delay a slow one's probes.
   */
  readonly lastBurst?: number
  /** The client has found room for each message in its own account, so the channel refuses none for lack of memory. */
  readonly isPrepaid?: boolean
  /** Undefined for a message that keeps its place in the stream's order. */
  laneOf?(data: Uint8Array): Lane | undefined
  /** Whether it is a send or a publish, which a leaving member owes its peer. */
  isOneWay?(data: Uint8Array): boolean
  /** When the queue of such messages for that peer last moved. Undefined if the stream's progress tells that. */
  movedAt?(name: string): number | undefined
  /** A leave has ended before it could send all of them to that peer, which answers. */
  onUnsent?(name: string): void
  /** Called at most once for each message, in the order in which the peer wrote them, apart from lanes. */
  onMessage(from: Claim, data: Uint8Array, now: Instant): void
  /** The peer's process has received these messages. */
  onDelivered(to: Claim, messages: readonly Uint8Array[], now: Instant): void
  /**
   * These messages may not have arrived and will not be retransmitted: the peer was removed, or the stream was reset.
   * The receiver is not notified.
   */
  onLost(to: Claim, messages: readonly Uint8Array[], now: Instant): void
  /** This channel's messages have not reached the peer for `NO_PATH_MS`. They stay queued. Repeats while that lasts. */
  onNoPath?(to: Claim): void
  /** The peer reports the same of its messages for this member. */
  onStuck?(from: Claim, now: Instant): void
  /**
   * The peer has acknowledged new data, or has denied credit because its handlers are behind. Precedes the deliveries of
   * that acknowledgement.
   */
  onProgress?(peer: Claim, isDenied: boolean, now: Instant): void
  /** The peer reports that a request still waits for its handlers. */
  onQueued?(from: Claim, counter: number): void
  /** For how much silence the `end` frame of this peer, which has just left, is awaited; 0 if none is due. */
  patienceMs?(from: Claim): number
  /** Follows each graceful leave, once nothing more is awaited. `frame` is the peer's `end`, if that has come. */
  onEnded?(from: Claim, frame: Uint8Array | undefined): void
  /** Messages follow from a member that has had no `join`. */
  onUnlisted?(from: Claim): void
  /** This sender's `join` is no longer awaited. Some or all of its messages may be missing. */
  onNeverListed?(from: Life & Pick<Claim, 'address'>, state: 'left' | 'failed'): void
}

export interface Outgoing extends ChannelMessage {
  /** The number of streams that hold it. */
  references: number
}

/** What a channel needs of the streams. */
export interface Carrier {
  enqueue(name: string, message: Outgoing, now: Instant): boolean
  discard(name: string, matches: (message: Outgoing) => boolean, now: Instant): readonly Outgoing[]
  unacknowledged(name: string): readonly Outgoing[]
}

/** What a queued message counts against the limits. */
export function costOf(data: Uint8Array): number {
  return data.length + MESSAGE_OVERHEAD
}

/** The memory of all channels' unacknowledged messages. */
export class ChannelsAccount extends Account {
  /** The share of the channels that are not prepaid. The client's account must follow it. */
  usedUnprepaid = 0
  onUnprepaid: (() => void) | undefined
}

const NONE_OWED: ReadonlyMap<string, number> = new Map()

export class Channel {
  readonly handlers: ChannelHandlers
  readonly account: ChannelsAccount
  readonly #number: number
  readonly #carrier: Carrier
  /** Key: name. Bound: the members. */
  readonly #queuedBytes = new Map<string, number>()
  #totalBytes = 0
  /** How many of those bytes a leave still has to deliver. Key and bound: the same. */
  #backlog = new Map<string, number>()
  /** Defined from the leave on. Key and bound: the same. */
  #owed: Map<string, number> | undefined
  /** One for each peer, or a slow one would hold the messages of the others. Key and bound: the same. */
  readonly #packers = new Map<string, Packer>()
  /** Consecutive writes of the same bytes share one message. */
  #latest: Outgoing | undefined

  constructor(number: number, handlers: ChannelHandlers, carrier: Carrier, account: ChannelsAccount) {
    this.account = account
    this.#number = number
    this.handlers = handlers
    this.#carrier = carrier
  }

  get totalBytes(): number {
    return this.#totalBytes
  }

  /** The peers that have yet to acknowledge what was queued at {@link markBacklog}. */
  get backlogPeers(): Iterable<string> {
    return this.#backlog.keys()
  }

  /** Lets what is queued now extend the leave. Later messages do not, or a stream of requests would hold it open. */
  markBacklog(): void {
    this.#backlog = new Map(this.#queuedBytes)
  }

  /** How many one-way messages each peer has yet to acknowledge. It is empty before {@link countOwed}. */
  get owed(): ReadonlyMap<string, number> {
    return this.#owed ?? NONE_OWED
  }

  /** Only a leave needs that count, so no message pays for it earlier. */
  countOwed(): void {
    this.#owed = new Map()
    for (const name of this.#queuedBytes.keys()) {
      const count = this.#carrier.unacknowledged(name).filter(this.isOneWay).length
      if (count > 0) this.#owed.set(name, count)
    }
  }

  readonly isOneWay = ({ channel, data }: Outgoing): boolean =>
    channel === this.#number && this.handlers.isOneWay?.(data) === true

  /** The cost of the messages that the peer has not acknowledged. */
  queuedBytes(name: string): number {
    return this.#queuedBytes.get(name) ?? 0
  }

  /** Room for a message that is about to be written to that peer. */
  allocate(name: string, length: number): Uint8Array {
    return this.#packerOf(name)?.allocate(length, this.queuedBytes(name)) ?? new Uint8Array(length)
  }

  /** A copy of such a message, if it would otherwise hold more memory than it counts. */
  store(name: string, data: Uint8Array): Uint8Array {
    return this.#packerOf(name)?.store(data, this.queuedBytes(name)) ?? ownBytes(data)
  }

  /**
   * Queues a message, whose bytes must not change afterwards. False if a limit is reached, or no member with streams
   * has that name. The queue may exceed its limit by `slackBytes`, or must stay below it if that is negative.
   */
  write(name: string, data: Uint8Array, now: Instant, slackBytes: number = 0): boolean {
    const message = this.#latest?.data === data ? this.#latest : this.#outgoing(data)
    const queued = this.queuedBytes(name) + costOf(data)
    const added = message.references === 0 ? costOf(data) : RECIPIENT_OVERHEAD
    const counted = queued - slackBytes
    const hasRoom =
      this.handlers.isPrepaid === true ||
      Math.min(queued, counted) <= PEER_QUEUE_RESERVE ||
      this.account.allows(counted, added)
    if (data.length > STREAM_MESSAGE_LIMIT || !hasRoom || !this.#carrier.enqueue(name, message, now)) return false
    if (message.references++ === 0) this.#totalBytes += added
    this.#latest = message
    this.#queuedBytes.set(name, queued)
    if (this.#owed !== undefined && this.isOneWay(message)) this.#owed.set(name, (this.#owed.get(name) ?? 0) + 1)
    this.#charge(added)
    return true
  }

  /** Withdraws and returns the matching messages of which nothing has been sent yet. No handler is called for them. */
  discard(name: string, matches: (data: Uint8Array) => boolean, now: Instant): readonly Uint8Array[] {
    return this.release(
      name,
      this.#carrier.discard(name, ({ channel, data }) => channel === this.#number && matches(data), now),
    )
  }

  /** These messages have left the peer's stream. Returns those of this channel. */
  release(name: string, messages: readonly Outgoing[]): readonly Uint8Array[] {
    const released: Uint8Array[] = []
    let bytes = 0
    let freed = 0
    for (const message of messages) {
      if (message.channel !== this.#number) continue
      released.push(message.data)
      bytes += costOf(message.data)
      if (--message.references === 0) this.#totalBytes -= costOf(message.data)
      freed += message.references === 0 ? costOf(message.data) : RECIPIENT_OVERHEAD
    }
    if (this.#latest?.references === 0) this.#latest = undefined
    deduct(this.#queuedBytes, name, bytes)
    deduct(this.#backlog, name, bytes)
    if (this.#owed !== undefined) deduct(this.#owed, name, messages.filter(this.isOneWay).length)
    if (!this.#queuedBytes.has(name)) this.#packers.delete(name)
    if (freed > 0) this.#charge(-freed)
    return released
  }

  #outgoing(data: Uint8Array): Outgoing {
    const channel = this.#number
    const lane = this.handlers.laneOf?.(data)
    // An unused field would add 4 % to a queue of small messages.
    return lane === undefined ? { channel, data, references: 0 } : { channel, data, references: 0, lane }
  }

  /** Undefined for an empty queue, so that most messages need no packer. */
  #packerOf(name: string): Packer | undefined {
    if (!this.#queuedBytes.has(name)) return undefined
    if (!this.#packers.has(name)) this.#packers.set(name, new Packer())
    return this.#packers.get(name)
  }

  #charge(bytes: number): void {
    const { account } = this
    account.used += bytes
    if (this.handlers.isPrepaid === true) return
    account.usedUnprepaid += bytes
    account.onUnprepaid?.()
  }
}

function deduct(account: Map<string, number>, name: string, bytes: number): void {
  const left = (account.get(name) ?? 0) - bytes
  if (left > 0) account.set(name, left)
  else account.delete(name)
}
