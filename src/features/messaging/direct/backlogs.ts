/**
 * Tells whether a request follows mostly one-way messages, whose handlers it may wait for beyond its default timeout.
 *
 * It must not wait like that for other requests. Their timeouts are what sheds load when a peer cannot keep up.
 *
 * The caller cannot see which handlers take the time, so it tells lasting overload from a burst by three signs: replies are
 * late, the queue has grown since, and many requests are open. New requests then do not wait.
 */
import type { Instant } from '../../../protocol/types.ts'

/** The default timeout of a request. */
const LATE_MS = 1000

/** Fewer open requests are no growing queue. They may come from a few jobs that each await their reply. */
const MANY_OPEN = 8

/** The queue of more such jobs varies by less than this factor. */
const GROWTH = 1 + 1 / MANY_OPEN

/** Without any further late reply or timeout, a peer is taken to have caught up after this time. */
const CAUGHT_UP_AFTER_MS = 10_000

/** Whether a request may wait beyond its timeout. One that is `shed` would, but for the overload. */
export type Wait = 'allowed' | 'shed' | 'none'

/** A request with the default timeout. */
interface Request {
  readonly name: string
  readonly position: number
  readonly sentAt: Instant
  /** Its timeout was extended. */
  readonly hasWaited: boolean
}

/** A period of late replies. */
interface Lateness {
  until: number
  /** The messages behind its first late request. */
  readonly queued: number
  /** The position of the latest request that the peer has reached. */
  reached: number
  /** The peer may still be working on requests that are no longer open. */
  hasTimeouts: boolean
}

interface Backlog {
  /** The messages on the stream, up to and including the latest request. */
  written: number
  /** One-way messages that may be unhandled. Each covers one later request. */
  unmatched: number
  holdsRequests: boolean
  /** The open requests with the default timeout. */
  open: number
  lateness?: Lateness | undefined
}

export class Backlogs {
  /** Key: name. Bound: the members. */
  readonly #backlogs = new Map<string, Backlog>()

  /** `position` is the number of messages on all channels that precede the request. */
  onRequest(name: string, position: number, hasDefaultTimeout: boolean, now: Instant): Wait {
    const backlog = this.#backlogs.getOrInsertComputed(name, () => ({
      written: 0,
      unmatched: 0,
      holdsRequests: false,
      open: 0,
    }))
    const ahead = backlog.unmatched + Math.max(0, position - backlog.written)
    backlog.written = position + 1
    backlog.unmatched = Math.max(0, ahead - 1)
    if (hasDefaultTimeout) backlog.open++
    if (!hasDefaultTimeout || ahead === 0) return 'none'
    return isOverloaded(backlog, now) ? 'shed' : 'allowed'
  }

  onSettled({ name, position, sentAt, hasWaited }: Request, isAnswered: boolean, now: Instant): void {
    const backlog = this.#backlogs.get(name)
    if (backlog === undefined || backlog.open === 0) return
    backlog.open--
    const isLate = now - sentAt >= LATE_MS
    if (now >= (backlog.lateness?.until ?? now)) backlog.lateness = undefined
    if (isLate && hasWaited)
      backlog.lateness ??= { until: now, queued: backlog.written - position, reached: position, hasTimeouts: false }
    const { lateness } = backlog
    if (lateness === undefined) return
    if (isLate) lateness.until = now + CAUGHT_UP_AFTER_MS
    if (isAnswered) lateness.reached = Math.max(lateness.reached, position)
    else lateness.hasTimeouts = true
    // Requests that timed out are withdrawn, so one timely reply among many open requests shows no recovery.
    const hasCaughtUp = lateness.hasTimeouts ? !isLate && backlog.open <= MANY_OPEN : !isLate || backlog.open === 0
    if (isAnswered && hasCaughtUp) backlog.lateness = undefined
  }

  /**
   * Whether the peer has denied credit while requests were waiting, and none has reached it since. All data that it
   * acknowledges is then a sign of progress, because a peer with a slow event loop denies credit only now and then.
   */
  holdsRequests(name: string): boolean {
    return this.#backlogs.get(name)?.holdsRequests === true
  }

  setHoldsRequests(name: string, holdsRequests: boolean): void {
    const backlog = this.#backlogs.get(name)
    if (backlog !== undefined) backlog.holdsRequests = holdsRequests
  }

  /** Handlers start in order, so all that preceded the request at that position has been handled. */
  onReply(name: string, position: number): void {
    const backlog = this.#backlogs.get(name)
    if (backlog !== undefined) backlog.unmatched = Math.min(backlog.unmatched, backlog.written - position - 1)
  }

  /** A cancellation or a hold is on the stream too. It must not count as a one-way message, or each timeout would let a request wait. */
  onNotice(name: string): void {
    const backlog = this.#backlogs.get(name)
    if (backlog !== undefined) backlog.written++
  }

  onLeave(name: string): void {
    this.#backlogs.delete(name)
  }
}

function isOverloaded({ lateness, open, written }: Backlog, now: Instant): boolean {
  if (lateness === undefined || now >= lateness.until || open <= MANY_OPEN) return false
  return written - lateness.reached > GROWTH * lateness.queued
}
