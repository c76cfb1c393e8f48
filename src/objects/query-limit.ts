/**
 * Bounds the open queries after an overload, so that it ends.
 *
 * A query that has timed out usually stays in the client's queue, and the next call adds another. Or a load gets through
 * that queue, and the save after it does not. So a timeout cuts the bound to one, and it grows as queries succeed. Only
 * loads and version queries wait. Saves are bounded by the loaded objects, and a save that fails costs another load.
 */
import type { ReplyTimeouts } from '../client/reply-timeouts.ts'
import type { Timer } from '../surroundings.ts'

export type QueryName = 'load' | 'save' | 'version'

export interface OpenQuery {
  readonly name: QueryName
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

export class QueryLimit {
  readonly #now: () => number
  readonly #timeouts: ReplyTimeouts
  readonly #timeoutMs: number
  /** Version queries are short, and serve objects that are loaded. Bound: `maxLoaded`. */
  readonly #waiting = { version: new Map<Waiter, Timer>(), load: new Map<Waiter, Timer>() }
  readonly #fastestMs = { load: Infinity, save: Infinity, version: Infinity }
  /** The place of the youngest that has succeeded. */
  readonly #succeeded = { load: 0, save: 0, version: 0 }
  #limit = Infinity
  #lastPlace = 0
  /** The open queries that have begun since the last cut, and before it. */
  #open = 0
  #stale = 0
  #cutPlace = 0
  /** Queries up to this place no longer count. A younger one has got past them, so they may never settle. */
  #forgottenPlace = 0
  #harmlessMs = 0
  #pauseMs = 0
  #isPausing = false
  #activeAt = 0
  #answeredAt = -Infinity
  #heldAt = 0

  constructor(now: () => number, timeouts: ReplyTimeouts, timeoutMs: number) {
    this.#now = now
    this.#timeouts = timeouts
    this.#timeoutMs = timeoutMs
  }

  /** Counts a query that must not wait. */
  begin(name: QueryName): OpenQuery {
    this.#open++
    this.#activeAt = this.#now()
    return { name, place: ++this.#lastPlace, beganAt: this.#activeAt, isCounted: true, isLate: false }
  }

  /** Begins a query once there is room. */
  request(name: 'load' | 'version', waiter: Waiter): void {
    if (this.#limit === Infinity) return waiter.begin(this.begin(name))
    const since = this.#now()
    if (since - this.#heldAt > CALM * this.#timeoutMs) this.#limit = Infinity
    const timeout = this.#timeouts.start(LONGEST_WAIT * this.#timeoutMs, () => {
      this.#waiting[name].delete(waiter)
      waiter.refuse(this.#answeredAt >= since)
    })
    this.#waiting[name].set(waiter, timeout)
    this.#admit()
  }

  /** Its caller has given up, and it may still be open. */
  onTimeout(query: OpenQuery): void {
    query.isLate = true
    this.#onOverdue(query)
    this.#admit()
  }

  onSettled(query: OpenQuery, hasSucceeded: boolean): void {
    const { name, beganAt, isLate } = query
    this.#activeAt = this.#now()
    const tookMs = this.#activeAt - beganAt
    const usualMs = this.#fastestMs[name] === Infinity ? 0 : this.#fastestMs[name]
    this.#release(query)
    if (hasSucceeded) this.#answeredAt = this.#activeAt
    if (hasSucceeded && !isLate) this.#onSuccess(query, tookMs)
    else if (!isLate && tookMs - usualMs >= SLOW_FAILURE_MS) this.#onOverdue(query)
    this.#admit()
  }

  #onSuccess({ name, place }: OpenQuery, tookMs: number): void {
    this.#fastestMs[name] = Math.min(this.#fastestMs[name], tookMs)
    this.#succeeded[name] = Math.max(this.#succeeded[name], place)
    if (place <= this.#cutPlace) return
    this.#stale = 0
    this.#forgottenPlace = this.#cutPlace
    this.#pauseMs = FIRST_PAUSE * this.#timeoutMs
    this.#limit += tookMs - this.#fastestMs[name] < this.#harmlessMs ? 1 : 1 / this.#limit
  }

  #onOverdue(query: OpenQuery): void {
    if (query.place <= this.#cutPlace) return
    // Then it is no queue that holds it up, but a lock on its row, or a broken connection.
    if (this.#succeeded[query.name] > query.place) return this.#release(query)
    if (this.#limit === Infinity) this.#pauseMs = FIRST_PAUSE * this.#timeoutMs
    this.#limit = 1
    this.#stale += this.#open
    this.#open = 0
    this.#cutPlace = this.#lastPlace
    this.#heldAt = this.#now()
    // The delay must stay well below the client's own timeout.
    this.#harmlessMs = Math.min(HARMLESS_DELAY * this.#timeoutMs, (this.#heldAt - query.beganAt) / 4)
  }

  #release(query: OpenQuery): void {
    if (!query.isCounted) return
    query.isCounted = false
    if (query.place > this.#cutPlace) this.#open--
    else if (query.place > this.#forgottenPlace) this.#stale--
  }

  #admit(): void {
    const { version, load } = this.#waiting
    while (version.size + load.size > 0) {
      if (this.#open + this.#stale + 1 > this.#limit && !this.#mayPass()) return
      const name = version.size > 0 ? 'version' : 'load'
      const [waiter, timeout] = this.#waiting[name].entries().next().value as [Waiter, Timer]
      this.#waiting[name].delete(waiter)
      timeout.cancel()
      waiter.begin(this.begin(name))
    }
  }

  /** Queries that never settle must not keep the bound full. */
  #mayPass(): boolean {
    this.#heldAt = this.#now()
    const leftMs = this.#activeAt + this.#pauseMs - this.#heldAt
    if (leftMs <= 0) this.#pauseMs = Math.min(2 * this.#pauseMs, LONGEST_WAIT * this.#timeoutMs)
    else if (!this.#isPausing) {
      this.#isPausing = true
      this.#timeouts.start(Math.ceil(leftMs), () => {
        this.#isPausing = false
        this.#admit()
      })
    }
    return leftMs <= 0
  }
}
