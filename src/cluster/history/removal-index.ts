/** The removals of a log by one of their fields, oldest first. Bound: the log's, which deletes what it evicts. */
export class RemovalIndex<Entry> {
  readonly #entries = new Map<string, readonly Entry[]>()

  get(key: string): readonly Entry[] {
    return this.#entries.get(key) ?? []
  }

  add(key: string, entry: Entry): void {
    // Most keys have one entry, and `push` would reserve room for many.
    this.#entries.set(key, this.get(key).concat([entry]))
  }

  delete(key: string, entry: Entry): void {
    const others = this.get(key).filter((each) => each !== entry)
    if (others.length === 0) this.#entries.delete(key)
    else this.#entries.set(key, others)
  }
}
