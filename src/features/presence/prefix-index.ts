/**
 * Finds keys by their prefix, in the order in which they were added.
 *
 * Items are appended to segments, so a write sorts nothing. A search sorts at most one segment, so the first search of
 * a large map does not stall the process. What is not sorted yet is scanned.
 */
import { firstWhere } from '../../protocol/tools/lists.ts'

const SEGMENT_SIZE = 4096

/** Fewer unsorted items are cheaper to scan than to sort. */
const SORT_FROM = 32

/** Putting matches back in order costs about this many times as much as scanning an item. */
const MATCH_COST = 4

interface Keyed {
  readonly key: string
}

/** Bound: its owner's. */
export class PrefixIndex<Item extends Keyed> {
  readonly #segments: Segment<Item>[] = []

  constructor(items: Iterable<Item> = []) {
    for (const item of items) this.add(item)
  }

  add(item: Item): void {
    const last = this.#segments.at(-1)
    if (last !== undefined && last.items.length < SEGMENT_SIZE) last.items.push(item)
    else this.#segments.push(new Segment(item))
  }

  find(prefix: string): Item[] {
    this.#segments.find((segment) => segment.unsorted >= SORT_FROM)?.sort()
    const found: Item[] = []
    for (const segment of this.#segments) segment.collect(prefix, found)
    return found
  }
}

class Segment<Item extends Keyed> {
  readonly items: Item[]
  /** The positions of the first items, ordered by their keys. */
  readonly #byKey: number[] = []

  constructor(first: Item) {
    this.items = [first]
  }

  get unsorted(): number {
    return this.items.length - this.#byKey.length
  }

  sort(): void {
    while (this.unsorted > 0) this.#byKey.push(this.#byKey.length)
    this.#byKey.sort((one, other) => (this.#at(one).key < this.#at(other).key ? -1 : 1))
  }

  collect(prefix: string, found: Item[]): void {
    const byKey = this.#byKey
    const start = firstWhere(byKey, (position) => this.#at(position).key >= prefix)
    const matches = (rank: number): boolean =>
      rank < byKey.length && this.#at(byKey[rank] as number).key.startsWith(prefix)
    const isNarrow = !matches(start + Math.floor(byKey.length / MATCH_COST))
    if (isNarrow) {
      let end = start
      while (matches(end)) end++
      for (const position of byKey.slice(start, end).sort((one, other) => one - other)) found.push(this.#at(position))
    }
    for (let position = isNarrow ? byKey.length : 0; position < this.items.length; position++) {
      const item = this.#at(position)
      if (item.key.startsWith(prefix)) found.push(item)
    }
  }

  #at(position: number): Item {
    return this.items[position] as Item
  }
}
