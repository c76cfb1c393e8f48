/** Tests the user's queries after a first save, for the mistakes that would show only when a key moves. */
import { isDeepStrictEqual, types } from 'node:util'
import { isPlainObject } from '../../input/realm.ts'
import type { Batch } from './batch.ts'
import type { Copy, CopyParts, Loaded } from './copy.ts'
import { type Part, partsOf, pathOf, valueAt } from './outline.ts'
import { CODES, failure } from './request.ts'

const IGNORES_EXPECTED =
  'save() has returned true for a wrong expected version, so writes would be lost when a key moves; ' +
  'store the state only if the stored version is the expected one, and return whether that was so'

/** One for each kind. */
export class StoreCheck<State extends object> {
  readonly #parts: CopyParts<State>
  #isSaveTested = false
  #ignoresExpected = false
  #mayClone = true

  constructor(parts: CopyParts<State>) {
    this.#parts = parts
  }

  /** Why no write may begin, if none may. */
  get refusal(): Error | undefined {
    return this.#ignoresExpected ? failure(CODES.notLoaded, IGNORES_EXPECTED) : undefined
  }

  isDue(batch: Batch<State>): boolean {
    if (!this.#isSaveTested) return true
    for (const { job } of batch.keys()) if (job.check?.restores !== 'yes') return true
    return false
  }

  /** That batch was just saved. It rejects the calls that have met a mistake, and never throws. */
  async run(copy: Copy<State>, batch: Batch<State>, mayReload: boolean): Promise<void> {
    const saved = copy.loaded as Loaded<State>
    try {
      const toRestore = partsOf(saved.state).filter(({ value }) => fragileType(value) !== undefined)
      const untested = [...batch.keys()].filter(({ job }) => job.check?.restores !== 'yes')
      const clone = this.#isSaveTested ? undefined : this.#cloneOf(saved.state)
      if (!this.#isSaveTested && (clone !== undefined || mayReload)) {
        this.#isSaveTested = true
        // A save may fail for its empty log, which proves nothing.
        this.#ignoresExpected = await this.#acceptsWrongVersion(copy, saved, clone).catch(() => (copy.unload(), false))
        if (this.#ignoresExpected)
          for (const call of batch.keys()) call.reject(failure(CODES.uncertain, IGNORES_EXPECTED))
      }
      if (untested.length === 0 || (toRestore.length > 0 && !mayReload)) return
      const again = toRestore.length > 0 ? await copy.load(CODES.uncertain) : saved
      if (again.version !== saved.version) return
      const lost = toRestore.find((part) => fragileType(part.value)?.isFlattened(valueAt(again.state, part)))
      for (const call of untested) {
        const { check } = call.job
        if (lost !== undefined) call.reject(failure(CODES.uncertain, notRestored(lost)))
        // After a mistake, a write that happens to store no such value does not clear its method.
        if (check !== undefined && (check.restores === 'unknown' || toRestore.length > 0))
          check.restores = lost === undefined ? 'yes' : 'no'
      }
    } catch {
      // The load has failed. The next call meets that too, or tries this again.
    }
  }

  /** Undefined if a clone would differ, as that of a class's instance does. */
  #cloneOf(state: State): State | undefined {
    if (!this.#mayClone) return undefined
    try {
      const clone = structuredClone(state)
      if (isDeepStrictEqual(clone, state)) return clone
    } catch {
      // It has a function or a proxy.
    }
    this.#mayClone = false
    return undefined
  }

  async #acceptsWrongVersion(copy: Copy<State>, { state, version }: Loaded<State>, clone?: State): Promise<boolean> {
    const { database, nextVersion } = this.#parts
    const isStored = async (sent: string): Promise<boolean> =>
      (await database.version(copy.key, CODES.uncertain)) === sent
    const [first, second] = [nextVersion(version), nextVersion(version)]
    if (!(await database.trySave(copy.key, clone ?? state, { expected: nextVersion(version), version: first }))) {
      // A refused save may leave the state unfit for the next one.
      if (clone === undefined) copy.unload()
      return false
    }
    try {
      if (await isStored(first)) return true
      // Either it returns true whatever has happened, or it skips a save that changes nothing.
      await database.trySave(copy.key, state, { expected: version, version: second })
      return await isStored(second)
    } finally {
      copy.unload()
    }
  }
}

/** A type that JSON does not restore. */
interface Fragile {
  /** For the error. */
  readonly name: string
  /** Whether `load` has returned what is left of such a value. One that is missing may be a cache, which `save` leaves out. */
  isFlattened(loaded: unknown): boolean
}

function fragileType(value: object): Fragile | undefined {
  if (types.isDate(value)) return { name: 'a Date', isFlattened: isScalar }
  if (types.isSet(value)) return { name: 'a Set', isFlattened: isJsonContainer }
  if (types.isMap(value)) return { name: 'a Map', isFlattened: isJsonContainer }
  if (ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value))
    return { name: 'bytes', isFlattened: (loaded) => typeof loaded === 'string' || isJsonContainer(loaded) }
  // The tag also covers polyfills.
  const tag: unknown = Reflect.get(value, Symbol.toStringTag)
  if (typeof tag !== 'string' || !tag.startsWith('Temporal.')) return undefined
  return {
    name: `a ${tag}`,
    isFlattened: (loaded) => isScalar(loaded) || isJsonContainer(loaded) || types.isDate(loaded),
  }
}

function isScalar(value: unknown): boolean {
  return typeof value === 'string' || typeof value === 'number'
}

function isJsonContainer(value: unknown): boolean {
  return isPlainObject(value) || Array.isArray(value)
}

function notRestored(part: Part): string {
  const remedy = 'convert it in save() and load(), or keep only numbers, text, arrays and plain objects in the state'
  return `${pathOf(part)} was saved as ${fragileType(part.value)?.name}, and load() does not restore that; ${remedy}`
}
