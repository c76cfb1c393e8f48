/** The one queue through which a host sends to all others. */
import { type Fields, number, optional } from '../../src/input/checks.ts'
import { Bottleneck } from './faulty-link.ts'
import { HEADERS_BYTES } from './link-options.ts'

/** A host's uplink. Bytes are those on the wire: the datagram and 28 bytes of headers. */
export interface UplinkOptions {
  /** How many bytes the host sends per second, to all others together. Default: unlimited. */
  readonly bytesPerSecond?: number | undefined
  /** The size of its queue. A packet that does not fit is dropped. Default: 1,500,000, Linux's 1,000 full packets. */
  readonly queueBytes?: number | undefined
}

export const UPLINK_FIELDS: Fields = {
  bytesPerSecond: optional(number({ whole: false, atLeast: 1, atMost: Number.MAX_SAFE_INTEGER })),
  queueBytes: optional(number({ whole: true, atLeast: 1, atMost: Number.MAX_SAFE_INTEGER })),
}

const QUEUE_BYTES = 1_500_000

/** What was in flight at the former rate is acked within this time on a LAN, and as much again is sent in its place. */
const FALL_MS = 25

/** How long a packet waits, in milliseconds. Infinity if it is dropped. */
export interface UplinkDelay {
  readonly ms: number
  /** What it would be if rollcall's streams sent nothing. Only this part is a fault: the rest is rollcall's to control. */
  readonly withoutStreamsMs: number
}

export const NO_DELAY: UplinkDelay = { ms: 0, withoutStreamsMs: 0 }

export class Uplink {
  readonly #queue: Bottleneck
  readonly #withoutStreams: Bottleneck
  readonly #bytesPerSecond: number
  #fellAtMs = -Infinity
  #fallBacklogEndsAtMs = -Infinity

  constructor(bytesPerSecond: number, queueBytes: number = QUEUE_BYTES) {
    this.#bytesPerSecond = bytesPerSecond
    this.#queue = new Bottleneck(bytesPerSecond, queueBytes)
    this.#withoutStreams = new Bottleneck(bytesPerSecond, queueBytes)
  }

  /** When the packets have left that were queued as the rate fell, before the sender could notice. Later ones do not move it. */
  get fallBacklogEndsAtMs(): number {
    return this.#fallBacklogEndsAtMs
  }

  /** This uplink takes the place of another. */
  succeed(former: Uplink, nowMs: number): void {
    if (this.#bytesPerSecond < former.#bytesPerSecond) this.#fellAtMs = nowMs
  }

  enter(length: number, isStream: boolean, nowMs: number): UplinkDelay {
    const bytes = length + HEADERS_BYTES
    const ms = this.#queue.enter(bytes, nowMs) ?? Infinity
    if (nowMs < this.#fellAtMs + FALL_MS) this.#fallBacklogEndsAtMs = this.#queue.emptyAtMs
    return {
      ms,
      withoutStreamsMs: isStream ? 0 : (this.#withoutStreams.enter(bytes, nowMs) ?? Infinity),
    }
  }
}
