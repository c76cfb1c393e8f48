/**
 * Estimates the memory of an entry. Entries stay for good, and no reading of the heap corrects this, so it follows V8's layout more
 * closely than the estimate for messages does. A test compares it with the real heap.
 */
import { isBytes, isPlainObject } from '../../input/realm.ts'
import type { WireRecord } from './frames.ts'

/** Its key, and its places in the maps and the index. */
const ENTRY_BYTES = 240
const SLOT_BYTES = 8
const NUMBER_BYTES = 16
const STRING_BYTES = 24
const OBJECT_BYTES = 56
const TYPED_ARRAY_BYTES = 200
/** An array that has grown has spare slots. */
const SPARE_SLOTS = 16
/** Objects with the same fields share their layout. Further names are probably IDs, each with a place in a dictionary. */
const SHARED_NAMES = 16
const NAME_BYTES = 88
/** An object with such a name has a layout of its own. */
const LAYOUT_BYTES = 112
/** An object with a whole number below this as a key is stored like an array, up to the second index. */
const FIRST_DENSE_INDEX = 1024
const LAST_DENSE_INDEX = 5000

/** `data` is the decoded value, before `readPresence`. */
export function entryFootprint(record: WireRecord, data: unknown): number {
  let bytes = ENTRY_BYTES + record.length
  const names = new Set<string>()
  const unvisited = [data]
  while (unvisited.length > 0) {
    const value = unvisited.pop()
    bytes += SLOT_BYTES
    if (typeof value === 'number') bytes += value === (value | 0) ? 0 : NUMBER_BYTES
    else if (typeof value === 'string') bytes += STRING_BYTES + textBytes(value)
    else if (isBytes(value)) bytes += TYPED_ARRAY_BYTES + value.length
    else if (Array.isArray(value)) {
      bytes += OBJECT_BYTES + (value.length === 0 ? 0 : SLOT_BYTES * SPARE_SLOTS)
      for (const item of value) unvisited.push(item)
    } else if (isPlainObject(value)) {
      const keys = Object.keys(value)
      const known = Math.max(SHARED_NAMES, names.size)
      bytes += OBJECT_BYTES + denseBytes(keys)
      for (const key of keys) {
        if (!names.has(key) && names.add(key).size > SHARED_NAMES) bytes += NAME_BYTES + textBytes(key)
        unvisited.push(value[key])
      }
      if (names.size > known) bytes += LAYOUT_BYTES
    }
  }
  return bytes
}

function textBytes(text: string): number {
  return Buffer.byteLength(text) === text.length ? text.length : 2 * text.length
}

/** So `{ 900: true }` takes 11 kB. Whole numbers come first among the keys, in ascending order. */
function denseBytes(keys: readonly string[]): number {
  if (!(Number(keys[0]) < FIRST_DENSE_INDEX)) return 0
  const last = keys.map(Number).findLast((index) => index >= 0 && index < LAST_DENSE_INDEX) ?? 0
  return SLOT_BYTES * (Math.ceil(1.5 * last) + SPARE_SLOTS)
}
