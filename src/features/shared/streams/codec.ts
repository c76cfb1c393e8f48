/** The `stream` datagram: a segment of the sender's stream, an acknowledgement of the receiver's, both, or a signal. */
import { isBytes } from '../../../input/realm.ts'
import type { Instance, Life, Sequence } from '../../../protocol/types.ts'
import {
  ARRAY_WIDTH,
  type Bodies,
  BYTE_WIDTH,
  bytesWidth,
  ID_WIDTH,
  textWidth,
  UINT32_WIDTH,
  ZEROS,
} from '../../../wire/body.ts'
import { type Fields, idBytes, idOf, isSafeUint, isUint32 } from '../../../wire/fields.ts'
import { DATAGRAM_LIMIT, HEADER_BYTES, ID_BYTES, PLAIN_LIMIT } from '../../../wire/limits.ts'
import type { PathProbe } from '../routes/routes.ts'
import { isChunked } from './chunks.ts'
import { WINDOW_SEGMENTS } from './limits.ts'

/** A part of the sender's stream. */
export interface Segment {
  /** A newer stream replaces an older one: see {@link isNewer}. */
  readonly stream: number
  /** The position in the stream, from 0. */
  readonly sequence: number
  /** Rises with each transmission, so that a retransmission can be distinguished from the original. */
  readonly packet: number
  /** The sender is running out of window or is retransmitting, and wants an acknowledgement at once. */
  readonly urgent: boolean
  /** Chunks (chunks.ts). Empty in a probe for credit, which takes no position. */
  readonly payload: Uint8Array
  /** The payloads of the next positions, in a large datagram or in slices. */
  readonly more?: readonly Uint8Array[] | undefined
}

/** A receiver's permission to send runs as slices. */
export type SliceOffer = NonNullable<Ack['slices']>

/** What has arrived of a stream, and how much more may be sent. */
export interface Ack {
  /** The stream that it acknowledges. */
  readonly stream: number
  /** All segments below this have arrived. */
  readonly next: number
  /** Selective acknowledgements: bit `n`, lowest first, is set if segment `next + n` has arrived. */
  readonly received: Uint8Array
  /** The highest packet number that has arrived. */
  readonly packet: number
  /** How long ago `packet` arrived. Beyond `MAX_ACK_DELAY_MS`, it is an upper estimate. */
  readonly delayMs: number
  /** How many datagrams the sender may have in flight. */
  readonly credit: number
  /** How many bytes, if that is more than as many small datagrams hold. */
  readonly creditBytes?: number | undefined
  /** Present if the service's backlog is the reason for a low credit: the credit of a sender that is leaving. */
  readonly leaveCredit?: number | undefined
  /** Present after a full segment, if its sender can send slices. */
  readonly slices?:
    | {
        /** The eight bytes that each slice must carry. */
        readonly token: Uint8Array
        /** The most segments in such a run. */
        readonly longestRun: number
      }
    | undefined
}

/** Notifies a peer that messages for it do not get through. */
export interface StuckNotice {
  /** The kind of signal. */
  readonly type: 'stuck'
  /** Bit `n` is set if channel `n` has some. */
  readonly channels: number
}

/** Notifies a peer that one of its requests still waits behind its earlier messages. */
export interface QueuedNotice {
  /** The kind of signal. */
  readonly type: 'queued'
  /** The counter in the number of the oldest such request. */
  readonly counter: number
}

/** A copy of a frame on the channel of cancellations, which cannot wait for credit. */
export interface CancelNotice {
  /** The kind of signal. */
  readonly type: 'cancel'
  /** The numbers of the cancelled requests, encoded. */
  readonly frame: Uint8Array
}

export type Signal = PathProbe | StuckNotice | QueuedNotice | CancelNotice

/** Sent as their index. */
const SIGNALS = ['probe', 'answer', 'stuck', 'queued', 'cancel'] as const

export interface StreamMessage {
  /** The kind of message. */
  readonly kind: 'stream'
  /** The instance that it is addressed to. */
  readonly targetInstance: Instance
  /** Data of the sender's stream, if any. */
  readonly segment: Segment | undefined
  /** An acknowledgement of the receiver's stream, if any. */
  readonly ack: Ack | undefined
  /** Never beside a segment or an acknowledgement. */
  readonly signal?: Signal
}

