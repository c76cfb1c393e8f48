/**
 * Keeps a leaving member while a peer works through its requests, which are acknowledged long before they are handled.
 *
 * Handlers start in order, so only the latest request to each peer is awaited. Without a sign of progress it is not
 * awaited at all, because a handler need never reply. A request with a long timeout may be a long poll, about which
 * a quick reply to another says nothing. The patience for it follows the peer's pace.
 */
import type { Task } from '../../protocol/schedule.ts'
import { type Instant, later } from '../../protocol/types.ts'

/** The longest pause between two signs of progress: the default timeout of a request. */
const MOST_PATIENCE_MS = 1000

/** What may be a long poll is awaited for so many times the latency of a reply, and at least for a busy loop iteration. */
const LATENCIES = 4
const LEAST_PATIENCE_MS = 25

export class AwaitedReplies implements Task {
  /** The latest request before the leave, while it is open. Key: name. Bound: the requests, as below. */
  readonly #latest = new Map<string, { readonly id: number; readonly mayBePoll: boolean }>()
  readonly #deadlines = new Map<string, Instant>()
  #isLeaving = false

  get isPending(): boolean {
    return this.#isLeaving && this.#deadlines.size > 0
  }

  add(name: string, id: number, timeoutMs: number = MOST_PATIENCE_MS): void {
    if (!this.#isLeaving) this.#latest.set(name, { id, mayBePoll: timeoutMs > MOST_PATIENCE_MS })
  }

  /** That request was answered or given up. */
  settle(name: string, id: number): void {
    if (this.#latest.get(name)?.id !== id) return
    this.#latest.delete(name)
    this.#deadlines.delete(name)
  }

  /** The peer's handlers are behind, and have reached that request or hold it in their queue. */
  onBacklog(name: string, id: number, now: Instant): void {
    this.#wait(name, id, later(now, MOST_PATIENCE_MS))
  }

  onReply(name: string, id: number, latencyMs: number, now: Instant): void {
    const paceMs = this.#latest.get(name)?.mayBePoll ? Math.max(LEAST_PATIENCE_MS, LATENCIES * latencyMs) : Infinity
    this.#wait(name, id, later(now, Math.min(MOST_PATIENCE_MS, paceMs)))
  }

  /** Replies lie unread while this member stalls, as it may over the earlier ones. */
  onWakeUp(lateMs: number): void {
    for (const [name, deadline] of this.#deadlines) this.#deadlines.set(name, later(deadline, lateMs))
  }

  onLeave(now: Instant): void {
    this.#isLeaving = true
    this.duties(now)
  }

  earliest(): Instant | undefined {
    return this.isPending ? (Math.min(...this.#deadlines.values()) as Instant) : undefined
  }

  duties(now: Instant): void {
    if (!this.isPending) return
    for (const [name, deadline] of this.#deadlines) if (now >= deadline) this.#deadlines.delete(name)
  }

  #wait(name: string, id: number, until: Instant): void {
    const isAwaited = id <= (this.#latest.get(name)?.id ?? -1)
    if (isAwaited && until > (this.#deadlines.get(name) ?? -Infinity)) this.#deadlines.set(name, until)
  }
}
