/**
 * Keeps a leaving member while a peer works through its requests, which are acknowledged long before they are handled.
 *
 * Handlers start in order, so only the latest request to each peer is awaited. Without a sign of progress it is not
 * awaited at all, because a handler need never reply.
 */
import type { Task } from '../../protocol/schedule.ts'
import { type Instant, later } from '../../protocol/types.ts'

/** The longest pause between two signs of progress: the default timeout of a request. */
const PATIENCE_MS = 1000

export class AwaitedReplies implements Task {
  /** The id of the latest request before the leave, while it is open. Key: name. Bound: the requests, as below. */
  readonly #latest = new Map<string, number>()
  readonly #deadlines = new Map<string, Instant>()
  #isLeaving = false

  get isPending(): boolean {
    return this.#isLeaving && this.#deadlines.size > 0
  }

  add(name: string, id: number): void {
    if (!this.#isLeaving) this.#latest.set(name, id)
  }

  /** That request was answered or given up. */
  settle(name: string, id: number): void {
    if (this.#latest.get(name) !== id) return
    this.#latest.delete(name)
    this.#deadlines.delete(name)
  }

  /** The peer has answered that request, or has queued it for its handlers. */
  onProgress(name: string, id: number, now: Instant): void {
    if (id <= (this.#latest.get(name) ?? -1)) this.#deadlines.set(name, later(now, PATIENCE_MS))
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
}