export function signalTo({ instance }: Life, signal: Signal): StreamMessage {
  return { kind: 'stream', targetInstance: instance, segment: undefined, ack: undefined, signal }
}

/** Serial number arithmetic (RFC 1982): no id is the last, so a forged one cannot block a stream for good. */
export function isNewer(stream: number, than: number): boolean {
  return ((stream - than) | 0) > 0
}

export function successor(stream: number): number {
  return (stream + 1) >>> 0
}

const COUNTER_WIDTH = 9
const SEGMENT_WIDTH = ARRAY_WIDTH + UINT32_WIDTH + 2 * COUNTER_WIDTH + BYTE_WIDTH
const SIGNAL_WIDTH = ARRAY_WIDTH + BYTE_WIDTH + UINT32_WIDTH
/** How much more a segment's fields can take than a probe's, which follows two empty fields instead of one. */
const PROBE_FILL = SEGMENT_WIDTH - SIGNAL_WIDTH - BYTE_WIDTH
const ACK_WIDTH = ARRAY_WIDTH + 3 * UINT32_WIDTH + 2 * COUNTER_WIDTH
const OFFER_WIDTH = ID_WIDTH + UINT32_WIDTH
const LONGEST_ACK_WIDTH = ACK_WIDTH + bytesWidth(WINDOW_SEGMENTS / 8) + 2 * UINT32_WIDTH + OFFER_WIDTH
/** An array of more than 15 elements has a longer header. */
const LONG_ARRAY_EXTRA = 2

/** The largest payload in a datagram from that sender. */
export function segmentCapacity(sender: string): number {
  const lengthWidth = bytesWidth(PLAIN_LIMIT) - PLAIN_LIMIT
  return PLAIN_LIMIT - HEADER_BYTES - addressingWidth(sender) - SEGMENT_WIDTH - lengthWidth - BYTE_WIDTH
}

/** How many segments fit into a datagram of that size. A run leaves room for an acknowledgement. */
export function segmentsPerDatagram(datagramBytes: number, capacity: number): number {
  const spare = datagramBytes - DATAGRAM_LIMIT - LONGEST_ACK_WIDTH - ARRAY_WIDTH - LONG_ARRAY_EXTRA
  return 1 + Math.max(0, Math.floor(spare / bytesWidth(capacity)))
}

export const STREAM_BODIES: Bodies<'stream'> = {
  stream: {
    number: 18,
    mayBeLarge: true,
    width: (sender, { segment, ack, signal }) =>
      addressingWidth(sender) +
      (segment === undefined ? BYTE_WIDTH : segmentWidth(segment)) +
      (ack === undefined ? BYTE_WIDTH : ackWidth(ack)) +
      (signal === undefined ? 0 : SIGNAL_WIDTH + bytesWidth(paddingOf(signal))),
    fields: (sender, { targetInstance, segment, ack, signal }) => {
      const fields = [
        sender,
        idBytes(targetInstance),
        segment === undefined ? null : fieldsOfSegment(segment),
        ack === undefined ? null : fieldsOfAck(ack),
      ]
      return signal === undefined ? fields : [...fields, signalFields(signal)]
    },
    read: ([, instance, segmentFields, ackFields, further], mayKeep) => {
      const targetInstance = idOf(instance) as Instance | undefined
      const segment = Array.isArray(segmentFields) ? readSegment(segmentFields, mayKeep) : undefined
      const ack = Array.isArray(ackFields) ? readAck(ackFields) : undefined
      const isMalformed = (segment === undefined && segmentFields !== null) || (ack === undefined && ackFields !== null)
      if (targetInstance === undefined || isMalformed) return undefined
      const message: StreamMessage = { kind: 'stream', targetInstance, segment, ack }
      const signal = Array.isArray(further) ? readSignal(further) : undefined
      return signal === undefined ? message : { ...message, signal }
    },
  },
}

function addressingWidth(sender: string): number {
  return ARRAY_WIDTH + textWidth(sender) + ID_WIDTH
}

function segmentWidth({ payload, more }: Segment): number {
  const further = more?.reduce((width, { length }) => width + bytesWidth(length), ARRAY_WIDTH + LONG_ARRAY_EXTRA) ?? 0
  return SEGMENT_WIDTH + bytesWidth(payload.length) + further
}

