/** Payloads that travel in one datagram: those of broadcasts. */
import { isBytes } from '../../../input/realm.ts'

/** Encoded bytes. They fit one datagram behind the longest sender and author names, with 45 to spare for later fields. */
export const MESSAGE_LIMIT = 900

/** Returns a copy, since the payload outlives the datagram. */
export function readDatagramPayload(field: unknown): Uint8Array | undefined {
  return isBytes(field) && field.length <= MESSAGE_LIMIT ? field.slice() : undefined
}
