/** The messages on the `presence` channel. src/docs/internals/frames.md specifies the format. */
import { ENTRY_OVERHEAD, KEY_LIMIT, VALUE_LIMIT } from './limits.ts'

/** The first byte of a frame. */
export const FRAME = { fetch: 0, snapshot: 1, part: 2, commit: 3, sync: 4 } as const

/**
 * An entry or a deletion as on the wire, one byte per character. Unlike a typed array, a string has little overhead,
 * compares with `===` and is cheap to pass to a thread.
 */
export type WireRecord = string

export interface DecodedRecord {
  readonly key: string
  readonly record: WireRecord
  /** Empty for a deletion. */
  readonly value: Uint8Array
}

const HEADER_BYTES = 6
const NO_VALUE = new Uint8Array(0)

/** Without a value, this is the key's deletion. */
export function encodeRecord(key: string, value: Uint8Array = NO_VALUE): WireRecord {
  const keyBytes = Buffer.byteLength(key)
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + keyBytes + value.length)
  bytes.writeUInt16BE(keyBytes, 0)
  bytes.writeUInt32BE(value.length, 2)
  bytes.write(key, HEADER_BYTES)
  bytes.set(value, HEADER_BYTES + keyBytes)
  return bytes.toString('latin1')
}

/** What a record counts against the limits. */
export function sizeOf(record: WireRecord | undefined): number {
  return record === undefined ? 0 : record.length - HEADER_BYTES + ENTRY_OVERHEAD
}

export function encodeFrame(type: keyof typeof FRAME, records: readonly WireRecord[] = []): Uint8Array {
  return Buffer.from(String.fromCharCode(FRAME[type]) + records.join(''), 'latin1')
}

/** Undefined if the frame is malformed. Values are not examined. */
export function decodeRecords(frame: Uint8Array): readonly DecodedRecord[] | undefined {
  const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.length)
  const records: DecodedRecord[] = []
  for (let at = 1; at < bytes.length;) {
    const keyAt = at + HEADER_BYTES
    if (keyAt > bytes.length) return undefined
    const valueAt = keyAt + bytes.readUInt16BE(at)
    const end = valueAt + bytes.readUInt32BE(at + 2)
    if (valueAt === keyAt || valueAt - keyAt > KEY_LIMIT || end - valueAt > VALUE_LIMIT || end > bytes.length)
      return undefined
    const key = bytes.toString('utf8', keyAt, valueAt)
    if (key.includes('\ufffd') && !Buffer.from(key).equals(bytes.subarray(keyAt, valueAt))) return undefined
    records.push({ key, record: bytes.toString('latin1', at, end), value: bytes.subarray(valueAt, end) })
    at = end
  }
  return records
}
