/** The messages of the channels `messaging`, `cancellations` and `holds`. src/docs/internals/frames.md specifies the format. */
import type { HoldSignal } from '../../shared/intake/sender-holds.ts'
import type { Instance } from '../../../protocol/types.ts'
import { putUint48, readId, uint48At, writeId } from '../../../wire/bytes.ts'
import { behindHeader } from '../../shared/payload/message.ts'
import { costOf } from '../../shared/streams/channel.ts'
import type { Lane } from '../../shared/streams/message-queue.ts'

export type Frame =
  | { readonly type: 'send'; readonly data: Uint8Array }
  | { readonly type: 'ask'; readonly number: number; readonly method?: string | undefined; readonly data: Uint8Array }
  /** `asker` keeps a restarted member from accepting a reply to its predecessor. */
  | {
      readonly type: 'reply' | 'reply-all'
      readonly number: number
      readonly asker: Instance
      /** Only for `reply`. */
      readonly isFailure?: boolean
      readonly data: Uint8Array
    }
  /** No further reply follows. Its data is empty. */
  | { readonly type: 'end'; readonly data: Uint8Array }
  /** The sender's service knows that the recipient is leaving. Its data is {@link FIRST_FENCE} or {@link LAST_FENCE}. */
  | { readonly type: 'fence'; readonly data: Uint8Array }

export const FIRST_FENCE: Uint8Array = new Uint8Array()
/** No `send` follows. */
export const LAST_FENCE: Uint8Array = Uint8Array.of(1)

export type ReplyFrame = Extract<Frame, { readonly asker: Instance }>

/** By their numbers on the wire. `call` is an `ask` with a method, and `failure` is a `reply` with an error. */
const TYPES: readonly Frame['type'][] = ['send', 'ask', 'reply', 'reply-all', 'end', 'ask', 'reply', 'fence']
const CALL = 5
const FAILURE = 6
const HEADER_BYTES = { send: 1, ask: 7, reply: 15, 'reply-all': 15, end: 1, fence: 1 } as const
const NUMBER_AT = 1
const ASKER_AT = 7
/** The length of the method's name, and then the name in ASCII. */
const METHOD_AT = 7

type Sized = Pick<Frame, 'type' | 'data'> & { readonly method?: string | undefined }

function headerBytes({ type, method }: Sized): number {
  return HEADER_BYTES[type] + (method === undefined ? 0 : 1 + method.length)
}

/** What the frame for this payload counts against the channel's limits. */
export function frameCost(frame: Sized): number {
  return headerBytes(frame) + costOf(frame.data)
}

export function encodeFrame(frame: Frame, allocate?: (length: number) => Uint8Array): Uint8Array {
  const bytes = behindHeader(headerBytes(frame), frame.data, allocate)
  bytes[0] = 'asker' in frame && frame.isFailure === true ? FAILURE : TYPES.indexOf(frame.type)
  if ('number' in frame) putUint48(bytes, NUMBER_AT, frame.number)
  if ('asker' in frame) writeId(bytes, ASKER_AT, frame.asker)
  if (frame.type === 'ask' && frame.method !== undefined) {
    const { method } = frame
    bytes[0] = CALL
    bytes[METHOD_AT] = method.length
    for (let index = 0; index < method.length; index++) bytes[METHOD_AT + 1 + index] = method.charCodeAt(index)
  }
  return bytes
}

export function frameType(bytes: Uint8Array): Frame['type'] | undefined {
  return TYPES[bytes[0] ?? TYPES.length]
}

/** A fence vouches for the sends before it, and an `ask()` follows them to the same handlers. */
export function laneOf(bytes: Uint8Array): Lane | undefined {
  const type = frameType(bytes)
  if (type === 'send') return 'stoppable'
  return type === 'fence' || (type === 'ask' && bytes[0] !== CALL) ? 'barrier' : undefined
}

/** The highest bit of a request's number asks for queued notices. */
export const WANTS_NOTICES = 0x8000_0000_0000

export function requestNumber(frame: Uint8Array): number {
  return uint48At(frame, NUMBER_AT)
}

/** Undefined if the frame is truncated or of an unknown type. */
export function decodeFrame(bytes: Uint8Array): Frame | undefined {
  const type = frameType(bytes)
  if (type === undefined || bytes.length < HEADER_BYTES[type]) return undefined
  if (bytes[0] === CALL) return decodeCall(bytes)
  const data = bytes.subarray(HEADER_BYTES[type])
  if (type === 'send' || type === 'end' || type === 'fence') return { type, data }
  const number = requestNumber(bytes)
  if (type === 'ask') return { type, number, method: undefined, data }
  return { type, number, asker: readId(bytes, ASKER_AT) as Instance, isFailure: bytes[0] === FAILURE, data }
}

function decodeCall(bytes: Uint8Array): Frame | undefined {
  const dataAt = METHOD_AT + 1 + (bytes[METHOD_AT] ?? 0)
  if (bytes.length < dataAt) return undefined
  let method = ''
  for (let at = METHOD_AT + 1; at < dataAt; at++) method += String.fromCharCode(bytes[at] as number)
  return { type: 'ask', number: requestNumber(bytes), method, data: bytes.subarray(dataAt) }
}

/** The only type on its channel. */
const CANCEL = 0
const NUMBER_BYTES = 6

/** The requests that one frame cancels. It must fit a datagram, to serve as a notice. */
export const CANCEL_LIMIT = 128

export function encodeCancel(numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(1 + NUMBER_BYTES * numbers.length)
  bytes[0] = CANCEL
  for (const [index, number] of numbers.entries()) putUint48(bytes, 1 + NUMBER_BYTES * index, number)
  return bytes
}

/** Undefined for an unknown type. */
export function decodeCancel(bytes: Uint8Array): readonly number[] | undefined {
  if (bytes[0] !== CANCEL) return undefined
  const length = Math.min(CANCEL_LIMIT, Math.floor((bytes.length - 1) / NUMBER_BYTES))
  return Array.from({ length }, (_, index) => uint48At(bytes, 1 + NUMBER_BYTES * index))
}

/** A `bare-stop` lacks the byte that says whether the queue is full. */
export type HoldFrame = HoldSignal | 'refuse' | 'bare-stop'

/** By their numbers on the wire: the first byte, and the second one of a `stop`. */
const HOLDS = ['hold', 'release', 'stop', 'resume', 'refuse'] as const
const STOPS = ['stop', 'full', 'stuck'] as const

export function encodeHold(type: Exclude<HoldFrame, 'bare-stop'>): Uint8Array {
  const isStop = type === 'stop' || type === 'full' || type === 'stuck'
  return isStop ? Uint8Array.of(HOLDS.indexOf('stop'), STOPS.indexOf(type)) : Uint8Array.of(HOLDS.indexOf(type))
}

/** Undefined for an unknown type. */
export function decodeHold(bytes: Uint8Array): HoldFrame | undefined {
  const type = HOLDS[bytes[0] ?? HOLDS.length]
  return type === 'stop' ? (STOPS[bytes[1] ?? STOPS.length] ?? 'bare-stop') : type
}
