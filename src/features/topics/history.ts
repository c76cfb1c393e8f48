import type { Instant } from '../../protocol/types.ts'
import { HISTORY_LIMIT } from './limits.ts'

/** When this member last published on each topic. It may err towards later, which at worst causes a spurious gap. */
export class PublishHistory {
  /** Key: topic. Bound: {@link HISTORY_LIMIT}. */
  readonly #latest = new Map<string, Instant>()
  /** Stands in for every topic without an entry. */
  #clearedAt: Instant | undefined

  get isEmpty(): boolean {
    return this.#latest.size === 0
  }

  latest(topic: string): Instant | undefined {
    return this.#latest.get(topic) ?? this.#clearedAt
  }

  record(topic: string, now: Instant): void {
    if (this.#latest.size >= HISTORY_LIMIT && !this.#latest.has(topic)) {
      this.#latest.clear()
      this.#clearedAt = now
    }
    this.#latest.set(topic, now)
  }
}
