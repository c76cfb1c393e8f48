import { LAST_WORDS_MS } from '../../protocol/incoming.ts'
import type { Instant } from '../../protocol/types.ts'
import type { Source, TopicsEvent } from './commands.ts'

/**
 * Matches each publisher's graceful leave with its `end` frame. Either may come first, because a publisher announces
 * its leave without waiting for a subscriber that has stalled.
 */
export class PublisherEnds {
  readonly #emit: (event: TopicsEvent) => void
  /** The topics in the `end` frame of publishers that are still listed. Key: name. Bound: the members, as below. */
  readonly #flushed = new Map<string, readonly string[]>()
  /** Publishers that have left, and whose frame may still come. Key: name. */
  readonly #awaited = new Map<string, { readonly from: Source; heardAt: Instant }>()

  constructor(emit: (event: TopicsEvent) => void) {
    this.#emit = emit
  }

  get needsCheck(): boolean {
    return this.#awaited.size > 0
  }

  onFrame(name: string, now: Instant): void {
    const awaited = this.#awaited.get(name)
    if (awaited !== undefined) awaited.heardAt = now
  }

  onEndFrame(name: string, topics: readonly string[], isListed: boolean): void {
    if (isListed) this.#flushed.set(name, topics)
    else this.#report(name, topics)
  }

  onLeft(from: Source, now: Instant): void {
    const flushed = this.#flushed.get(from.name)
    if (flushed === undefined) this.#awaited.set(from.name, { from, heardAt: now })
    else this.#emit({ type: 'unaccounted', from, flushed })
  }

  /** Nothing more can come from the previous instance of that name. */
  onJoin(name: string): void {
    this.#report(name, [])
  }

  onRemoved(name: string): void {
    this.#flushed.delete(name)
  }

  check(now: Instant): void {
    for (const [name, { heardAt }] of this.#awaited) if (now - heardAt >= LAST_WORDS_MS) this.#report(name, [])
  }

  #report(name: string, flushed: readonly string[]): void {
    const awaited = this.#awaited.get(name)
    this.#awaited.delete(name)
    if (awaited !== undefined) this.#emit({ type: 'unaccounted', from: awaited.from, flushed })
  }
}
