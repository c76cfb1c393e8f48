/**
 * Batching and fragmentation. A segment's payload is a run of chunks, each a message or a fragment of one:
 *
 * ```
 * channel 4 bits | final 1 bit | length 11 bits | bytes
 * ```
 *
 * Only the last chunk of a segment may leave its message unfinished.
 */
import { putUint16, uint16At } from '../../../wire/bytes.ts'
import { DATAGRAM_LIMIT } from '../../../wire/limits.ts'
import { borrowBytes } from '../../../wire/spare-buffers.ts'
import { STREAM_MESSAGE_LIMIT } from './limits.ts'
import { MessageQueue, type Queued } from './message-queue.ts'

const HEADER_BYTES = 2
const CHANNEL_SHIFT = 12
const FINAL = 0x800
const LENGTH_MASK = 0x7ff

/** The payloads of a backlog share allocations, each of which costs more than filling a payload. */
const PAYLOADS_PER_SLAB = 16

/** Those of the segmenter whose backlog has ended last. It alone keeps them for its next, so idle streams hold no memory. */
let keptSlabs: ArrayBuffer[] = []

export interface ChannelMessage extends Queued {
  readonly channel: number
}

export function isChunked(payload: Uint8Array): boolean {
  let at = 0
  while (at + HEADER_BYTES <= payload.length) {
    const header = uint16At(payload, at)
    at += HEADER_BYTES + (header & LENGTH_MASK)
    if ((header & FINAL) === 0) break
  }
  return at === payload.length
}

/** Whether its sender had more to send than fits. */
export function isFull(payload: Uint8Array, capacity: number): boolean {
  return payload.length + HEADER_BYTES >= capacity
}

export function hasChunkOf(channel: number, payload: Uint8Array): boolean {
  for (let at = 0; at < payload.length; at += HEADER_BYTES + (uint16At(payload, at) & LENGTH_MASK)) {
    if (uint16At(payload, at) >>> CHANNEL_SHIFT === channel) return true
  }
  return false
}

/** Queues messages and cuts them into payloads. */
export class Segmenter<Message extends ChannelMessage> {
  readonly #queue = new MessageQueue<Message>(HEADER_BYTES)
  readonly #capacity: number
  /** The message of which a part has been cut, and how much. */
  #current: Message | undefined
  #offset = 0
  #slab: ArrayBuffer | undefined
  #slabOffset = 0
  /** Full slabs whose payloads have all been acknowledged. Bound: the sender's window. */
  readonly #spareSlabs: ArrayBuffer[] = []

  constructor(capacity: number) {
    this.#capacity = capacity
  }

  /** Stopped messages do not count. */
  get isEmpty(): boolean {
    return this.#bytes === 0
  }

  /** Whether the next payload takes all that is queued. */
  get isAtEnd(): boolean {
    return this.#bytes <= this.#capacity
  }

