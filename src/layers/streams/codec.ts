/** The `stream` datagram: a segment of the sender's stream, an acknowledgement of the receiver's, or both. */
import { isBytes } from '../../input/realm.ts'
import type { Instance } from '../../protocol/types.ts'
import { ARRAY_WIDTH, type Bodies, BYTE_WIDTH, bytesWidth, ID_WIDTH, textWidth, UINT32_WIDTH } from '../../wire/body.ts'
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

export interface StreamMessage {
  readonly kind: 'stream'
  readonly targetInstance: Instance
  readonly segment: Segment | undefined
  readonly ack: Ack | undefined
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
const ACK_WIDTH = ARRAY_WIDTH + 3 * UINT32_WIDTH + 2 * COUNTER_WIDTH

/** The largest payload in a datagram from that sender. */
export function segmentCapacity(sender: string): number {
  const lengthWidth = bytesWidth(PLAIN_LIMIT) - PLAIN_LIMIT
  return PLAIN_LIMIT - HEADER_BYTES - addressingWidth(sender) - SEGMENT_WIDTH - lengthWidth - BYTE_WIDTH
}

export const STREAM_BODIES: Bodies<'stream'> = {
  stream: {
    number: 18,
    width: (sender, { segment, ack }) =>
      addressingWidth(sender) +
      (segment === undefined ? BYTE_WIDTH : SEGMENT_WIDTH + bytesWidth(segment.payload.length)) +
      (ack === undefined ? BYTE_WIDTH : ACK_WIDTH + bytesWidth(ack.received.length)),
    fields: (sender, { targetInstance, segment, ack }) => [
      sender,
      idBytes(targetInstance),
      segment === undefined
        ? null
        : [segment.stream, segment.sequence, segment.packet, segment.urgent, segment.payload],
      ack === undefined ? null : [ack.stream, ack.next, ack.received, ack.packet, ack.delayMs, ack.credit],
    ],
    read: ([, instance, segmentFields, ackFields]) => {
      const targetInstance = idOf(instance) as Instance | undefined
      const segment = Array.isArray(segmentFields) ? readSegment(segmentFields) : undefined
      const ack = Array.isArray(ackFields) ? readAck(ackFields) : undefined
      const isMalformed = (segment === undefined && segmentFields !== null) || (ack === undefined && ackFields !== null)
      return targetInstance === undefined || isMalformed ? undefined : { kind: 'stream', targetInstance, segment, ack }
    },
  },
}

function addressingWidth(sender: string): number {
  return ARRAY_WIDTH + textWidth(sender) + ID_WIDTH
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
