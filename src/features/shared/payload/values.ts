/** Converts between the service's values and the payloads of messages, requests and broadcasts. */
import { atOnce, printed } from '../../../input/checks.ts'
import { RollcallError } from '../../../errors.ts'
import type { Allocate } from '../../../wire/bytes.ts'
import { type EncodedMetadata, encodePlain, TYPED_ARRAY_REMEDY } from '../../../wire/metadata.ts'
import { borrowBytes, recycleBytes } from '../../../wire/spare-buffers.ts'
import type { Decoded } from './format.ts'
import { decodeDirectPayload, encodeDirectPayload } from './message.ts'
import { MESSAGE_LIMIT } from './datagram.ts'

/** A validator of the user's. */
export type Read = (raw: unknown) => unknown

/** Received data as the user's type, or why it cannot be read. */
export type Reading<Data = unknown> = { readonly data: Data } | { readonly cause: unknown }

/** Stands for a reply that cannot be sent. All data takes a byte at least. */
export const NO_REPLY: Uint8Array = new Uint8Array()

/** Encodes a message that must fit one datagram, under the rules for metadata. */
export function encodeMessage(value: unknown): EncodedMetadata {
  return encodePlain(value ?? null, 'message', MESSAGE_LIMIT)
}

/** For `broadcast` and `askAll`. Throws `ROLLCALL_MESSAGE`, naming the part that cannot be sent. */
export function encoded(data: unknown): Uint8Array {
  const result = encodeMessage(data)
  if (result.ok) return result.bytes
  const typeRemedy = result.isTypedArray ? TYPED_ARRAY_REMEDY : 'broadcast plain data, or use a topic'
  const remedy = result.code === 'size' ? 'a topic, send() and ask() take up to 1 MiB' : typeRemedy
  throw new RollcallError('ROLLCALL_MESSAGE', `${result.path} ${result.problem}; ${remedy}`)
}

/** The same for `send`, `ask` and replies, which take what a topic takes. */
export function encodedDirect(value: unknown, allocateLarge?: Allocate): Uint8Array {
  const result = encodeDirectPayload(value, allocateLarge)
  if (!result.ok) throw new RollcallError('ROLLCALL_MESSAGE', `${result.path} ${result.problem}`)
  return result.bytes
}

/** A method keeps `undefined`, as no bytes at all. */
export function encodeCallPayload(value: unknown): Uint8Array {
  return value === undefined ? new Uint8Array() : encodedDirect(value)
}

export function decodeCallPayload(bytes: Uint8Array): Decoded<unknown> {
  return bytes.length === 0 ? { ok: true, value: undefined } : decodeDirectPayload(bytes)
}

/** Like {@link encodeCallPayload}, for bytes that are sent once and recycled then. */
export function disposableCallPayload(value: unknown): Uint8Array {
  return value === undefined ? new Uint8Array() : encodedDirect(value, borrowBytes)
}

/** Decodes the bytes and recycles them, so they must not be read again. The value shares no memory with them. */
export function consumeCallPayload(bytes: Uint8Array): Decoded<unknown> {
  const decoded = decodeCallPayload(bytes)
  recycleBytes(bytes)
  return decoded
}

/** `option` is the name under which the user has passed `read`. Never throws. */
export function readingOf(decoded: Decoded<unknown>, read: Read | undefined, option: string): Reading {
  if (!decoded.ok) return { cause: new RollcallError('ROLLCALL_MESSAGE', 'the payload is malformed') }
  try {
    return { data: read === undefined ? decoded.value : atOnce(read(decoded.value), option) }
  } catch (cause) {
    return { cause }
  }
}

export function checkName(name: unknown): void {
  if (typeof name !== 'string')
    throw new RollcallError(
      'ROLLCALL_OPTIONS',
      `the first argument must be the name of a member, such as member.name; got ${printed(name)}`,
    )
}
