/** The messages of the `messaging` channel. src/docs/internals/frames.md specifies the format. */
import type { Instance } from '../../protocol/types.ts'
import { putUint48, readId, uint48At, writeId } from '../../wire/bytes.ts'
import { costOf } from '../streams/channel.ts'

export type Frame =
  | { readonly type: 'send'; readonly data: Uint8Array }
  | { readonly type: 'ask'; readonly number: number; readonly data: Uint8Array }
  /** `asker` keeps a restarted member from accepting a reply to its predecessor. */
  | {
      readonly type: 'reply' | 'reply-all'
      readonly number: number
      readonly asker: Instance
      readonly data: Uint8Array
    }
  /** No further reply follows. Its data is empty. */
  | { readonly type: 'end'; readonly data: Uint8Array }

/** In the order of their numbers on the wire. */
const TYPES: readonly Frame['type'][] = ['send', 'ask', 'reply', 'reply-all', 'end']
const HEADER_BYTES = { send: 1, ask: 7, reply: 15, 'reply-all': 15, end: 1 } as const
const NUMBER_AT = 1
const ASKER_AT = 7

/** What the frame for this payload counts against the channel's limits. */
export function frameCost({ type, data }: Pick<Frame, 'type' | 'data'>): number {
  return HEADER_BYTES[type] + costOf(data)
}

export function encodeFrame(frame: Frame): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES[frame.type] + frame.data.length)
  bytes[0] = TYPES.indexOf(frame.type)
  if ('number' in frame) putUint48(bytes, NUMBER_AT, frame.number)
  if ('asker' in frame) writeId(bytes, ASKER_AT, frame.asker)
  bytes.set(frame.data, HEADER_BYTES[frame.type])
  return bytes
}

export function frameType(bytes: Uint8Array): Frame['type'] | undefined {
  return TYPES[bytes[0] ?? TYPES.length]
}

/** The highest bit of a request's number asks for queued notices. In requests of older releases it is random. */
export const WANTS_NOTICES = 0x8000_0000_0000

export function requestNumber(frame: Uint8Array): number {
  return uint48At(frame, NUMBER_AT)
}

/** Undefined if the frame is truncated or of an unknown type. */
export function decodeFrame(bytes: Uint8Array): Frame | undefined {
  const type = frameType(bytes)
  if (type === undefined || bytes.length < HEADER_BYTES[type]) return undefined
  const data = bytes.subarray(HEADER_BYTES[type])
  if (type === 'send' || type === 'end') return { type, data }
  const number = requestNumber(bytes)
  return type === 'ask' ? { type, number, data } : { type, number, asker: readId(bytes, ASKER_AT) as Instance, data }
}
