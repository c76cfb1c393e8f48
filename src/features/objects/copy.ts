/** One object in this member's memory, with the version that the database had for it. */
import type { Database } from './database.ts'
import { type Code, CODES } from './request.ts'

export interface CopyParts<State extends object> {
  readonly database: Database<State>
  readonly now: () => number
  readonly nextVersion: (expected: string | undefined) => string
}

/** An estimate of the memory that a state takes. */
export interface Size {
  /** Of what can be seen. Infinity if there are too many values to look at. */
  readonly bytes: number
  /** It has an instance of a class or a function, which may keep more in private. */
  readonly mayHideMore: boolean
}

export interface Loaded<State> {
  readonly state: State
  version: string | undefined
  /** When the latest query began that found this version in the database. */
  checkedAt: number
  /** Measured only when the heap is full. */
  size: Size | undefined
}

/** Its calls must not overlap. */
export class Copy<State extends object> {
  readonly key: string
  /** How long the latest load took. */
  loadMs: number = 0
  readonly #parts: CopyParts<State>
  #loaded: Loaded<State> | undefined

  constructor(key: string, parts: CopyParts<State>) {
    this.key = key
    this.#parts = parts
  }

  get loaded(): Loaded<State> | undefined {
    return this.#loaded
  }

  /** A state that has every write that was saved before `since`. */
  async current(since: number): Promise<State> {
    const { database, now } = this.#parts
    const loaded = this.#loaded
    // Membership cannot replace this: a key can move away and back, while this member's list never changes.
    if (loaded !== undefined && loaded.checkedAt <= since) {
      const checkedAt = now()
      if ((await database.version(this.key, CODES.notLoaded)) === loaded.version) loaded.checkedAt = checkedAt
      else this.unload()
    }
    return (this.#loaded ?? (await this.load(CODES.notLoaded))).state
  }

  /** Replaces what is in memory. `code` is that of its failure. */
  async load(code: Code): Promise<Loaded<State>> {
    const { database, now } = this.#parts
    this.unload()
    const checkedAt = now()
    const { state, version } = await database.load(this.key, code)
    this.loadMs = now() - checkedAt
    return (this.#loaded = { state, version, checkedAt, size: undefined })
  }

  /** Whether the database has accepted it. If not, the state is unloaded. */
  async save(loaded: Loaded<State>, version: string): Promise<boolean> {
    const { database, now } = this.#parts
    const checkedAt = now()
    let isSaved = false
    try {
      isSaved = await database.save(this.key, loaded.state, { expected: loaded.version, version })
    } finally {
      // After an error nobody knows what the database has. If the save arrives late, its version guards it.
      if (!isSaved) this.unload()
    }
    if (isSaved) {
      loaded.version = version
      loaded.size = undefined
      loaded.checkedAt = checkedAt
    }
    return isSaved
  }

  unload(): void {
    const loaded = this.#loaded
    this.#loaded = undefined
    if (loaded !== undefined) this.#parts.database.unload(this.key, loaded.state)
  }
}
