/**
 * Reuses the memory of large messages. V8 starts a full garbage collection after every 10 to 20 MB of new buffers,
 * however briefly they live, and its cost grows with the service's heap.
 *
 * Only the last reader of borrowed bytes may recycle them. Bytes that nobody recycles are ordinary garbage.
 */

/** Smaller buffers come with enough garbage on the heap for a minor collection to free them first. */
export const LARGE_BYTES = 4096

export const SPARES_LIMIT = 32
export const SPARE_BYTES_LIMIT: number = 4 * 1024 * 1024

/** A queue counts a message's length and not its buffer's, so a spare may be only this much larger. */
const SLACK = 1.125

/** Recycling any other buffer has no effect, since nothing is known of its readers. */
const borrowed = new WeakSet<ArrayBufferLike>()

/** Oldest first. A full collection frees them, so an idle process holds none. Bound: the two limits above. */
let spares = new WeakRef<ArrayBufferLike[]>([])

/** So many bytes, with any contents, at the start of a buffer that holds nothing else. They must never reach the service. */
export function borrowBytes(length: number): Uint8Array {
  if (length < LARGE_BYTES) return new Uint8Array(length)
  const buffer = takeSpare(length) ?? Buffer.allocUnsafeSlow(length).buffer
  borrowed.add(buffer)
  return new Uint8Array(buffer, 0, length)
}

/** Nothing reads these bytes any more, nor any others of their buffer. */
export function recycleBytes(bytes: Uint8Array): void {
  if (bytes.length < LARGE_BYTES || !borrowed.delete(bytes.buffer)) return
  let kept = spares.deref()
  if (kept === undefined) spares = new WeakRef((kept = []))
  kept.push(bytes.buffer)
  let total = kept.reduce((sum, { byteLength }) => sum + byteLength, 0)
  while (kept.length > SPARES_LIMIT || total > SPARE_BYTES_LIMIT) total -= (kept.shift() as ArrayBufferLike).byteLength
}

/** The latest that fits, which is the most likely to be in the CPU's cache. */
function takeSpare(length: number): ArrayBufferLike | undefined {
  const kept = spares.deref() ?? []
  const index = kept.findLastIndex(({ byteLength }) => byteLength >= length && byteLength <= SLACK * length)
  return index < 0 ? undefined : kept.splice(index, 1)[0]
}
