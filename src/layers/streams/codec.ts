/** The `stream` datagram: a segment of the sender's stream, an acknowledgement of the receiver's, both, or a signal. */
import { isBytes } from '../../input/realm.ts'
import type { Instance, Sequence } from '../../protocol/types.ts'
import {
  ARRAY_WIDTH,
  type Bodies,
  BYTE_WIDTH,
  bytesWidth,
  ID_WIDTH,
  textWidth,
  UINT32_WIDTH,
  ZEROS,
} from '../../wire/body.ts'
import { type Fields, idBytes, idOf, isSafeUint, isUint32 } from '../../wire/fields.ts'
import { HEADER_BYTES, PLAIN_LIMIT } from '../../wire/limits.ts'
import { isChunked } from './chunks.ts'
import { WINDOW_SEGMENTS } from './limits.ts'

export interface Segment {
  /** A newer stream replaces an older one: see {@link isNewer}. */
  readonly stream: number
  /** The position in the stream, from 0. */
  readonly sequence: number
  /** Rises with each transmission, so that a retransmission can be told from the original. */
  readonly packet: number
  /** The sender is running out of window or is retransmitting, and wants an acknowledgement at once. */
  readonly urgent: boolean
  /** Chunks (chunks.ts). Empty in a probe for credit, which takes no position. */
  readonly payload: Uint8Array
}

export interface Ack {
  readonly stream: number
  /** All segments below this have arrived. */
  readonly next: number
  /** Selective acknowledgements: bit `n`, lowest first, is set if segment `next + n` has arrived. */
  readonly received: Uint8Array
  /** The highest packet number that has arrived, and how long ago. */
  readonly packet: number
  readonly delayMs: number
  /** How many datagrams the sender may have in flight. */
  readonly credit: number
}

/** Tests a path (routes.ts). The answer repeats the nonce. */
export interface PathProbe {
  readonly type: 'probe' | 'answer'
  readonly nonce: Sequence
  /** Makes the datagram at least as large as a segment with so many bytes of payload. */
  readonly padding: number
}

/** Tells a peer that messages for it do not get through. */
export interface StuckNotice {
  readonly type: 'stuck'
  /** Bit `n` is set if channel `n` has some. */
  readonly channels: number
}

export type PathSignal = PathProbe | StuckNotice

/** Sent as their index. */
const SIGNALS = ['probe', 'answer', 'stuck'] as const

export interface StreamMessage {
  readonly kind: 'stream'
  readonly targetInstance: Instance
  readonly segment: Segment | undefined
  readonly ack: Ack | undefined
  /** Only for members with the feature `relay`, and never beside a segment or an acknowledgement. */
  readonly signal?: PathSignal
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

/** The largest payload in a datagram from that sender. */
export function segmentCapacity(sender: string): number {
  const lengthWidth = bytesWidth(PLAIN_LIMIT) - PLAIN_LIMIT
  return PLAIN_LIMIT - HEADER_BYTES - addressingWidth(sender) - SEGMENT_WIDTH - lengthWidth - BYTE_WIDTH
}

export const STREAM_BODIES: Bodies<'stream'> = {
  stream: {
    number: 18,
    width: (sender, { segment, ack, signal }) =>
      addressingWidth(sender) +
      (segment === undefined ? BYTE_WIDTH : SEGMENT_WIDTH + bytesWidth(segment.payload.length)) +
      (ack === undefined ? BYTE_WIDTH : ACK_WIDTH + bytesWidth(ack.received.length)) +
      (signal === undefined ? 0 : SIGNAL_WIDTH + bytesWidth(paddingOf(signal))),
    fields: (sender, { targetInstance, segment, ack, signal }) => {
      const fields = [
        sender,
        idBytes(targetInstance),
        segment === undefined
          ? null
          : [segment.stream, segment.sequence, segment.packet, segment.urgent, segment.payload],
        ack === undefined ? null : [ack.stream, ack.next, ack.received, ack.packet, ack.delayMs, ack.credit],
      ]
      return signal === undefined ? fields : [...fields, signalFields(signal)]
    },
    read: ([, instance, segmentFields, ackFields, further]) => {
      const targetInstance = idOf(instance) as Instance | undefined
      const segment = Array.isArray(segmentFields) ? readSegment(segmentFields) : undefined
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

function paddingOf(signal: PathSignal): number {
  return signal.type === 'probe' ? signal.padding + PROBE_FILL : 0
}

function signalFields(signal: PathSignal): Fields {
  const value = signal.type === 'stuck' ? signal.channels : signal.nonce
  return [SIGNALS.indexOf(signal.type), value, ZEROS.subarray(0, paddingOf(signal))]
}

/** Undefined also for a signal of a later release, which is ignored. */
function readSignal([index, value, zeros]: Fields): PathSignal | undefined {
  const type = isUint32(index) ? SIGNALS[index] : undefined
  if (type === undefined || !isUint32(value) || !isBytes(zeros)) return undefined
  if (type === 'stuck') return { type, channels: value }
  return { type, nonce: value as Sequence, padding: Math.max(0, zeros.length - PROBE_FILL) }
}

function readSegment([stream, sequence, packet, urgent, payload]: Fields): Segment | undefined {
  if (!isUint32(stream) || !isSafeUint(sequence) || !isSafeUint(packet) || typeof urgent !== 'boolean') return undefined
  return isBytes(payload) && isChunked(payload)
    ? { stream, sequence, packet, urgent, payload: payload.slice() }
    : undefined
}

function readAck([stream, next, received, packet, delayMs, credit]: Fields): Ack | undefined {
  if (!isUint32(stream) || !isSafeUint(next) || !isSafeUint(packet) || !isUint32(delayMs) || !isUint32(credit))
    return undefined
  if (!isBytes(received) || received.length > WINDOW_SEGMENTS / 8) return undefined
  return { stream, next, received: received.slice(), packet, delayMs, credit }
}
