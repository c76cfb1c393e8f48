/**
 * Bounds the open queries after an overload, so that it ends.
 *
 * A query that has timed out usually stays in the client's queue, and the next call adds another. Or a load gets through
 * that queue, and the save after it does not. So timeouts cut the bounds to one, and they grow as queries succeed.
 * Loads have their own bound, since a thousand quick saves say nothing about how many loads fit. Saves never wait: the
 * loaded objects bound them, and one that fails costs another load.
 */
import type { ReplyTimeouts } from '../shared/reply-timeouts.ts'
import type { Timer } from '../../runtime/surroundings.ts'

export type QueryName = 'load' | 'save' | 'version'

export interface OpenQuery {
  readonly place: number
  readonly beganAt: number
  isCounted: boolean
  isLate: boolean
}

export interface Waiter {
  begin(query: OpenQuery): void
  /** `isAnswering`: other queries have succeeded meanwhile. */
  refuse(isAnswering: boolean): void
}

export interface QueryLimitParts {
  readonly now: () => number
  readonly timeouts: ReplyTimeouts
  readonly timeoutMs: number
}

/** Between the limits of one kind. */
interface Shared {
  /** When a query that may have been in a queue has last timed out. */
  overdueAt: number
  /** When the youngest query began that has succeeded. */
  passedAt: number
  readonly onOverload: (failedAfterMs: number) => void
}

/** A failure that takes so much longer than the fastest success is probably the client's own timeout. */
const SLOW_FAILURE_MS = 250

/** These are shares of `timeoutMs`. A wait leaves the time for a load and a save, or for another owner. */
const LONGEST_WAIT = 0.4
/** While queries are delayed by less, each success raises the bound by one. */
const HARMLESS_DELAY = 0.05
/** One query passes after this time without a begin or an end. It doubles until one succeeds. */
const FIRST_PAUSE = 0.1
/** The bound is lifted if it has held no query back for this long. */
const CALM = 3

export function queryLimitsOf(parts: QueryLimitParts): Readonly<Record<QueryName, QueryLimit>> {
  const shared: Shared = {
    overdueAt: -Infinity,
    passedAt: -Infinity,
    onOverload: (ms) => Object.values(limits).forEach((limit) => limit.cut(ms)),
  }
  const create = (name: QueryName): QueryLimit => new QueryLimit(name, parts, shared)
  const limits = { load: create('load'), save: create('save'), version: create('version') }
  return limits
}

export class QueryLimit {
  readonly #parts: QueryLimitParts
  readonly #name: QueryName
  readonly #shared: Shared
  /** Value: its timeout. Bound: `maxLoaded`. */
  readonly #waiting = new Map<Waiter, Timer>()
  #limit = Infinity
  /** The open queries that have begun since the last cut, and before it. */
  #open = 0
  #stale = 0
  /** Queries are numbered as they begin. These are the last one, the last before the cut, and the youngest success. */
  #lastPlace = 0
  #cutPlace = 0
  #succeededPlace = 0
  /** Queries up to this place no longer count. A younger one has got past them, so they may never settle. */
  #forgottenPlace = 0
  /** Since the last cut, because the database may have become slower for good. */
  #fastestMs: number | undefined
  #harmlessMs = 0
  #pauseMs: number
  #isPausing = false
  #activeAt = -Infinity
  #answeredAt = -Infinity
  #heldAt = 0

  constructor(name: QueryName, parts: QueryLimitParts, shared: Shared) {
    this.#name = name
    this.#parts = parts
    this.#shared = shared
    this.#pauseMs = FIRST_PAUSE * parts.timeoutMs
  }

