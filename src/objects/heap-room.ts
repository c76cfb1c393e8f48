/**
 * Decides how many objects to unload when the heap fills.
 *
 * What is unloaded stays in the heap until it is collected. So each byte by which the heap grows beyond its threshold
 * is paid for once, with objects of an estimated size.
 */
import type { HeapUse } from '../surroundings.ts'
import type { Copy, Size } from './copy.ts'
import { isWhole, outline } from './outline.ts'

/** The share of the free heap that may fill, counted from its lowest use since the first call. */
const THRESHOLD = 1 / 2
/** V8 collects all the time unless about so much stays free, so a small heap has a lower threshold. */
const HEADROOM_BYTES = 80 * 1024 * 1024
const LOWEST_THRESHOLD = 2 / 5
/** The heap must shrink, although sizes are only estimates. */
const INTEREST = 2
/** Growth is paid for in steps of this share of the heap. */
const STEP = 1 / 64
/** Objects that together would stay below this share are not what fills the heap, and stay. */
const SMALL = 1 / 16
/** Measuring lets other work run after this time. The rest is paid at the next check. */
const SLICE_MS = 4
const VALUE_BYTES = 8
/** A private field, what compilers turn one into, or a built-in class. */
const HIDING = /#[\p{ID_Start}_$]|\(this, _|\.set\(this\b|\[native code\]/u

const openPrototypes = new WeakMap<object, boolean>()

export class HeapRoom {
  readonly #heap: () => HeapUse
  readonly #now: () => number
  /** These are shares of the limit, since two readings may describe different limits. */
  #lowest = 1
  #paidUpTo = 0
  #owed = 0

  constructor(heap: () => HeapUse, now: () => number) {
    this.#heap = heap
    this.#now = now
  }

  /** The copies to unload now. `idle` begins with the least recently used, and `count` includes the busy ones. */
  *excess<State extends object>(idle: Iterable<Copy<State>>, count: number): Generator<Copy<State>> {
    const { usedBytes, limitBytes } = this.#heap()
    const used = usedBytes / limitBytes
    this.#account(used, limitBytes)
    if (this.#owed <= 0) return
    const averageBytes = ((used - this.#lowest) * limitBytes) / count
    const until = this.#now() + SLICE_MS
    for (const copy of idle) {
      const { loaded } = copy
      if (loaded === undefined) continue
      const isMeasured = loaded.size !== undefined
      const { leastBytes, mostBytes } = (loaded.size ??= sizeOf(loaded.state))
      const isSmall = mostBytes <= (SMALL * limitBytes) / count
      if (!isSmall) {
        this.#owed -= Math.min(Math.max(leastBytes, averageBytes), mostBytes) / limitBytes
        yield copy
      }
      if (this.#owed <= 0 || ((!isSmall || !isMeasured) && this.#now() >= until)) return
    }
    this.#owed = 0
  }

  #account(used: number, limitBytes: number): void {
    this.#lowest = Math.min(this.#lowest, used)
    const free = 1 - this.#lowest
    const room = Math.max(LOWEST_THRESHOLD * free, Math.min(THRESHOLD * free, free - HEADROOM_BYTES / limitBytes))
    const threshold = this.#lowest + room
    this.#paidUpTo = Math.max(threshold, Math.min(this.#paidUpTo, used))
    if (used <= threshold) this.#owed = 0
    if (used - this.#paidUpTo < STEP) return
    this.#owed += INTEREST * (used - this.#paidUpTo)
    this.#paidUpTo = used
  }
}

/** Bytes may or may not count against the limit. Nothing bounds private fields, or a state beyond its outline. */
function sizeOf(state: object): Size {
  const shown = outline(state, hidesNothing)
  let leastBytes = VALUE_BYTES * shown.values.length
  let outsideBytes = 0
  for (const value of shown.values) {
    if (typeof value === 'string') leastBytes += value.length
    else if (ArrayBuffer.isView(value)) outsideBytes += value.byteLength
  }
  return { leastBytes, mostBytes: isWhole(shown, hidesNothing) ? leastBytes + outsideBytes : Infinity }
}

/** Whether its own fields are all that an instance has. Only the source of its classes shows private fields. */
function hidesNothing(instance: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(instance)
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return true
  return openPrototypes.getOrInsertComputed(prototype, () => {
    const type: unknown = Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value
    return typeof type === 'function' && !HIDING.test(Function.prototype.toString.call(type)) && hidesNothing(prototype)
  })
}
