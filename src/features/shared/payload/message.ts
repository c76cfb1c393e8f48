/** The payloads of `send`, `ask` and replies, which hold what topic data may, and those of presence. */
import type { Allocate } from '../../../wire/bytes.ts'
import type { Metadata } from '../../../wire/metadata.ts'
import { LARGE_BYTES } from '../../../wire/spare-buffers.ts'
import { encodeData } from './data.ts'
import { type Decoded, type Encoded, HEADROOM_BYTES } from './format.ts'
import { readPayload } from './reader.ts'

/** Payloads whose headroom nobody has used yet. */
const withHeadroom = new WeakSet<Uint8Array>()

/** Throws only what a getter or `toJSON` throws. `undefined` counts as `null`. A long payload is put into `allocateLarge`'s memory. */
export function encodeDirectPayload(value: unknown, allocateLarge: Allocate = Buffer.allocUnsafeSlow): Encoded {
  const allocate: Allocate = (length) => (length < LARGE_BYTES ? Buffer.allocUnsafe(length) : allocateLarge(length))
  const encoded = encodeData(value ?? null, HEADROOM_BYTES, 'message', allocate)
  if (!encoded.ok) return encoded
  const { buffer, byteOffset, length } = encoded.bytes
  const bytes = new Uint8Array(buffer, byteOffset + HEADROOM_BYTES, length - HEADROOM_BYTES)
  // A view of Node's pool would hold all of it while queued, and take all of it to a worker thread.
  if (length < LARGE_BYTES) return { ok: true, bytes: new Uint8Array(bytes) }
  withHeadroom.add(bytes)
  return { ok: true, bytes }
}

/** Room for a header, followed by the payload. A long payload needs no copy for that, the first time. */
export function behindHeader(
  headerBytes: number,
  payload: Uint8Array,
  allocate: Allocate = (length) => new Uint8Array(length),
): Uint8Array {
  const length = headerBytes + payload.length
  if (headerBytes <= payload.byteOffset && withHeadroom.delete(payload))
    return new Uint8Array(payload.buffer, payload.byteOffset - headerBytes, length)
  const bytes = allocate(length)
  bytes.set(payload, headerBytes)
  return bytes
}

/** Each call returns a new mutable value, as for a topic. Also for broadcasts. Never throws. */
export function decodeDirectPayload(bytes: Uint8Array): Decoded<unknown> {
  return readPayload(bytes, 0, 'data')
}

/** For presence, whose values all readers share: they are frozen, and hold only plain data. Never throws. */
export function decodePlainPayload(bytes: Uint8Array, start: number = 0): Decoded<Metadata> {
  return readPayload(bytes, start, 'plain') as Decoded<Metadata>
}
