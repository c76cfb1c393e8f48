/** Runs the user's queries: limits their time, checks their results, and counts them. */
import { isThenable, printed } from '../../input/checks.ts'
import type { ReplyTimeouts } from '../shared/reply-timeouts.ts'
import type { ObjectCounters } from './object-kinds.ts'
import { messageOf } from '../../errors.ts'
import { isContainer, partsOf, pathOf } from './outline.ts'
import type { OpenQuery, QueryLimit, QueryName } from './query-limit.ts'
import { type Code, CODES, failure } from './request.ts'
import type { ObjectChange, ObjectStore, StoredObject } from './types.ts'

export interface DatabaseParts<State> {
  readonly store: ObjectStore<State>
  readonly counters: ObjectCounters
  readonly timeouts: ReplyTimeouts
  readonly limits: Readonly<Record<QueryName, QueryLimit>>
  readonly queryMs: number
  readonly onUnloadError: (cause: unknown) => void
}

/** Every state that a load has returned, and the parts of new ones. Two keys that shared one would get each other's writes. */
const states = new WeakSet<object>()

const OVERLOADED = 'queries have timed out, so this member sends fewer at a time'

export class Database<State extends object> {
  readonly #parts: DatabaseParts<State>

  constructor(parts: DatabaseParts<State>) {
    this.#parts = parts
  }

  /** `code` is that of its failure. Each state must be passed to {@link Database.unload}. */
  load(key: string, code: Code): Promise<{ readonly state: State; readonly version: string | undefined }> {
    const { store, counters } = this.#parts
    return this.#query(
      'load',
      code,
      () => (counters.loads++, store.load(key)),
      (stored: StoredObject<State> | undefined, isLate) => {
        const state = stored?.state
        if (typeof state !== 'object' || state === null)
          throw new TypeError(
            'it must resolve with { state, version }, and the state must be an object, also for a new key',
          )
        if (states.has(state)) throw new TypeError('it has returned this state before; create a new object each time')
        const version = versionOf(stored?.version)
        if (version === undefined) claimParts(state)
        states.add(state)
        counters.loaded++
        if (isLate) this.unload(key, state)
        return { state, version }
      },
    )
  }

  version(key: string, code: Code): Promise<string | undefined> {
    return this.#query('version', code, () => this.#parts.store.version(key), versionOf)
  }

  async save(key: string, state: State, change: ObjectChange): Promise<boolean> {
    const { counters } = this.#parts
    try {
      const isSaved = await this.trySave(key, state, change)
      if (!isSaved) counters.refusedSaves++
      return isSaved
    } catch (error) {
      counters.failedSaves++
      throw error
    }
  }

  /** It is not counted, since a test of the store is meant to be refused. */
  trySave(key: string, state: State, change: ObjectChange): Promise<boolean> {
    return this.#query('save', CODES.uncertain, () => this.#parts.store.save(key, state, change), verdictOf)
  }

  /** Never throws. */
  unload(key: string, state: State): void {
    const { store, counters, onUnloadError } = this.#parts
    counters.loaded--
    try {
      const result: unknown = store.unload?.(key, state)
      if (isThenable(result)) result.then(undefined, onUnloadError)
    } catch (cause) {
      onUnloadError(cause)
    }
  }

  /** A query that hangs must not block its key. */
  #query<Raw, Result>(
    name: QueryName,
    code: Code,
    query: () => PromiseLike<Raw>,
    check: (raw: Raw, isLate: boolean) => Result,
  ): Promise<Result> {
    const { timeouts, limits, counters, queryMs } = this.#parts
    const limit = limits[name]
    return new Promise((resolve, reject) => {
      let open: OpenQuery | undefined
      let isLate = false
      const fail = (problem: string, options?: ErrorOptions): void => {
        if (isLate) return
        if (name !== 'save') counters.failedLoads++
        reject(failure(code, `${name}() ${problem}`, options))
      }
      const timeout = timeouts.start(queryMs, () => {
        fail(`has had no result for ${queryMs} ms; check the database, or raise timeoutMs`)
        isLate = true
        if (open !== undefined) limit.onTimeout(open)
      })
      const begin = async (begun: OpenQuery): Promise<void> => {
        open = begun
        let hasSucceeded = false
        try {
          // An error that is thrown at once must not settle within the limit's own call.
          resolve(check(await Promise.try(query), isLate))
          hasSucceeded = true
        } catch (cause) {
          fail(`has failed: ${messageOf(cause)}`, { cause })
        }
        timeout.cancel()
        limit.onSettled(begun, hasSucceeded)
      }
      const refuse = (isAnswering: boolean): void => {
        timeout.cancel()
        if (isAnswering) reject(failure(CODES.busy, `${OVERLOADED}; try again later`))
        else fail(`has not begun: ${OVERLOADED}, and none has succeeded since; check the database`)
      }
      // What follows a save finds out whether that was stored.
      if (name === 'save' || code === CODES.uncertain) void begin(limit.begin())
      else limit.request({ begin: (begun) => void begin(begun), refuse })
    })
  }
}

/** Bytes and instances of classes may be meant to be shared, as an empty `Buffer` or a logger is. */
function claimParts(state: object): void {
  const parts = partsOf(state).filter(({ value }) => isContainer(value) && !Object.isFrozen(value))
  const shared = parts.find(({ value }) => states.has(value))
  if (shared !== undefined) {
    const remedy = 'copy the initial state with structuredClone(), or pass a part that never changes to Object.freeze()'
    throw new TypeError(`${pathOf(shared)} is also in the state of an earlier load, so keys would share it; ${remedy}`)
  }
  for (const { value } of parts) states.add(value)
}

function versionOf(version: unknown): string | undefined {
  if (typeof version === 'string' || version === undefined || version === null) return version ?? undefined
  throw new TypeError(`a version must be a string, or undefined for a new key; got ${printed(version)}`)
}

function verdictOf(isSaved: unknown): boolean {
  if (typeof isSaved === 'boolean') return isSaved
  throw new TypeError('it must resolve with true or false, such as rowCount === 1')
}
