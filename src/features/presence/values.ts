/** Converts between the user's keys and values and their records. */
import { atOnce, printed } from '../../input/checks.ts'
import { messageOf, RollcallError } from '../../errors.ts'
import { encodePlain } from '../../wire/metadata.ts'
import { decodePlainPayload } from '../shared/payload/message.ts'
import type { Entry } from './entries.ts'
import { entryFootprint } from './footprint.ts'
import { type DecodedRecord, encodeRecord, type WireRecord } from './frames.ts'
import { KEY_LIMIT, VALUE_LIMIT } from './limits.ts'

export type ReadPresence = ((raw: unknown, key: string) => unknown) | undefined

export function checkString(what: string, value: unknown): void {
  if (typeof value !== 'string')
    throw new RollcallError('ROLLCALL_OPTIONS', `${what} must be a string; got ${printed(value)}`)
}

/** The key as peers will see it. */
export function keyOf(given: string): string {
  checkString('a presence key', given)
  return given.toWellFormed()
}

/** The entry as peers will see it. Throws if it cannot be sent or read. */
export function ownEntry(key: string, value: unknown, read: ReadPresence): Entry {
  checkKey(key)
  const encoded = encodePlain(value ?? null, 'value', VALUE_LIMIT)
  if (!encoded.ok) {
    const code = encoded.code === 'size' ? 'ROLLCALL_LIMIT' : 'ROLLCALL_MESSAGE'
    const remedy = encoded.code === 'size' ? 'use a smaller value' : 'use plain data'
    throw new RollcallError(code, `${printed(key)} cannot be set: ${encoded.path} ${encoded.problem}; ${remedy}`)
  }
  try {
    return entryOf(key, encodeRecord(key, encoded.bytes), encoded.value, read)
  } catch (cause) {
    throw new RollcallError(
      'ROLLCALL_MESSAGE',
      `${printed(key)} cannot be set: readPresence threw (${messageOf(cause)})`,
      { cause },
    )
  }
}

/** Throws if the bytes are malformed or `read` rejects them. */
export function readEntry({ key, record, value }: DecodedRecord, read: ReadPresence): Entry {
  const decoded = decodePlainPayload(value)
  if (!decoded.ok) throw new RollcallError('ROLLCALL_MESSAGE', 'the value is malformed')
  return entryOf(key, record, decoded.value, read)
}

function entryOf(key: string, record: WireRecord, raw: unknown, read: ReadPresence): Entry {
  const footprint = entryFootprint(record, raw)
  return { record, value: read === undefined ? raw : atOnce(read(raw, key), 'readPresence'), footprint }
}

function checkKey(key: string): void {
  if (key === '') throw new RollcallError('ROLLCALL_OPTIONS', 'a presence key must not be empty')
  const bytes = Buffer.byteLength(key)
  if (bytes > KEY_LIMIT)
    throw new RollcallError('ROLLCALL_LIMIT', `a presence key may take ${KEY_LIMIT} bytes in UTF-8; got ${bytes}`)
}
