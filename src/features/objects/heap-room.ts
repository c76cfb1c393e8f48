/**
 * Decides which objects to unload when the heap is full.
 *
 * Only a major collection tells whether it is, since the heap is otherwise mostly garbage. Nothing tells how much of it the objects
 * take. So each collection that leaves it full unloads a share of them, and the next one shows whether that was enough.
 *
 * Loads can reach the limit before that collection. So while the heap is full, even of garbage, each further object replaces one.
 * That never lowers their number, so objects that fit are all loaded in the end.
 */
import { types } from 'node:util'
import type { CollectedHeap, Collections } from '../../runtime/surroundings.ts'
import type { Copy, Loaded, Size } from './copy.ts'
import { isComplete, isWhole, outline } from './outline.ts'

/** The heap is full above this share of its limit. A small one is full sooner, because it needs its headroom. */
const FULL = 3 / 4
const SOONEST_FULL = 1 / 2
/** Replacements keep a heap from getting full. So one above this share is short of room, if they were needed. */
const NEARLY_FULL = 11 / 16
/** The share of the objects that is unloaded when the heap is just full. It rises to all of them at the limit. */
const LEAST_SHARE = 1 / 2
/** Objects that together would stay below this share of the limit are not what fills the heap, and stay. */
const SMALL = 1 / 16
/** An object that only looks small is unloaded too once the full heap has grown by this share of its limit, or has reached that one. */
const CRITICAL_GROWTH = 1 / 16
const CRITICAL = 5 / 6
/** Measuring lets other work run after this time. The next check goes on with the rest. */
const SLICE_MS = 4
/** A check follows each load, so it must unload more than that has added, however little CPU the process gets. */
const LEAST_PER_SLICE = 16
const VALUE_BYTES = 8

/** The answer to one collection, or to one load. */
interface Plan {
  /** Undefined for a load. */
  readonly heap: CollectedHeap | undefined
  readonly smallBytes: number
  readonly isCritical: boolean
  /** How many objects are still to be unloaded. */
  left: number
}

export function isNearlyFull({ usedBytes, limitBytes }: CollectedHeap): boolean {
  return usedBytes > NEARLY_FULL * limitBytes
}

export class HeapRoom {
  readonly #collections: Collections
  readonly #now: () => number
  #plan: Plan | undefined
  /** The lowest share of the limit since the heap has become full, or was last critical. */
  #lowest = Infinity

  constructor(collections: Collections, now: () => number) {
    this.#collections = collections
    this.#now = now
  }

  /** The latest major collection since the previous call. Pass it to {@link excess}. */
  takeCollection(): CollectedHeap | undefined {
    return this.#collections.take()
  }

  /**
   * The objects to unload now, each with the collection that has caused it, if one has. `idle` begins with the least recently
   * used, and `count` includes the busy ones and `added`.
   */
  *excess<Item extends { readonly copy: Pick<Copy<object>, 'loaded'> }>(
    idle: Iterable<Item>,
    count: number,
    heap: CollectedHeap | undefined,
    added: Loaded<object> | undefined,
  ): Generator<readonly [Item, CollectedHeap | undefined]> {
    // A plan is carried out whole, or the heap would stay just below full, where V8 collects most often.
    if (heap !== undefined && this.#plan?.heap === undefined) this.#plan = this.#planFor(heap, count)
    if (added !== undefined) this.#plan ??= this.#planToReplace(added, count)
    const plan = this.#plan
    if (plan === undefined) return
    const until = this.#now() + SLICE_MS
    let steps = 0
    for (const item of idle) {
      const { loaded } = item.copy
      if (loaded === undefined) continue
      const isMeasured = loaded.size !== undefined
      const stays = isSmall(loaded, plan)
      if (!stays) yield [item, plan.heap]
      if (!stays && --plan.left === 0) break
      if ((!stays || !isMeasured) && ++steps >= LEAST_PER_SLICE && this.#now() >= until) return
    }
    this.#plan = undefined
  }

  /** No object is left, so no check follows before the next load. */
  pause(): void {
    this.#collections.pause()
    this.#plan = undefined
  }

  /** Undefined if the new object may stay beside all others. */
  #planToReplace(added: Loaded<object>, count: number): Plan | undefined {
    this.#refreshFor(added, count)
    const { usedBytes, limitBytes } = this.#collections.current()
    if (usedBytes <= FULL * limitBytes) return undefined
    const isCritical = usedBytes >= CRITICAL * limitBytes
    const plan = { heap: undefined, smallBytes: (SMALL * limitBytes) / count, isCritical, left: 1 }
    return isSmall(added, plan) ? undefined : plan
  }

  /** That may pause the process, so an object that is certainly small is no reason for it. */
  #refreshFor(added: Loaded<object>, count: number): void {
    const { refresh } = this.#collections
    if (refresh === undefined) return
    const smallBytes = (SMALL * this.#collections.current().limitBytes) / count
    if (!isSmall(added, { smallBytes, isCritical: true })) refresh()
  }

  /** Undefined if the heap has room. */
  #planFor(heap: CollectedHeap, count: number): Plan | undefined {
    const { usedBytes, limitBytes, headroomBytes } = heap
    const used = usedBytes / limitBytes
    const full = Math.max(SOONEST_FULL, Math.min(FULL, 1 - headroomBytes / limitBytes))
    if (used <= full) {
      this.#lowest = Infinity
      return undefined
    }
    const isCritical = used >= CRITICAL || used - this.#lowest >= CRITICAL_GROWTH
    this.#lowest = isCritical ? used : Math.min(this.#lowest, used)
    const share = LEAST_SHARE + ((1 - LEAST_SHARE) * (used - full)) / (1 - full)
    return { heap, smallBytes: (SMALL * limitBytes) / count, isCritical, left: Math.ceil(count * share) }
  }
}

function isSmall(loaded: Loaded<object>, plan: Pick<Plan, 'smallBytes' | 'isCritical'>): boolean {
  const { bytes, mayHideMore } = (loaded.size ??= sizeOf(loaded.state))
  return bytes <= plan.smallBytes && !(mayHideMore && plan.isCritical)
}

function sizeOf(state: object): Size {
  const shown = outline(state, { opensInstances: true })
  let bytes = isComplete(shown) ? VALUE_BYTES * shown.values.length : Infinity
  for (const value of shown.values) {
    if (typeof value === 'string') bytes += value.length
    else if (ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value)) bytes += value.byteLength
  }
  return { bytes, mayHideMore: !isWhole(shown) || shown.values.some((value) => typeof value === 'function') }
}
