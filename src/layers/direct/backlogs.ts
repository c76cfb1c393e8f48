/**
 * Tells whether a request follows mostly one-way messages, whose handlers it may wait for beyond its default timeout.
 *
 * It must not wait like that for other requests. Their timeouts are what sheds load when a peer cannot keep up.
 *
 * The caller cannot see which handlers take the time. But behind one burst, all requests wait and are then answered together.
 * If one ends late while others remain, the queue is a standing one, and new requests do not wait until it is gone.
 */

/** The default timeout of a request. */
const LATE_MS = 1000

/** How a request with the default timeout has ended. */
interface Ending {
  readonly tookMs: number
  readonly isAnswered: boolean
  /** Its timeout was extended. */
  readonly hasWaited: boolean
}

interface Backlog {
  /** The messages on the stream, up to and including the latest request. */
  written: number
  /** One-way messages that may be unhandled. Each covers one later request. */
  unmatched: number
  holdsRequests: boolean
  /** The open requests with the default timeout. */
  open: number
  isOverloaded: boolean
}

export class Backlogs {
  /** Key: name. Bound: the members. */
  readonly #backlogs = new Map<string, Backlog>()

  /** Returns whether it may wait. `position` is the number of messages on all channels that precede the request. */
  onRequest(name: string, position: number, hasDefaultTimeout: boolean): boolean {
    const backlog = this.#backlogs.get(name) ?? {
      written: 0,
      unmatched: 0,
      holdsRequests: false,
      open: 0,
      isOverloaded: false,
    }
    const ahead = backlog.unmatched + Math.max(0, position - backlog.written)
    backlog.written = position + 1
    backlog.unmatched = Math.max(0, ahead - 1)
    this.#backlogs.set(name, backlog)
    if (hasDefaultTimeout) backlog.open++
    return hasDefaultTimeout && ahead > 0 && !backlog.isOverloaded
  }

  onSettled(name: string, { tookMs, isAnswered, hasWaited }: Ending): void {
    const backlog = this.#backlogs.get(name)
    if (backlog === undefined || backlog.open === 0) return
    if (--backlog.open === 0 || (isAnswered && tookMs <= LATE_MS)) backlog.isOverloaded = false
    else if (hasWaited && tookMs > LATE_MS) backlog.isOverloaded = true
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

  onLeave(name: string): void {
    this.#backlogs.delete(name)
  }
}
