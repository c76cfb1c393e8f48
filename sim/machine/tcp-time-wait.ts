/**
 * Answers segments for which a machine has no connection. Like TIME_WAIT, it remembers ended connections for a while, so that a
 * late duplicate neither resets the peer nor opens the connection again. Unlike TIME_WAIT, it occupies no port.
 */
import type { Scheduler } from '../kernel/scheduler.ts'
import { FIN, type Header, PROBE, RST, SYN } from './tcp-segment.ts'

/** Linux's duration of both TIME_WAIT and an orphan's FIN_WAIT2. */
const TIME_WAIT_MS = 60_000

/** The last state of a connection that was established. */
export interface EndedConnection {
  /** The numbers of the first segment that was not sent, and of the first that was not received. */
  readonly sentUpTo: number
  readonly receivedUpTo: number
  readonly wasAborted: boolean
}

export class TimeWait {
  readonly #scheduler: Scheduler
  /** By connection key, oldest first. Bound: the connections that end within {@link TIME_WAIT_MS}. */
  readonly #ended = new Map<string, EndedConnection & { readonly untilMs: number }>()

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler
  }

  add(key: string, connection: EndedConnection): void {
    this.#expire()
    this.#ended.set(key, { ...connection, untilMs: this.#scheduler.nowMs + TIME_WAIT_MS })
  }

  get(key: string): EndedConnection | undefined {
    this.#expire()
    return this.#ended.get(key)
  }

  clear(): void {
    this.#ended.clear()
  }

  #expire(): void {
    for (const [key, { untilMs }] of this.#ended) {
      if (untilMs > this.#scheduler.nowMs) return
      this.#ended.delete(key)
    }
  }
}

/** The reply to a segment of an ended or unknown connection, if it needs one. */
export function replyTo(segment: Header, hasData: boolean, ended: EndedConnection | undefined): Header | undefined {
  const { flags, id, number } = segment
  if (!hasData && (flags & (SYN | FIN | PROBE)) === 0) return undefined
  if (ended === undefined || ended.wasAborted || (hasData && number >= ended.receivedUpTo))
    return { flags: RST, id, number: ended?.sentUpTo ?? 0, confirmed: 0 }
  const isNextFin = (flags & FIN) !== 0 && number === ended.receivedUpTo
  return { flags: 0, id, number: 0, confirmed: ended.receivedUpTo + (isNextFin ? 1 : 0) }
}
