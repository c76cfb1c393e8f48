/** A map that lacks some keys, and records in `missed` those that a reader would have got. */
export class PartialMap<Value> extends Map<string, Value> {
  readonly #lacking: readonly string[]
  readonly #missed: Set<string>

  constructor(entries: ReadonlyMap<string, Value>, lacking: readonly string[], missed: Set<string>) {
    super(entries)
    this.#lacking = lacking
    this.#missed = missed
  }

  override has(key: string): boolean {
    this.#note([key])
    return super.has(key)
  }

  override get(key: string): Value | undefined {
    this.#note([key])
    return super.get(key)
  }

  override get size(): number {
    this.#note()
    return super.size
  }

  override keys(): MapIterator<string> {
    this.#note()
    return super.keys()
  }

  override values(): MapIterator<Value> {
    this.#note()
    return super.values()
  }

  override entries(): MapIterator<[string, Value]> {
    this.#note()
    return super.entries()
  }

  override [Symbol.iterator](): MapIterator<[string, Value]> {
    return this.entries()
  }

  override forEach(...given: Parameters<Map<string, Value>['forEach']>): void {
    this.#note()
    super.forEach(...given)
  }

  #note(keys: readonly string[] = this.#lacking): void {
    for (const key of keys) if (this.#lacking.includes(key)) this.#missed.add(key)
  }
}
