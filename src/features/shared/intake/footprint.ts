import { isPlainObject } from '../../../input/realm.ts'

/** What a message that waits holds beyond its data: the event, the message and its `reply`. */
export const MESSAGE_BYTES = 512

/** The same for one that waits encoded, roughly. With more, a burst of 64 MiB of tiny messages would not fit. */
export const PACKED_MESSAGE_BYTES = 240

/** What a decoded value takes beyond its encoded bytes, roughly. */
const OBJECT_BYTES = 96
const VALUE_BYTES = 16

/** An estimate of the memory that a decoded message holds. Small objects take ten times their encoded size. */
export function footprintOf(data: unknown, encodedBytes: number): number {
  let bytes = MESSAGE_BYTES + encodedBytes
  const unvisited = [data]
  // Each value takes an encoded byte. That also ends the walk if `readMessage` has returned a cycle.
  for (let left = encodedBytes; left > 0 && unvisited.length > 0; left--) {
    const value = unvisited.pop()
    const isObject = typeof value === 'object' && value !== null
    bytes += isObject ? OBJECT_BYTES : VALUE_BYTES
    if (!isObject || unvisited.length > left) continue
    if (Array.isArray(value) || isPlainObject(value)) for (const part of Object.values(value)) unvisited.push(part)
  }
  return bytes
}
