/** What a caller sends to an object's owner, and the failures that it can get back. */
import { decodeData, encodeData } from '../shared/payload/data.ts'
import { RollcallError } from '../../index.ts'

/** Later releases may append fields. `timeoutMs` is how long the caller still waits. For `round`, see order.ts. */
export type Request = readonly [key: string, input: Uint8Array, timeoutMs: number, isRead: boolean, round?: number]

/** It bounds the memory of the keys. */
export const KEY_LIMIT = 1024

/** The values of `remote.code`. Only `uncertain` may have saved something. */
export const CODES = {
  busy: 'OBJECT_BUSY',
  notLoaded: 'OBJECT_NOT_LOADED',
  uncertain: 'OBJECT_MAYBE_SAVED',
  /** The caller tries the next member. */
  notHost: 'OBJECT_NOT_HOST',
} as const

/**
 * With `notHost`, for a write that may have been given up. A caller that knows this text sends the write to the same
 * owner again, so it must not change. Any other caller tries the next member.
 */
export const UNWANTED = 'the call may have ended before its turn'

export type Code = (typeof CODES)[keyof typeof CODES]

/** Those of the database are not exposed: they warn on the owner, and their text may hold a password. */
export function failure(code: Code, message: string, options?: ErrorOptions): Error {
  return Object.assign(new Error(message, options), { code, expose: code === CODES.busy || code === CODES.notHost })
}

/** Encoded on its own, so that a retry sends what the caller passed, and each run of a method gets a mutable copy. */
export function encodeInput(input: unknown): Uint8Array {
  const encoded = encodeData(input, 0, 'input')
  if (encoded.ok) return encoded.bytes
  throw notSent('ROLLCALL_MESSAGE', `${encoded.path} ${encoded.problem}`)
}

export function decodeInput(bytes: Uint8Array): unknown {
  const decoded = decodeData(bytes)
  if (decoded.ok) return decoded.value
  throw new RollcallError('ROLLCALL_MESSAGE', 'the input is malformed')
}

export function readRequest(raw: unknown): Request {
  const [key, input, timeoutMs] = Array.isArray(raw) ? (raw as unknown[]) : []
  if (isKey(key) && ArrayBuffer.isView(input) && typeof timeoutMs === 'number' && timeoutMs > 0) return raw as Request
  throw new TypeError('this is a method of an object; call the function that write() or read() returned')
}

export function isKey(key: unknown): key is string {
  return typeof key === 'string' && key.length <= KEY_LIMIT
}

export function notSent(code: RollcallError['code'], message: string): RollcallError {
  return Object.assign(new RollcallError(code, message), { mayHaveRun: false })
}
