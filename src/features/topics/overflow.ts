import type { Missed } from './commands.ts'

/** What one subscriber misses, from the first message that its queue has no room for until it has caught up. */
export class Overflow {
  /** Its last known subscriptions. Undefined if it has yet to report any. */
  topics: ReadonlySet<string> | undefined
  /** Key: topic. Bound: its subscriptions, or the topics published while it has yet to report them. */
  readonly #missed = new Map<string, { topic: string; first: number; last: number }>()

  add(topic: string, position: number): void {
    const missed = this.#missed.getOrInsert(topic, { topic, first: position, last: position })
    missed.first = Math.min(missed.first, position)
    missed.last = Math.max(missed.last, position)
  }

  on(topics: ReadonlySet<string>): Missed[] {
    return [...this.#missed.values().filter(({ topic }) => topics.has(topic))]
  }
}
