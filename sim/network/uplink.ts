/** The one queue through which a host sends to all others. */
import { type Fields, number, optional } from '../../src/checks.ts'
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

  constructor(bytesPerSecond: number, queueBytes: number = QUEUE_BYTES) {
    this.#queue = new Bottleneck(bytesPerSecond, queueBytes)
    this.#withoutStreams = new Bottleneck(bytesPerSecond, queueBytes)
  }

  get emptyAtMs(): number {
    return this.#queue.emptyAtMs
  }

  enter(length: number, isStream: boolean, nowMs: number): UplinkDelay {
    const bytes = length + HEADERS_BYTES
    return {
      ms: this.#queue.enter(bytes, nowMs) ?? Infinity,
      withoutStreamsMs: isStream ? 0 : (this.#withoutStreams.enter(bytes, nowMs) ?? Infinity),
    }
  }
}