  /** Whether more messages could share a datagram with what is queued, without delaying the end of a long one. */
  isWorthHolding(segments: number): boolean {
    return Math.max(this.#bytes, this.#offset) < segments * this.#capacity
  }

  /** The messages whose end has not been cut. */
  get uncut(): readonly Message[] {
    const queued = this.#queue.toArray()
    return this.#current === undefined ? queued : [this.#current, ...queued]
  }

  push(message: Message): void {
    this.#queue.push(message)
  }

  setStopped(isStopped: boolean): void {
    this.#queue.isStopped = isStopped
  }

  /** The next payload, and the messages that end in it. */
  cut(): { readonly payload: Uint8Array; readonly completes: readonly Message[] } {
    const payload = this.#allocate()
    const completes: Message[] = []
    let at = 0
    while (at + HEADER_BYTES <= payload.length) {
      const message = this.#current ?? this.#queue.first
      const { channel, data } = message
      const length = Math.min(data.length - this.#offset, payload.length - at - HEADER_BYTES)
      const end = this.#offset + length
      const isFinal = end === data.length
      if (length === 0 && !isFinal) break
      putUint16(payload, at, (channel << CHANNEL_SHIFT) | (isFinal ? FINAL : 0) | length)
      payload.set(length === data.length ? data : data.subarray(this.#offset, end), at + HEADER_BYTES)
      at += HEADER_BYTES + length
      if (this.#current === undefined) this.#queue.shift()
      this.#current = isFinal ? undefined : message
      this.#offset = isFinal ? 0 : end
      if (isFinal) completes.push(message)
    }
    return { payload: at === payload.length ? payload : payload.subarray(0, at), completes }
  }

  /** This payload and all before it are no longer needed, and may be overwritten. */
  release(payload: Uint8Array): void {
    const isLastOfSlab =
      payload.length === this.#capacity && payload.byteOffset === (PAYLOADS_PER_SLAB - 1) * this.#capacity
    if (isLastOfSlab) this.#spareSlabs.push(payload.buffer as ArrayBuffer)
    if (!this.isAtEnd || this.#spareSlabs.length === 0 || keptSlabs === this.#spareSlabs) return
    keptSlabs.length = 0
    keptSlabs = this.#spareSlabs
  }

  /** Removes and returns the matching messages of which nothing has been cut yet. */
  discard(matches: (message: Message) => boolean): readonly Message[] {
    return this.#queue.discard(matches)
  }

  drain(): readonly Message[] {
    const current = this.#current
    const queued = this.#queue.discard(() => true)
    this.#current = undefined
    this.#offset = 0
    return current === undefined ? queued : [current, ...queued]
  }

  /** All that may be cut now. */
  get #bytes(): number {
    const rest = this.#current === undefined ? 0 : HEADER_BYTES + this.#current.data.length - this.#offset
    return rest + this.#queue.readyBytes
  }

  #allocate(): Uint8Array {
    const capacity = this.#capacity
    if (this.#bytes <= capacity) {
      this.#slab = undefined
      return new Uint8Array(this.#bytes)
    }
    if (this.#slab === undefined || this.#slabOffset === this.#slab.byteLength) {
      const payloads = Math.min(PAYLOADS_PER_SLAB, Math.floor(this.#bytes / capacity))
      const spare = payloads === PAYLOADS_PER_SLAB ? this.#spareSlabs.pop() : undefined
      this.#slab = spare ?? new ArrayBuffer(capacity * payloads)
      this.#slabOffset = 0
    }
    const payload = new Uint8Array(this.#slab, this.#slabOffset, capacity)
    this.#slabOffset += capacity
    return payload
  }
}

/** Turns consecutive payloads back into messages. */
export class Reassembler {
  /** Bound: {@link STREAM_MESSAGE_LIMIT}, and the reassembly limit of all streams. */
  #fragments: Uint8Array[] = []
  #length = 0

  /** Each fragment keeps a whole payload in memory, however short it is. */
  get heldBytes(): number {
    return this.#fragments.length * DATAGRAM_LIMIT
  }

  /** Appends the messages that end in `payload` to `messages`. False if one is too long. */
  add(payload: Uint8Array, messages: ChannelMessage[]): boolean {
    for (let at = 0; at < payload.length;) {
      const header = uint16At(payload, at)
      const start = at + HEADER_BYTES
      at = start + (header & LENGTH_MASK)
      const fragment = payload.subarray(start, at)
      this.#length += fragment.length
      if (this.#length > STREAM_MESSAGE_LIMIT || this.heldBytes > 2 * STREAM_MESSAGE_LIMIT) return false
      if ((header & FINAL) === 0) this.#fragments.push(fragment)
      else messages.push({ channel: header >>> CHANNEL_SHIFT, data: this.#finish(fragment) })
    }
    return true
  }

  #finish(last: Uint8Array): Uint8Array {
    const length = this.#length
    this.#length = 0
    if (this.#fragments.length === 0) return last
    const data = borrowBytes(length)
    let at = 0
    for (const fragment of this.#fragments) {
      data.set(fragment, at)
      at += fragment.length
    }
    data.set(last, at)
    this.#fragments = []
    return data
  }
}
