/** The messages on the `topics` channel. src/docs/internals/frames.md specifies the format. */
import { SUBSCRIPTIONS_LIMIT } from './limits.ts'

export type Frame =
  | { readonly type: 'data'; readonly topic: string; readonly payload: Uint8Array }
  | { readonly type: 'watch' }
  | { readonly type: 'skipped'; readonly topic: string; readonly ageMs: number }
  | ListFrame

export interface ListFrame {
  readonly type: 'subscriptions' | 'subscribe' | 'unsubscribe' | 'end' | 'hold' | 'release'
  readonly topics: readonly string[]
}

/** A type's index is its number on the wire. */
const TYPES = [
  'data',
  'watch',
  'subscriptions',
  'subscribe',
  'unsubscribe',
  'skipped',
  'end',
  'hold',
  'release',
] as const
const FROM_SUBSCRIBER = new Set<unknown>(['subscriptions', 'subscribe', 'unsubscribe', 'hold', 'release'])
const AGE_BYTES = 4
const MAX_AGE_MS = 0xffff_ffff

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** The latest ASCII name. Consecutive frames mostly share their topic, and comparing is cheaper than decoding. */
let latestName = ''

export function nameBytes(topic: string): Uint8Array {
  return encoder.encode(topic)
}

/** What precedes the payload in each of a topic's data frames. */
export function dataHeader(topic: string): Uint8Array {
  return withNames('data', [topic])
}

export function isData(frame: Uint8Array): boolean {
  return frame[0] === TYPES.indexOf('data')
}

/** An `end` frame vouches for the data before it, so the two are only ever discarded together. */
export function isDataOrEnd(frame: Uint8Array): boolean {
  return isData(frame) || frame[0] === TYPES.indexOf('end')
}

/** Whether a subscriber sends it to a publisher. */
export function isFromSubscriber(frame: Uint8Array): boolean {
  return FROM_SUBSCRIBER.has(TYPES[frame[0] ?? TYPES.length])
}

export function encodeControl(frame: Exclude<Frame, { type: 'data' }>): Uint8Array {
  if (frame.type !== 'skipped') return withNames(frame.type, frame.type === 'watch' ? [] : frame.topics)
  const bytes = withNames(frame.type, [frame.topic], AGE_BYTES)
  new DataView(bytes.buffer).setUint32(bytes.length - AGE_BYTES, Math.min(frame.ageMs, MAX_AGE_MS))
  return bytes
}

/** Undefined for a malformed frame or an unknown type. */
export function decodeFrame(bytes: Uint8Array): Frame | undefined {
  const type = TYPES[bytes[0] ?? TYPES.length]
  if (type === undefined) return undefined
  if (type === 'watch') return { type }
  if (type !== 'data' && type !== 'skipped') return decodeList(type, bytes)
  const topic = nameAt(bytes, 1)
  if (topic === undefined) return undefined
  const rest = bytes.subarray(endOfName(bytes, 1))
  if (type === 'data') return { type, topic, payload: rest }
  if (rest.length < AGE_BYTES) return undefined
  return { type, topic, ageMs: new DataView(rest.buffer, rest.byteOffset).getUint32(0) }
}

function decodeList(type: ListFrame['type'], bytes: Uint8Array): ListFrame | undefined {
  const topics: string[] = []
  for (let at = 1; at < bytes.length; at = endOfName(bytes, at)) {
    const topic = nameAt(bytes, at)
    if (topic === undefined || topics.push(topic) > SUBSCRIPTIONS_LIMIT) return undefined
  }
  return { type, topics }
}

function withNames(type: Frame['type'], topics: readonly string[], spareBytes = 0): Uint8Array {
  const names = topics.map(nameBytes)
  const bytes = new Uint8Array(names.reduce((sum, { length }) => sum + 1 + length, 1 + spareBytes))
  bytes[0] = TYPES.indexOf(type)
  let at = 1
  for (const name of names) {
    bytes[at++] = name.length
    bytes.set(name, at)
    at += name.length
  }
  return bytes
}

function endOfName(bytes: Uint8Array, at: number): number {
  return at + 1 + (bytes[at] ?? 0)
}

function isLatestName(bytes: Uint8Array, at: number): boolean {
  for (let index = 0; index < latestName.length; index++)
    if (latestName.charCodeAt(index) !== bytes[at + 1 + index]) return false
  return latestName.length === bytes[at]
}

function nameAt(bytes: Uint8Array, at: number): string | undefined {
  const end = endOfName(bytes, at)
  if (end === at + 1 || end > bytes.length) return undefined
  if (isLatestName(bytes, at)) return latestName
  const name = decoder.decode(bytes.subarray(at + 1, end))
  if (name.length === bytes[at]) latestName = name
  // Invalid UTF-8 decodes to replacement characters, and might not fit its length byte when it is sent back.
  return name.includes('\ufffd') && nameBytes(name).length !== bytes[at] ? undefined : name
}
