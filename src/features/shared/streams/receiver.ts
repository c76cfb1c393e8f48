/** The receiving half of a stream: puts segments in order, drops duplicates, and decides when to acknowledge. */
import type { Instant } from '../../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../../wire/limits.ts'
import { type ChannelMessage, Reassembler } from './chunks.ts'
import { type Ack, isNewer, type Segment, type SliceOffer, successor } from './codec.ts'
import type { Credit } from './grant.ts'
import { LAST_BURST_LIMIT, MAX_ACK_DELAY_MS, WINDOW_SEGMENTS } from './limits.ts'

const NONE_RECEIVED = new Uint8Array(0)
const LONGEST_WAIT_MS = 1000
/** Disorder is reported this often. An acknowledgement for each segment of a flight would fill a busy sender's socket. */
const DISORDER_ACK_MS = 0.25
const NEVER = Infinity as Instant

export class Receiver {
  #stream: number
  #next = 0
  /** Key: sequence. Bound: {@link LAST_BURST_LIMIT}. */
  readonly #outOfOrder = new Map<number, Uint8Array>()
  #reassembler = new Reassembler()
  #largestPacket = 0
  #largestPacketAt = 0
  #ackAt = NEVER
  #lastAckAt = -Infinity
  readonly #admit: () => boolean

  /** `admit` is asked once for each new segment. */
  constructor(stream: number, admit: () => boolean = () => true) {
    this.#admit = admit
    this.#stream = stream
  }

  /** When an acknowledgement is due; infinite if none is owed. */
  get ackAt(): Instant {
    return this.#ackAt
  }

  /** The same, with all the delay that the sender allows for. */
  get delayedAckAt(): Instant {
    return Math.max(this.#ackAt, this.#largestPacketAt + MAX_ACK_DELAY_MS) as Instant
  }

  get heldBytes(): number {
    return this.#outOfOrder.size * DATAGRAM_LIMIT + this.#reassembler.heldBytes
  }

  /** Returns the messages that are now complete, in order. */
  onSegment({ stream, sequence, packet, urgent, payload, more }: Segment, now: Instant): readonly ChannelMessage[] {
    if (isNewer(stream, this.#stream)) this.#follow(stream)
    const isExpected = stream === this.#stream && sequence === this.#next && this.#outOfOrder.size === 0
    const dueAt = isExpected ? now + MAX_ACK_DELAY_MS : Math.max(now, this.#lastAckAt + DISORDER_ACK_MS)
    this.#ackAt = urgent ? now : (Math.min(this.#ackAt, dueAt) as Instant)
    const messages: ChannelMessage[] = []
    if (stream !== this.#stream) return messages
    if (packet > this.#largestPacket) {
      this.#largestPacket = packet
      this.#largestPacketAt = now
    }
    if (more === undefined) this.#accept(sequence, payload, messages)
    else {
      // The payloads of a run share their memory, all of which one that is kept on its own would hold.
      for (const [offset, next] of [payload, ...more].entries()) {
        if (stream === this.#stream) this.#accept(sequence + offset, isExpected ? next : next.slice(), messages)
      }
    }
    return messages
  }

  /** `socketMs` is how long datagrams may wait before they are read. The sender must not take that for its own queue. */
  takeAck({ credit, creditBytes, leaveCredit }: Credit, now: Instant, socketMs: number = 0, slices?: SliceOffer): Ack {
    this.#ackAt = NEVER
    this.#lastAckAt = now
    const heldMs = Math.min(MAX_ACK_DELAY_MS, now - this.#largestPacketAt)
    return {
      stream: this.#stream,
      next: this.#next,
      received: this.#received(),
      packet: this.#largestPacket,
      delayMs: Math.floor(
        socketMs > MAX_ACK_DELAY_MS ? MAX_ACK_DELAY_MS + Math.min(socketMs, LONGEST_WAIT_MS) : heldMs,
      ),
      credit,
      creditBytes,
      leaveCredit,
      slices,
    }
  }

  /** Replaces the time at which the next acknowledgement is due. */
  acknowledgeAt(at: Instant): void {
    this.#ackAt = at
  }

  /** Frees what is held. The next acknowledgement names a newer stream, which makes the sender reset. */
  reset(): void {
    this.#follow(successor(this.#stream))
  }

  #accept(sequence: number, payload: Uint8Array, messages: ChannelMessage[]): void {
    const isInWindow = sequence >= this.#next && sequence < this.#next + LAST_BURST_LIMIT
    if (!isInWindow || payload.length === 0 || !this.#admit()) return
    if (sequence === this.#next) this.#advance(payload, messages)
    else this.#outOfOrder.set(sequence, payload)
  }

  #follow(stream: number): void {
    this.#stream = stream
    this.#next = this.#largestPacket = 0
    this.#outOfOrder.clear()
    this.#reassembler = new Reassembler()
  }

  #advance(first: Uint8Array, messages: ChannelMessage[]): void {
    for (
      let payload: Uint8Array | undefined = first;
      payload !== undefined;
      payload = this.#outOfOrder.get(this.#next)
    ) {
      this.#outOfOrder.delete(this.#next++)
      if (!this.#reassembler.add(payload, messages)) return this.reset()
    }
  }

  #received(): Uint8Array {
    if (this.#outOfOrder.size === 0) return NONE_RECEIVED
    const bits = new Uint8Array(((Math.max(...this.#outOfOrder.keys()) - this.#next) >> 3) + 1)
    for (const sequence of this.#outOfOrder.keys()) {
      const offset = sequence - this.#next
      bits[offset >> 3] = (bits[offset >> 3] as number) | (1 << (offset & 7))
    }
    // Only a last burst goes beyond the sender's window, and its sender reads no acknowledgement.
    return bits.subarray(0, WINDOW_SEGMENTS / 8)
  }
}
