import type { TopicsEvent } from './commands.ts'

/** Tells the client which peers subscribe to the topics that it watches. Only changes are reported. */
export class SubscriberReports {
  readonly #topicsOf: (name: string) => ReadonlySet<string> | undefined
  readonly #emit: (event: TopicsEvent) => void
  /** What was last reported. Keys: a topic, and a peer's name. Bound: the service's own calls, times the members. */
  readonly #reported = new Map<string, Map<string, boolean>>()

  /** `topicsOf` gives undefined while a peer's subscriptions are unknown. */
  constructor(topicsOf: (name: string) => ReadonlySet<string> | undefined, emit: (event: TopicsEvent) => void) {
    this.#topicsOf = topicsOf
    this.#emit = emit
  }

  get isEmpty(): boolean {
    return this.#reported.size === 0
  }

  add(topic: string): void {
    this.#reported.set(topic, new Map())
  }

  update(name: string): void {
    const topics = this.#topicsOf(name)
    if (topics === undefined) return
    for (const [topic, reported] of this.#reported) {
      const subscribes = topics.has(topic)
      if (reported.get(name) === subscribes) continue
      reported.set(name, subscribes)
      this.#emit({ type: 'subscriber', topic, name, subscribes })
    }
  }

  onLeave(name: string): void {
    for (const [topic, reported] of this.#reported)
      if (reported.delete(name)) this.#emit({ type: 'subscriber', topic, name, subscribes: undefined })
  }
}
