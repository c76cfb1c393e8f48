import type { Surroundings, Timer } from '../../runtime/surroundings.ts'

/** How often the event loop is observed while a call is open. A tick that is as much too late shows a stall. */
const TICK_MS = 50

interface Wait {
  readonly id: number | undefined
  readonly expire: () => void
  readonly dueAt: number
  timer: Timer | undefined
  /** The total of all stalls when it began, or was last extended. */
  stalledMs: number
  extensionLeftMs: number
  /** It does not expire before this time. */
  postponedTo: number
}

export interface ReplyTimeout extends Timer {
  /** Makes the whole timeout begin again, `afterMs` from now. */
  restart(afterMs: number): void
  /** Takes back all restarts. */
  revert(): void
}

/**
 * Timeouts that do not blame a peer for this process's own stalls.
 *
 * Node fires late timers before it reads sockets, so a wait expires only once the socket has been read. A reply of
 * several windows also needs acknowledgements, which a stalled process does not send, so stalls extend the wait, by
 * at most its own length.
 */
export class ReplyTimeouts {
  readonly #surroundings: Pick<Surroundings, 'now' | 'timer'>
  readonly #drain: (ids: readonly number[]) => void
  /** Bound: the service's own calls, as for those below. */
  readonly #open = new Set<Wait>()
  /** Those that get their timer at the next tick. Most have ended by then. */
  readonly #unarmed = new Set<Wait>()
  /** Due since before the current read of the socket began, and since after that. */
  #draining: readonly Wait[] = []
  readonly #due: Wait[] = []
  #ticker: Timer | undefined
  #observedAt = 0
  #stalledMs = 0

  /** `drain` has the socket read empty, and then {@link ReplyTimeouts.onDrained} called. It gets the ids of the waits that are due. */
  constructor(surroundings: Pick<Surroundings, 'now' | 'timer'>, drain: (ids: readonly number[]) => void) {
    this.#surroundings = surroundings
    this.#drain = drain
  }

  /** The total of this process's stalls. Only its growth while a wait is open has a meaning. */
  get stalledMs(): number {
    return this.#observe()
  }

  /** The timer keeps the process alive, because a caller is waiting. */
  start(timeoutMs: number, expire: () => void, id?: number): ReplyTimeout {
    if (this.#open.size === 0) this.#tick()
    const stalledMs = this.#observe()
    const dueAt = this.#observedAt + timeoutMs
    const wait: Wait = { id, expire, dueAt, timer: undefined, stalledMs, extensionLeftMs: timeoutMs, postponedTo: 0 }
    this.#open.add(wait)
    if (timeoutMs > 2 * TICK_MS) this.#unarmed.add(wait)
    else this.#setTimer(wait, timeoutMs)
    return {
      cancel: () => this.#close(wait),
      restart: (afterMs) => {
        wait.postponedTo = Math.max(wait.postponedTo, this.#surroundings.now() + afterMs + timeoutMs)
      },
      revert: () => {
        if (wait.postponedTo === 0) return
        wait.postponedTo = 0
        wait.timer?.cancel()
        this.#arm(wait, Math.max(0, dueAt - this.#surroundings.now()))
      },
    }
  }

  onDrained(): void {
    const stalledMs = this.#observe()
    for (const wait of this.#draining) {
      if (!this.#open.has(wait)) continue
      const postponedMs = wait.postponedTo - this.#observedAt
      const extensionMs = Math.min(stalledMs - wait.stalledMs, wait.extensionLeftMs)
      if (extensionMs > postponedMs) wait.extensionLeftMs -= extensionMs
      if (extensionMs > 0 || postponedMs > 0) this.#arm(wait, Math.max(extensionMs, postponedMs))
      else {
        this.#close(wait)
        wait.expire()
      }
    }
    this.#drainDue()
  }

  #arm(wait: Wait, ms: number): void {
    wait.stalledMs = this.#observe()
    this.#setTimer(wait, ms)
  }

  #setTimer(wait: Wait, ms: number): void {
    this.#unarmed.delete(wait)
    wait.timer = this.#surroundings.timer(
      ms,
      () => {
        this.#due.push(wait)
        if (this.#draining.length === 0) this.#drainDue()
      },
      { unref: false },
    )
  }

  #drainDue(): void {
    this.#draining = this.#due.splice(0)
    if (this.#draining.length > 0) this.#drain(this.#draining.flatMap(({ id }) => id ?? []))
  }

  #close(wait: Wait): void {
    this.#unarmed.delete(wait)
    wait.timer?.cancel()
    if (this.#open.delete(wait) && this.#open.size === 0) this.#ticker?.cancel()
  }

  #tick(): void {
    this.#observe()
    for (const wait of this.#unarmed) this.#setTimer(wait, Math.max(0, wait.dueAt - this.#observedAt))
    this.#ticker = this.#surroundings.timer(TICK_MS, () => this.#tick(), { unref: false })
  }

  /** Returns the total of all stalls so far. Only its growth during a wait has a meaning. */
  #observe(): number {
    const now = this.#surroundings.now()
    if (now - this.#observedAt >= 2 * TICK_MS) this.#stalledMs += now - this.#observedAt
    this.#observedAt = now
    return this.#stalledMs
  }
}

/** They expire only after the event loop has read the service's sockets once more. */
export function timeoutsOf(
  surroundings: Pick<Surroundings, 'now' | 'timer' | 'immediate'>,
  options: { readonly unref: boolean },
): ReplyTimeouts {
  const clock: Pick<Surroundings, 'now' | 'timer'> = {
    now: () => surroundings.now(),
    timer: (afterMs, then) => surroundings.timer(afterMs, then, options),
  }
  const expire = (): void => timeouts.onDrained()
  const timeouts = new ReplyTimeouts(clock, () => (surroundings.immediate ? surroundings.immediate(expire) : expire()))
  return timeouts
}
