import { RollcallError } from '../../errors.ts'
import { type EncodedMetadata, encodePlain } from '../../wire/metadata.ts'
import type { Encoded } from '../payload/format.ts'
import { encodeMessagePayload } from '../payload/message.ts'
import { MESSAGE_LIMIT } from '../payload/datagram.ts'

/** Stands for a reply that cannot be sent. All data takes a byte at least. */
export const NO_REPLY: Uint8Array = new Uint8Array()

/** Encodes a message that must fit one datagram, under the rules for metadata. */
export function encodeMessage(value: unknown): EncodedMetadata {
  return encodePlain(value ?? null, 'message', MESSAGE_LIMIT)
}

/** For `broadcast` and `askAll`. Throws `ROLLCALL_MESSAGE`, naming the part that cannot be sent. */
export function encoded(data: unknown): Uint8Array {
  return bytesOf(encodeMessage(data))
}

/** The same for `send`, `ask` and replies, which may be larger. */
export function encodedDirect(data: unknown): Uint8Array {
  return bytesOf(encodeMessagePayload(data))
}

export function oversizeError(name: string, bytes: number): RollcallError {
  const why = `${JSON.stringify(name)} runs rollcall 0.2; upgrade it to send up to 1 MiB`
  return new RollcallError(
    'ROLLCALL_MESSAGE',
    `message takes ${bytes} bytes encoded, the limit is ${MESSAGE_LIMIT} because ${why}`,
  )
}

function bytesOf(result: Encoded): Uint8Array {
  if (!result.ok) throw new RollcallError('ROLLCALL_MESSAGE', `${result.path} ${result.problem}`)
  return result.bytes
}
