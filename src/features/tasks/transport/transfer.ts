/** The two ends of one statement on its way. */
import type { Stall } from '../../shared/routes/stall.ts'
import { PART_BYTES, type TasksPart } from './codec.ts'

const EARLY_RETRY_AFTER = 3

/** The sender's end: a window of parts, which goes back to the first missing one at a timeout. */
export class Transfer {
  readonly listing: number
  readonly name: string
  readonly serial: number
  readonly count: number
  /** Timeouts since the last progress. */
  retries = 0
  stall: Stall | undefined
  readonly #bytes: Uint8Array
  #acknowledged = 0
  #sent = 0
  /** When it first went back since the last progress, and how far it had come. */
  #rewind = { at: 0, sent: 0 }
  #hasRetriedEarly = false

  constructor(listing: number, name: string, serial: number, bytes: Uint8Array) {
    this.listing = listing
    this.name = name
    this.serial = serial
    this.count = Math.max(1, Math.ceil(bytes.length / PART_BYTES))
    this.#bytes = bytes
  }

  /** The parts that may leave now. */
  *take(window: number): Generator<Pick<TasksPart, 'index' | 'count' | 'bytes'>> {
    while (this.#sent < Math.min(this.count, this.#acknowledged + window)) {
      const index = this.#sent++
      yield { index, count: this.count, bytes: this.#bytes.subarray(index * PART_BYTES, (index + 1) * PART_BYTES) }
    }
  }

  /** Returns whether it is progress. `next` falls if the receiver has removed this member, and forgotten the parts. */
  onAck(next: number, sentAt: number): boolean {
    const isProgress = next > this.#acknowledged
    this.#acknowledged = next
    // The ack of an earlier part shows that the timeout was too short, and that the others are on their way.
    this.#sent = Math.max(this.#sent, next, isProgress && sentAt < this.#rewind.at ? this.#rewind.sent : 0)
    if (isProgress) this.retries = 0
    return isProgress
  }

  /** True once, when its backoff has grown. More would flood a peer that is busy, and so sends much. */
  takeEarlyRetry(): boolean {
    if (this.retries < EARLY_RETRY_AFTER || this.#hasRetriedEarly) return false
    return (this.#hasRetriedEarly = true)
  }

  onTimeout(now: number): void {
    if (this.retries++ === 0) this.#rewind = { at: Math.floor(now), sent: this.#sent }
    this.#sent = this.#acknowledged
  }
}

/** The receiver's end. */
export class Reception {
  readonly serial: number
  /** The first part that is missing. */
  next = 0
  readonly #count: number
  /** Bound: the codec's limit of parts. */
  #parts: Uint8Array[] = []

  constructor({ serial, count }: TasksPart) {
    this.serial = serial
    this.#count = count
  }

  /** Returns the statement if this part completes it. */
  add({ index, count, bytes }: TasksPart): Uint8Array | undefined {
    if (count !== this.#count || index < this.next) return undefined
    this.#parts[index] = bytes
    while (this.#parts[this.next] !== undefined) this.next++
    return this.next < count ? undefined : Buffer.concat(this.#parts.splice(0))
  }
}
