/** One object in this member's memory. Every guarantee comes from here, and holds however many members have a copy. */
import type { Database } from './database.ts'
import type { ReadCheck } from './read-check.ts'
import { type Code, CODES, failure } from './request.ts'
import { wasSaved } from './version.ts'

export interface CopyParts<State extends object> {
  readonly database: Database<State>
  readonly now: () => number
  readonly nextVersion: (expected: string | undefined) => string
}

interface Loaded<State> {
  readonly state: State
  version: string | undefined
  /** When the latest query began that found this version in the database. */
  checkedAt: number
}

const CHANGED_BY_READ =
  'a read has changed the state; copy what you sort, keep a cache in a WeakMap, or make it a write'
const UNEXPLAINED =
  'save() has returned false, and the stored version does not show whether this write is stored; ' +
  'load() must return the stored version, save() must insert a new key and never delete one, ' +
  'and other programs may replace only the first 36 characters of a version'

/** Its calls must not overlap. */
export class Copy<State extends object> {
  readonly key: string
  readonly #parts: CopyParts<State>
  #loaded: Loaded<State> | undefined

  constructor(key: string, parts: CopyParts<State>) {
    this.key = key
    this.#parts = parts
  }

  get isLoaded(): boolean {
    return this.#loaded !== undefined
  }

  /** `run` sees every write that was saved before `since`. */
  async read<Out>(run: (state: State) => Out, since: number, check: ReadCheck): Promise<Out> {
    const { database, now } = this.#parts
    const loaded = this.#loaded
    // Membership cannot replace this: a key can move away and back, while this member's list never changes.
    if (loaded !== undefined && loaded.checkedAt <= since) {
      const checkedAt = now()
      if ((await database.version(this.key)) === loaded.version) loaded.checkedAt = checkedAt
      else this.unload()
    }
    const { state } = this.#loaded ?? (await this.#load(CODES.notLoaded))
    return check.run(state, run, () => {
      this.unload()
      throw new TypeError(CHANGED_BY_READ)
    })
  }

  /** Begins again whenever another write came first, but not after `until`. So of two rivals, one always gets on. */
  async write<Out>(run: (state: State) => Out, until: number): Promise<Out> {
    const { database, now, nextVersion } = this.#parts
    do {
      const loaded = this.#loaded ?? (await this.#load(CODES.notLoaded))
      const expected = loaded.version
      let result: Out
      try {
        result = run(loaded.state)
      } catch (error) {
        // The state may be half changed. And the error counts only if that state was the latest.
        if ((await this.#load(CODES.notLoaded)).version === expected) throw error
        continue
      }

      const version = nextVersion(expected)
      const checkedAt = now()
      try {
        if (await database.save(this.key, loaded.state, { expected, version })) {
          loaded.version = version
          loaded.checkedAt = checkedAt
          return result
        }
      } catch (error) {
        // Nobody knows what the database has now. If the save arrives late, its version guards it.
        this.unload()
        throw error
      }

      const isSaved = wasSaved(version, expected, (await this.#load(CODES.uncertain)).version)
      if (isSaved === undefined) throw failure(CODES.uncertain, UNEXPLAINED)
      if (isSaved) return result
    } while (now() < until)
    throw failure(CODES.busy, 'another member keeps writing to this object, as in a partition; try again later')
  }

  unload(): void {
    const loaded = this.#loaded
    this.#loaded = undefined
    if (loaded !== undefined) this.#parts.database.unload(this.key, loaded.state)
  }

  async #load(code: Code): Promise<Loaded<State>> {
    const { database, now } = this.#parts
    this.unload()
    const checkedAt = now()
    const { state, version } = await database.load(this.key, code)
    return (this.#loaded = { state, version, checkedAt })
  }
}
