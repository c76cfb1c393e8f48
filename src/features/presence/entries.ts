import { RollcallError } from '../../errors.ts'
import { sizeOf, type WireRecord } from './frames.ts'
import { PrefixIndex } from './prefix-index.ts'

export interface Entry {
  readonly record: WireRecord
  readonly value: unknown
  /** The memory that it takes. */
  readonly footprint: number
}

/** A key's current entry. A deleted one has no record, and stays in the index until that is rebuilt. */
interface Slot {
  readonly key: string
  record: WireRecord | undefined
  value: unknown
  footprint: number
}

function refuse(): never {
  throw new RollcallError('ROLLCALL_STATE', 'this map is read-only; use presence.set() and presence.delete()')
}

const READ_ONLY: PropertyDescriptorMap = { set: { value: refuse }, delete: { value: refuse }, clear: { value: refuse } }

/** One member's entries. Bound: its callers check `MEMBER_LIMIT`. */
export class Entries {
  /** Handed to the user. A real map, so that it prints, compares and clones like one. */
  readonly values: ReadonlyMap<string, unknown> = Object.defineProperties(new Map(), READ_ONLY)
  readonly #slots = new Map<string, Slot>()
  #index = new PrefixIndex<Slot>()
  #bytes = 0
  #footprint = 0
  /** The deleted slots in the index. Bound: the entries. */
  #deleted = 0

  get bytes(): number {
    return this.#bytes
  }

  get footprint(): number {
    return this.#footprint
  }

  recordOf(key: string): WireRecord | undefined {
    return this.#slots.get(key)?.record
  }

  records(): (readonly [key: string, record: WireRecord | undefined])[] {
    return Array.from(this.#slots.values(), ({ key, record }) => [key, record])
  }

  /** The entries whose key has the prefix, in the order of `values`. */
  find(prefix: string): readonly { readonly key: string; readonly value: unknown }[] {
    return this.#index.find(prefix).filter(({ record }) => record !== undefined)
  }

  /** How many bytes {@link Entries.write} would add. */
  growth(key: string, entry: Entry | undefined): number {
    return sizeOf(entry?.record) - sizeOf(this.#slots.get(key)?.record)
  }

  /** Without an entry, the key is deleted. Returns whether anything has changed. */
  write(key: string, entry: Entry | undefined): boolean {
    const known = this.#slots.get(key)
    if (known?.record === entry?.record) return false
    const slot = known ?? this.#add(key)
    this.#bytes += sizeOf(entry?.record) - sizeOf(slot.record)
    this.#footprint += (entry?.footprint ?? 0) - slot.footprint
    slot.footprint = entry?.footprint ?? 0
    slot.record = entry?.record
    slot.value = entry?.value
    if (entry === undefined) this.#delete(key)
    else Map.prototype.set.call(this.values, key, entry.value)
    return true
  }

  #add(key: string): Slot {
    const slot: Slot = { key, record: undefined, value: undefined, footprint: 0 }
    this.#slots.set(key, slot)
    this.#index.add(slot)
    return slot
  }

  #delete(key: string): void {
    this.#slots.delete(key)
    Map.prototype.delete.call(this.values, key)
    if (++this.#deleted <= this.#slots.size) return
    this.#index = new PrefixIndex(this.#slots.values())
    this.#deleted = 0
  }
}
