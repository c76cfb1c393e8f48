import type { WireRecord } from './frames.ts'
import { SPARE_CHANGES } from './limits.ts'

/** `all` calls for a snapshot. */
export type Keys = Iterable<string> | 'all'

/** The keys whose latest state has yet to be passed on. */
export class ChangedKeys {
  readonly #records: ReadonlyMap<string, WireRecord>
  /** Bound: the entries and {@link SPARE_CHANGES}. */
  #keys: Set<string> | 'all' = new Set()

  constructor(records: ReadonlyMap<string, WireRecord>) {
    this.#records = records
  }

  get isEmpty(): boolean {
    return this.#keys !== 'all' && this.#keys.size === 0
  }

  add(keys: Keys): void {
    if (keys === 'all') this.#keys = 'all'
    if (this.#keys === 'all') return
    for (const key of keys) this.#keys.add(key)
    if (this.#keys.size > this.#records.size + SPARE_CHANGES) this.#keys = 'all'
  }

  take(): Keys {
    const keys = this.#keys
    this.#keys = new Set()
    return keys
  }
}
