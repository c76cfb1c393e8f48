/**
 * When a leave ends at the latest. Its last part is kept for the flush and the announcement, and handlers get the rest.
 *
 * By default, a handler's time counts from the last call that it has finished. Handlers of one name share that
 * progress, since they get the same messages. A `timeoutMs` is fixed.
 */
import type { Surroundings } from '../../runtime/surroundings.ts'

/** Several round trips, and about as long as a shutdown can be expected to wait. */
export const DEPARTURE_MS = 1000
/** With the departure, that fits into the ten seconds that Docker allows by default. */
export const HANDLER_MS = 7000
/** Node's timers can fire this much before their time. */
const EARLY_MS = 1

export class Deadline {
  readonly timeoutMs: number
  readonly departureMs: number
  readonly isFixed: boolean
  readonly #clock: Pick<Surroundings, 'now'>
  readonly #beganAt: number
  /** From when the time counts. */
  #since: number
  /** The handlers of `close` have at least until then. */
  #closeUntil = -Infinity
  /** Key: a consumer's name. Bound: the service's handlers. */
  readonly #finishedAt = new Map<string, number>()

  constructor(clock: Pick<Surroundings, 'now'>, timeoutMs: number | undefined) {
    this.#clock = clock
    this.isFixed = timeoutMs !== undefined
    this.timeoutMs = timeoutMs ?? HANDLER_MS + DEPARTURE_MS
    this.departureMs = Math.min(DEPARTURE_MS, this.timeoutMs / 2)
    this.#beganAt = this.#since = clock.now()
  }

  get leftMs(): number {
    return Math.max(this.#since + this.timeoutMs, this.#closeUntil) - this.#clock.now()
  }

  get hasPassed(): boolean {
    return this.leftMs <= EARLY_MS
  }

  /** The time that handlers still have. */
  get workLeftMs(): number {
    return this.#since + this.timeoutMs - this.#clock.now() - this.departureMs
  }

  get isWorkOverdue(): boolean {
    return this.workLeftMs <= EARLY_MS
  }

  /** The handlers' time now counts from then, which may be earlier than before. The last part stays whole. */
  countFrom(since: number): void {
    this.#since = Math.max(since, this.#clock.now() - HANDLER_MS)
  }

  /** The time of waiting for peers that are owed messages is not taken from the handlers of `close`. */
  onFlushed(waitedMs: number): void {
    if (!this.isFixed) this.#closeUntil = this.#clock.now() + Math.max(this.departureMs, this.leftMs + waitedMs)
  }

  onFinished(consumer: string): void {
    // A call that blocks the event loop gives extend() no turn.
    if (this.isWorkOverdue) this.#since = Math.max(this.#since, this.#finishedAt.get(consumer) ?? -Infinity)
    this.#finishedAt.set(consumer, this.#clock.now())
  }

  /**
   * Gives the handlers that still have work their time. The first extension waits until it is needed, so that a handler
   * that is done by then lends no time to one that hangs. Later ones do not, so that what follows a long backlog has time.
   */
  extend(hasWork: () => (consumer: string) => boolean): void {
    if (this.#since === this.#beganAt && !this.isWorkOverdue) return
    const isBusy = hasWork()
    for (const [consumer, at] of this.#finishedAt) if (at > this.#since && isBusy(consumer)) this.#since = at
  }
}
