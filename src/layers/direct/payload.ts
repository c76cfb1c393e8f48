import { RollcallError } from '../../errors.ts'
import { type EncodedMetadata, encodePlain } from '../../wire/metadata.ts'
import { type Claim, hasFeature } from '../../protocol/types.ts'
import { SINCE_0_4 } from '../features.ts'
import { encodeDirectPayload } from '../payload/message.ts'
import { MESSAGE_LIMIT } from '../payload/datagram.ts'
import type { Payload } from './commands.ts'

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
  const remedy =
    result.code === 'size' ? '; a topic, send() and ask() take up to 1 MiB' : '; broadcast plain data, or use a topic'
  throw new RollcallError('ROLLCALL_MESSAGE', `${result.path} ${result.problem}${remedy}`)
}

/** The same for `send`, `ask` and replies, which take what a topic takes. */
export function encodedDirect(value: unknown): Payload {
  const result = encodeDirectPayload(value)
  if (!result.ok) throw new RollcallError('ROLLCALL_MESSAGE', `${result.path} ${result.problem}`)
  const { bytes: data, notPlain } = result
  return notPlain === undefined ? { data } : { data, notPlain }
}

export function readsOnlyPlainData(peer: Claim): boolean {
  return !hasFeature(peer, SINCE_0_4)
}

export function notPlainError(name: string, notPlain: string): RollcallError {
  const why = `${JSON.stringify(name)} cannot read because it runs a rollcall older than 0.4`
  return new RollcallError('ROLLCALL_MESSAGE', `${notPlain}, which ${why}; upgrade it, or send plain data`)
}

export function oversizeError(name: string, bytes: number): RollcallError {
  const why = `${JSON.stringify(name)} runs rollcall 0.2; upgrade it to send up to 1 MiB`
  return new RollcallError(
    'ROLLCALL_MESSAGE',
    `message takes ${bytes} bytes encoded, the limit is ${MESSAGE_LIMIT} because ${why}`,
  )
}