function ackWidth({ received, creditBytes, leaveCredit, slices }: Ack): number {
  const credits = leaveCredit === undefined && slices === undefined ? Number(creditBytes !== undefined) : 2
  return ACK_WIDTH + bytesWidth(received.length) + credits * UINT32_WIDTH + (slices === undefined ? 0 : OFFER_WIDTH)
}

function fieldsOfSegment({ stream, sequence, packet, urgent, payload, more }: Segment): Fields {
  return more === undefined
    ? [stream, sequence, packet, urgent, payload]
    : [stream, sequence, packet, urgent, payload, more]
}

function fieldsOfAck(ack: Ack): Fields {
  const { stream, next, received, packet, delayMs, credit, creditBytes, leaveCredit, slices } = ack
  const fields = [stream, next, received, packet, delayMs, credit]
  if (slices !== undefined) return [...fields, creditBytes ?? 0, leaveCredit ?? null, slices.token, slices.longestRun]
  if (leaveCredit !== undefined) return [...fields, creditBytes ?? 0, leaveCredit]
  return creditBytes === undefined ? fields : [...fields, creditBytes]
}

function paddingOf(signal: Signal): number {
  if (signal.type === 'cancel') return signal.frame.length
  return signal.type === 'probe' ? signal.padding + PROBE_FILL : 0
}

function valueOf(signal: Signal): number {
  if (signal.type === 'stuck') return signal.channels
  if (signal.type === 'cancel') return 0
  return signal.type === 'queued' ? signal.counter : signal.nonce
}

function signalFields(signal: Signal): Fields {
  const bytes = signal.type === 'cancel' ? signal.frame : ZEROS.subarray(0, paddingOf(signal))
  return [SIGNALS.indexOf(signal.type), valueOf(signal), bytes]
}

/** Undefined also for a signal of a later release, which is ignored. */
function readSignal([index, value, bytes]: Fields): Signal | undefined {
  const type = isUint32(index) ? SIGNALS[index] : undefined
  if (type === undefined || !isUint32(value) || !isBytes(bytes)) return undefined
  if (type === 'stuck') return { type, channels: value }
  if (type === 'queued') return { type, counter: value }
  if (type === 'cancel') return { type, frame: bytes }
  return { type, nonce: value as Sequence, padding: Math.max(0, bytes.length - PROBE_FILL) }
}

function readSegment(
  [stream, sequence, packet, urgent, payload, more]: Fields,
  mayKeep: boolean = false,
): Segment | undefined {
  if (!isUint32(stream) || !isSafeUint(sequence) || !isSafeUint(packet) || typeof urgent !== 'boolean') return undefined
  if (!isPayload(payload)) return undefined
  if (!Array.isArray(more)) return { stream, sequence, packet, urgent, payload: payload.slice() }
  if (more.length >= WINDOW_SEGMENTS || !more.every(isPayload)) return undefined
  if (mayKeep) return { stream, sequence, packet, urgent, payload, more }
  return { stream, sequence, packet, urgent, payload: payload.slice(), more: more.map((next) => next.slice()) }
}

function isPayload(value: unknown): value is Uint8Array {
  return isBytes(value) && value.length <= DATAGRAM_LIMIT && isChunked(value)
}

function readAck(fields: Fields): Ack | undefined {
  const [stream, next, received, packet, delayMs, credit, creditBytes, leaveCredit, token, longestRun] = fields
  if (!isUint32(stream) || !isSafeUint(next) || !isSafeUint(packet) || !isUint32(delayMs) || !isUint32(credit))
    return undefined
  if (!isBytes(received) || received.length > WINDOW_SEGMENTS / 8) return undefined
  const isOffer = isBytes(token) && token.length === ID_BYTES && isUint32(longestRun)
  return {
    stream,
    next,
    received: received.slice(),
    packet,
    delayMs,
    credit,
    creditBytes: isUint32(creditBytes) ? creditBytes : undefined,
    leaveCredit: isUint32(leaveCredit) ? leaveCredit : undefined,
    slices: isOffer ? { token: token.slice(), longestRun } : undefined,
  }
}
