/** Payloads are MessagePack. Topics and direct messages add three extension types, each with an `ext 32` header. */

/** The largest content of a payload that travels on a stream. */
export const PAYLOAD_LIMIT: number = 1024 * 1024

/** The largest encoded payload: 1 MiB of content and the structure around it. A stream has 1 KiB more, for headers. */
export const ENCODED_LIMIT: number = PAYLOAD_LIMIT + 3072

/** How deeply arrays and objects may nest in topic data and direct messages. */
export const DATA_DEPTH_LIMIT = 128

export const EXTENSIONS = {
  /** No content. */
  undefined: 0,
  /** Milliseconds since the epoch, as a float 64. */
  date: 1,
  /** UTF-16LE, for a string with a lone surrogate, which UTF-8 cannot hold. */
  utf16: 2,
} as const

/** On success, `bytes` holds the caller's headroom and then the payload. `path` and `problem` form one sentence. */
export type Encoded =
  | { readonly ok: true; readonly bytes: Uint8Array }
  | { readonly ok: false; readonly code: 'size' | 'type'; readonly path: string; readonly problem: string }

export type Decoded<Value> = { readonly ok: true; readonly value: Value } | { readonly ok: false }

/** V8 keeps an array of up to this length on its heap, until somebody reads its `buffer`. */
const ON_HEAP_BYTES = 64

/** The same bytes, for a queue: a copy if they are a view of a much larger buffer, such as Node's pool or a datagram. */
export function ownBytes(bytes: Uint8Array): Uint8Array {
  const { length } = bytes
  return length <= ON_HEAP_BYTES || bytes.buffer.byteLength > 1.25 * length ? new Uint8Array(bytes) : bytes
}

/** Precedes a long direct payload in its buffer. It holds any frame's header. */
export const HEADROOM_BYTES = 80

/** Smaller buffers come with enough garbage on the heap to trigger their collection. */
const FREED_BYTES = 4096

/**
 * Frees bytes that nothing uses any more. In a loop, V8 lets over 100 MiB of dead buffers pile up, which ends a small
 * container. Only for overload: once a buffer has been detached, V8 checks for that at each access to a typed array.
 */
export function freeBytes(bytes: Uint8Array): void {
  if (bytes.length >= FREED_BYTES && bytes.buffer.byteLength <= HEADROOM_BYTES + bytes.length)
    (bytes.buffer as ArrayBuffer).transfer(0)
}
