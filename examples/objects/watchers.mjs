// Takes the changes of objects to the clients of every member. All objects of a kind share a topic.
const REFRESH_MS = 10_000

const warn = (error) => console.warn(error.message)

export class Watchers {
  #topic
  #byId = new Map()

  constructor(topic) {
    this.#topic = topic
    topic.subscribe(({ id, change }) => this.#byId.get(id)?.forEach(({ onChange }) => onChange(change)), {
      local: true,
    })
    topic.on('gap', () => this.#byId.forEach((watchers) => watchers.forEach(({ refresh }) => refresh())))
  }

  /** Resolves with the change. That is saved already, so a failure here must not fail its call. */
  async publish(id, change) {
    await this.#topic.publish({ id, change }).catch(warn)
    return change
  }

  /** `read` gets what the watcher has missed. Returns a function that removes the watcher. */
  add(id, onChange, read) {
    const watcher = { onChange, refresh: () => read().catch(warn) }
    const watchers = this.#byId.get(id) ?? new Set()
    this.#byId.set(id, watchers.add(watcher))
    void watcher.refresh()
    // A caller can end between its write and its publication, and that gives no gap.
    const timer = setInterval(watcher.refresh, REFRESH_MS)
    return () => {
      clearInterval(timer)
      if (watchers.delete(watcher) && watchers.size === 0) this.#byId.delete(id)
    }
  }
}
