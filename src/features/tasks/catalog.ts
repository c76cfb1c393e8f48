/** All keys that some host has set. The assignment refers to a key by its index here, and to a list likewise. */
import { type Holdings, type Id, type Ids, indexIn, type Job, type KeyList, NO_KEYS, STEPS, union } from './keys.ts'

export class Catalog {
  readonly ids: Ids
  /** Of the distinct lists. */
  readonly digests: readonly number[]
  /** For each key, its *kind*. Keys of one kind are in the same lists, and so can stand in for each other. */
  readonly kinds: Int32Array
  /** For each kind, those lists. */
  readonly listsOf: readonly (readonly number[])[]
  readonly #indexes = new WeakMap<Holdings, Int32Array>()

  constructor(ids: Ids, digests: readonly number[], kinds: Int32Array, listsOf: readonly (readonly number[])[]) {
    this.ids = ids
    this.digests = digests
    this.kinds = kinds
    this.listsOf = listsOf
  }

  /** Whether it was made from these distinct lists. */
  isOf(lists: readonly KeyList[]): boolean {
    return lists.length === this.digests.length && lists.every(({ digest }) => this.digests.includes(digest))
  }

  /** The keys of its entries. A lent key gives `~key`, and one that no host has set is left out. */
  keysOf(holdings: Holdings): Int32Array {
    return this.#indexes.getOrInsertComputed(holdings, ({ entries }) => {
      const keys = new Int32Array(entries.length)
      let length = 0
      for (const entry of entries) {
        const key = indexIn(this.ids, Math.abs(entry))
        if (key >= 0) keys[length++] = entry < 0 ? ~key : key
      }
      return keys.subarray(0, length)
    })
  }
}

/** The lists must be distinct. */
export function* catalogOf(lists: readonly KeyList[]): Job<Catalog> {
  let ids = NO_KEYS.ids
  for (const list of lists) {
    ids = union(ids, list.ids)
    yield
  }
  const kinds = new Int32Array(ids.length)
  const listsOf: number[][] = [[]]
  const sizes = [ids.length]
  for (const [index, list] of lists.entries()) {
    const keys = keysIn(ids, list.ids)
    const shared = new Int32Array(sizes.length)
    for (const key of keys) (shared[kinds[key] as number] as number)++
    // A kind that the list has only in part is split.
    const kindInList = new Int32Array(sizes.length)
    for (const [kind, count] of shared.entries()) {
      if (kind % STEPS === STEPS - 1) yield
      if (count === 0) continue
      const before = listsOf[kind] as number[]
      if (count === sizes[kind]) {
        before.push(index)
        kindInList[kind] = kind
      } else {
        sizes[kind] = (sizes[kind] as number) - count
        sizes.push(count)
        kindInList[kind] = listsOf.push([...before, index]) - 1
      }
    }
    for (const key of keys) kinds[key] = kindInList[kinds[key] as number] as number
    yield
  }
  const digests = lists.map(({ digest }) => digest)
  return new Catalog(ids, digests, kinds, listsOf)
}

/** Where each of `some` is in `all`. */
function keysIn(all: Ids, some: Ids): Int32Array {
  const keys = new Int32Array(some.length)
  for (let key = 0, at = 0; at < some.length; key++) if ((all[key] as Id) === some[at]) keys[at++] = key
  return keys
}
