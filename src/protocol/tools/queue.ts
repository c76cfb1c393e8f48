/** First in, first out, in constant amortised time: `Array.shift` is linear for long arrays. Bound: the caller's. */
export class Queue<Item> {
  #items: (Item | undefined)[] = []
  #head = 0

  get size(): number {
    return this.#items.length - this.#head
  }

  get first(): Item | undefined {
    return this.#items[this.#head]
  }

  push(item: Item): void {
    this.#items.push(item)
  }

  shift(): Item | undefined {
    const { first } = this
    this.#items[this.#head++] = undefined
    if (2 * this.#head >= this.#items.length) this.#items = this.drain()
    return first
  }

  toArray(): Item[] {
    return this.#items.slice(this.#head) as Item[]
  }

  /** Removes and returns all items. */
  drain(): Item[] {
    const items = this.toArray()
    this.#items = []
    this.#head = 0
    return items
  }
}
