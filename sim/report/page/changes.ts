/** Groups the events of a run into changes, such as "m3 suspected by m0 to m2". */
import { type Event, isAboutProcess, KIND } from '../events.ts'

/** An observer that follows later than this begins a new change. */
const MOST_GAP_MS = 5000

const VERBS: Readonly<Record<Exclude<keyof typeof KIND, 'start' | 'end' | 'memberless'>, string>> = {
  join: 'listed',
  suspect: 'suspected',
  recover: 'marked alive',
  left: 'marked as left',
  failed: 'declared failed',
  replaced: 'marked as replaced',
  busy: 'marked as busy',
  responsive: 'no longer marked as busy',
  indirect: 'marked as indirect',
  direct: 'no longer marked as indirect',
  leaving: 'marked as leaving',
  staying: 'no longer marked as leaving',
}

export function verbOf(kind: number): string {
  return Object.entries(VERBS).find(([name]) => KIND[name as keyof typeof VERBS] === kind)?.[1] ?? ''
}

export class Changes {
  readonly #events: readonly Event[]
  /** By event: the previous one of its change, or -1. */
  readonly #previous: Int32Array
  /** By event: the first one of its change. */
  readonly #first: Int32Array

  constructor(events: readonly Event[]) {
    this.#events = events
    this.#previous = new Int32Array(events.length)
    this.#first = new Int32Array(events.length)
    const open = new Map<string, { readonly first: number; readonly observers: Set<number>; last: number }>()
    events.forEach(({ atMs, kind, observer, subject }, index) => {
      const key = `${subject} ${kind}`
      let change = open.get(key)
      if (
        change === undefined ||
        change.observers.has(observer) ||
        atMs - (events[change.last] as Event).atMs > MOST_GAP_MS
      ) {
        change = { first: index, observers: new Set(), last: -1 }
        open.set(key, change)
      }
      ;[this.#previous[index], this.#first[index]] = [change.last, change.first]
      change.observers.add(observer)
      change.last = index
    })
  }

  /** The `most` latest changes among the first `count` events. Each has the indexes of all its events so far, the latest first. */
  latest(count: number, most: number): readonly (readonly number[])[] {
    const changes = new Map<number, number[]>()
    for (let index = count - 1; index >= 0 && changes.size < most; index--) {
      const first = this.#first[index] as number
      if (isAboutProcess((this.#events[index] as Event).kind) || changes.has(first)) continue
      const indexes: number[] = []
      for (let at = index; at !== -1; at = this.#previous[at] as number) indexes.push(at)
      changes.set(first, indexes)
    }
    return [...changes.values()]
  }
}