  /** Counts a query that must not wait. */
  begin(): OpenQuery {
    this.#open++
    this.#activeAt = this.#parts.now()
    return { place: ++this.#lastPlace, beganAt: this.#activeAt, isCounted: true, isLate: false }
  }

  /** Begins a query once there is room. */
  request(waiter: Waiter): void {
    if (this.#limit === Infinity) return waiter.begin(this.begin())
    const { now, timeouts, timeoutMs } = this.#parts
    const since = now()
    if (since - this.#heldAt > CALM * timeoutMs) this.#limit = Infinity
    const timeout = timeouts.start(LONGEST_WAIT * timeoutMs, () => {
      this.#waiting.delete(waiter)
      waiter.refuse(this.#answeredAt >= since)
    })
    this.#waiting.set(waiter, timeout)
    this.#admit()
  }

  /** Its caller has given up, and it may still be open. */
  onTimeout(query: OpenQuery): void {
    query.isLate = true
    this.#onOverdue(query)
    this.#admit()
  }

  onSettled(query: OpenQuery, hasSucceeded: boolean): void {
    this.#activeAt = this.#parts.now()
    const tookMs = this.#activeAt - query.beganAt
    this.#release(query)
    if (hasSucceeded) this.#answeredAt = this.#activeAt
    if (hasSucceeded && !query.isLate) this.#onSuccess(query, tookMs)
    else if (!query.isLate && tookMs - (this.#fastestMs ?? 0) >= SLOW_FAILURE_MS) this.#onOverdue(query)
    this.#admit()
  }

  cut(failedAfterMs: number): void {
    const { now, timeoutMs } = this.#parts
    this.#limit = 1
    this.#stale += this.#open
    this.#open = 0
    this.#cutPlace = this.#lastPlace
    this.#fastestMs = undefined
    this.#heldAt = now()
    // The delay must stay well below the client's own timeout.
    this.#harmlessMs = Math.min(HARMLESS_DELAY * timeoutMs, failedAfterMs / 4)
  }

  #onSuccess({ place, beganAt }: OpenQuery, tookMs: number): void {
    this.#shared.passedAt = Math.max(this.#shared.passedAt, beganAt)
    if (place <= this.#cutPlace) return
    this.#fastestMs = Math.min(this.#fastestMs ?? Infinity, tookMs)
    this.#succeededPlace = Math.max(this.#succeededPlace, place)
    this.#stale = 0
    this.#forgottenPlace = this.#cutPlace
    this.#pauseMs = FIRST_PAUSE * this.#parts.timeoutMs
    // A longer delay may still be that of a large object, so the bound never stops growing.
    const delayMs = tookMs - this.#fastestMs
    this.#limit += delayMs <= this.#harmlessMs ? 1 : this.#harmlessMs / delayMs / this.#limit
  }

  #onOverdue(query: OpenQuery): void {
    if (query.place <= this.#cutPlace) return
    const shared = this.#shared
    // Then it is no queue that holds it up, but a lock on its row, or a broken connection.
    const isPassed = this.#succeededPlace > query.place || (this.#name === 'save' && shared.passedAt > query.beganAt)
    if (isPassed) return this.#release(query)
    // A queue delays several at once.
    const isAlone = shared.overdueAt <= query.beganAt
    shared.overdueAt = this.#parts.now()
    if (isAlone) this.#release(query)
    else shared.onOverload(shared.overdueAt - query.beganAt)
  }

  #release(query: OpenQuery): void {
    if (!query.isCounted) return
    query.isCounted = false
    if (query.place > this.#cutPlace) this.#open--
    else if (query.place > this.#forgottenPlace) this.#stale--
  }

  #admit(): void {
    for (const [waiter, timeout] of this.#waiting) {
      if (this.#open + this.#stale + 1 > this.#limit && !this.#mayPass()) return
      this.#waiting.delete(waiter)
      timeout.cancel()
      waiter.begin(this.begin())
    }
  }

  /** Queries that never settle must not keep the bound full. */
  #mayPass(): boolean {
    const { now, timeouts, timeoutMs } = this.#parts
    this.#heldAt = now()
    const leftMs = this.#activeAt + this.#pauseMs - this.#heldAt
    if (leftMs <= 0) this.#pauseMs = Math.min(2 * this.#pauseMs, LONGEST_WAIT * timeoutMs)
    else if (!this.#isPausing) {
      this.#isPausing = true
      timeouts.start(Math.ceil(leftMs), () => {
        this.#isPausing = false
        this.#admit()
      })
    }
    return leftMs <= 0
  }
}
