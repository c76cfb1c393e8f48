import { Queue } from '../../../protocol/tools/queue.ts'
import type { Surroundings, Timer } from '../../../runtime/surroundings.ts'

/** How long message handlers may run before the event loop gets to read the socket again. */
export const SLICE_MS = 20

/** A backlog gets as long as the service's other work has just taken, up to this, so a busy loop cannot starve it. */
const LONGEST_SLICE_MS = 150

/** The turn of all deliveries that no stream brings. No member has this name, so no stream is paused for them. */
export const SHARED_TURN = ''

/** A queue of deliveries that is kept elsewhere. */
export interface Feed {
  /** Whether the next delivery can begin now. */
  hasNext(): boolean
  /** Must not throw. */
  next(): void
}

/** For the streams: the service is behind with that peer's messages, or has caught up. */
export interface InboxCommand {
  readonly type: 'pause' | 'resume'
  readonly name: string
}

interface InboxContext {
  readonly surroundings: Surroundings
  readonly unref: boolean
  readonly post: (command: InboxCommand) => void
}

/**
 * Starts the service's handlers for messages, in time slices.
 *
 * One datagram can hold hundreds of messages, so credit alone does not keep slow handlers from delaying probes. What
 * does not fit into a slice waits here, peers take turns, and a peer with a backlog gets no credit.
 *
 * Async handlers and readers of `events()` work in microtasks, after the delivery has returned. Each delivery is
 * charged an estimate for that, which is corrected once they have run.
 */
export class Inbox {
  readonly #context: InboxContext
  /** Key: name, in the order of their turns. Bound: what each peer had in flight when it was paused. */
  readonly #backlogs = new Map<string, Queue<() => void>>()
  #leftMs = SLICE_MS
  /** The time that all deliveries have taken. */
  #spentMs = 0
  /** The deliveries whose microtasks have yet to run, and the estimate for each. */
  #unsettled = 0
  #microtaskMs = 0
  #lastWorkAt = 0
  #nextSlice: Timer | undefined
  #hasEnded = false

  constructor(context: InboxContext) {
    this.#context = context
  }

  /** Whether a delivery would begin at once. */
  get hasTime(): boolean {
    return this.#backlogs.size === 0 && this.#leftMs > 0
  }

  /** Calls `deliver`, which must not throw, now or in a later slice. One peer's deliveries keep their order. */
  push(name: string, deliver: () => void): void {
    if (this.hasTime) return this.#run(deliver)
    const known = this.#backlogs.get(name)
    const backlog = known ?? new Queue()
    backlog.push(deliver)
    if (known !== undefined) return
    this.#backlogs.set(name, backlog)
    this.#context.post({ type: 'pause', name })
  }

  /** Gives the feed one delivery in each turn of that name. Call the result whenever the feed may have a next one. */
  feed(name: string, feed: Feed): () => void {
    let isQueued = false
    let isPushing = false
    const turn = (): void => {
      isQueued = false
      if (feed.hasNext()) feed.next()
      push()
    }
    // A loop, since a turn that begins at once would otherwise nest the next.
    const push = (): void => {
      if (isPushing) return
      isPushing = true
      while (!isQueued && !this.#hasEnded && feed.hasNext()) {
        isQueued = true
        this.push(name, turn)
      }
      isPushing = false
    }
    return push
  }

  /** For a handler that has settled. Handlers that await only promises follow each other before any estimate is corrected. */
  chargeMicrotasks(): void {
    const { surroundings } = this.#context
    if (this.#unsettled === 0 || surroundings.afterMicrotasks === undefined) return
    const now = surroundings.now()
    this.#charge(now - this.#lastWorkAt)
    this.#lastWorkAt = now
  }

  /** Makes what is pushed from now on wait for the next slice. */
  endSlice(): void {
    this.#leftMs = Math.min(0, this.#leftMs)
    this.#charge(0)
  }

  /** Whether deliveries from that peer are waiting. */
  hasBacklog(name: string): boolean {
    return this.#backlogs.has(name)
  }

  /** Reports, after that peer's earlier deliveries, the handlers' time since the current slice began. Other work does not count. */
  measure(name: string, report: (spentMs: number) => void): void {
    const before = this.#spentMs - Math.max(0, SLICE_MS - this.#leftMs)
    this.push(name, () => report(Math.max(0, this.#spentMs - before)))
  }

  end(): void {
    this.#hasEnded = true
    this.#nextSlice?.cancel()
    this.#backlogs.clear()
  }

  #run(deliver: () => void): void {
    const { surroundings } = this.#context
    const startedAt = surroundings.now()
    if (this.#unsettled++ === 0) surroundings.afterMicrotasks?.(this.#settle)
    deliver()
    this.#lastWorkAt = surroundings.now()
    this.#charge(this.#lastWorkAt - startedAt + this.#microtaskMs)
  }

  readonly #settle = (): void => {
    const tookMs = this.#context.surroundings.now() - this.#lastWorkAt
    this.#lastWorkAt += tookMs
    this.#charge(tookMs - this.#unsettled * this.#microtaskMs)
    // It falls gradually, or one cheap message would release a whole backlog of expensive ones.
    this.#microtaskMs = Math.min(SLICE_MS, Math.max(tookMs / this.#unsettled, this.#microtaskMs / 2))
    this.#unsettled = 0
  }

  #charge(ms: number): void {
    const { surroundings, unref } = this.#context
    this.#leftMs -= ms
    this.#spentMs += ms
    // Armed at half time: under a light load it fires before anything has to wait, and most messages need no timer.
    if (this.#leftMs > SLICE_MS / 2 || this.#hasEnded) return
    this.#nextSlice ??= surroundings.timer(0, () => this.#runSlice(), { unref })
  }

  #runSlice(): void {
    this.#nextSlice = undefined
    const otherWorkMs = this.#context.surroundings.now() - this.#lastWorkAt
    this.#leftMs = Math.min(LONGEST_SLICE_MS, Math.max(SLICE_MS, otherWorkMs))
    // Iteration also visits the entries that are moved to the end.
    for (const [name, backlog] of this.#backlogs) {
      if (this.#leftMs <= 0) return
      this.#run(backlog.shift() as () => void)
      if (!this.#backlogs.delete(name)) return
      if (backlog.size > 0) this.#backlogs.set(name, backlog)
      else this.#context.post({ type: 'resume', name })
    }
  }
}
