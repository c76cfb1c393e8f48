/**
 * Keeps a leaving member while a peer works through its requests, which are acknowledged long before they are handled.
 *
 * Handlers start in order, so only the latest request to each peer is awaited. Without a sign of progress it is not
 * awaited at all, because a handler need never reply. A request with a long timeout may be a long poll, about which
 * a quick reply to another says nothing. It is awaited at the peer's pace, and the requests before it in their own right.
 */
import type { Task } from '../../../protocol/schedule.ts'
import { type Instant, later } from '../../../protocol/types.ts'
import { POLL_TIMEOUT_MS } from '../../shared/call-timeouts.ts'

/** The longest pause between two signs of progress: the default timeout of a request. */
const MOST_PATIENCE_MS = 1000

/** What may be a long poll is awaited for so many times the latency of a reply, and at least for a busy loop iteration. */
const LATENCIES = 4
const LEAST_PATIENCE_MS = 25

/** An open request before the leave: one of the last two, or the last with a short timeout. */
interface Latest {
  readonly id: number
  readonly timeoutMs: number
  /** Undefined without a sign of progress. */
  deadline: Instant | undefined
}

export class AwaitedReplies implements Task {
  /** At most three for each peer, in their order. Key: name. Bound: the requests. */
  readonly #latest = new Map<string, readonly Latest[]>()
  /** Defined once this member leaves. Nothing is awaited beyond it. */
  #until: Instant | undefined

  get isPending(): boolean {
    return this.earliest() !== undefined
  }

  add(name: string, id: number, timeoutMs: number = MOST_PATIENCE_MS): void {
    if (this.#until !== undefined) return
    const before = this.#latest.get(name) ?? []
    // The progress so far counts for this one too.
    const latest = { id, timeoutMs, deadline: before.at(-1)?.deadline }
    const kept = isLong(latest) ? before.filter((each) => !isLong(each) || each === before.at(-1)) : []
    this.#latest.set(name, [...kept, latest])
  }

  /** That request was answered or given up. */
  settle(name: string, id: number): void {
    const before = this.#latest.get(name) ?? []
    if (before.at(-1)?.id === id) this.#latest.delete(name)
    else if (before.length > 1)
      this.#latest.set(
        name,
        before.filter((each) => each.id !== id),
      )
  }

  /** The peer's handlers are behind, and have reached that request or hold it in their queue. */
  onBacklog(name: string, id: number, now: Instant): void {
    for (const latest of this.#latest.get(name) ?? []) extend(latest, id, later(now, MOST_PATIENCE_MS))
  }

  onReply(name: string, id: number, timeoutMs: number | undefined, latencyMs: number, now: Instant): void {
    const open = this.#latest.get(name) ?? []
    for (const latest of open) {
      // Several with the timeout of the answered one are more likely work of the same kind.
      const mayBePoll = isLong(latest) && (latest === open.at(-1) || latest.timeoutMs > (timeoutMs ?? 0))
      const paceMs = mayBePoll ? Math.max(LEAST_PATIENCE_MS, LATENCIES * latencyMs) : Infinity
      extend(latest, id, later(now, Math.min(MOST_PATIENCE_MS, paceMs)))
    }
  }

  /** Replies lie unread while this member stalls, as it may over the earlier ones. */
  onWakeUp(lateMs: number): void {
    if (this.#latest.size === 0) return
    for (const latest of this.#awaited()) latest.deadline = later(latest.deadline as Instant, lateMs)
  }

  onLeave(now: Instant, until: Instant): void {
    this.#until = until
    this.duties(now)
  }

  earliest(): Instant | undefined {
    if (this.#until === undefined) return undefined
    const deadlines = Array.from(this.#awaited(), ({ deadline }) => deadline as Instant)
    return deadlines.length === 0 ? undefined : (Math.min(this.#until, ...deadlines) as Instant)
  }

  duties(now: Instant): void {
    if (this.#until === undefined) return
    for (const latest of this.#awaited())
      if (now >= Math.min(this.#until, latest.deadline as Instant)) latest.deadline = undefined
  }

  *#awaited(): Generator<Latest> {
    for (const ofPeer of this.#latest.values())
      for (const latest of ofPeer) if (latest.deadline !== undefined) yield latest
  }
}

function isLong({ timeoutMs }: Latest): boolean {
  return timeoutMs >= POLL_TIMEOUT_MS
}

/** Progress counts only for the requests from that one on. */
function extend(latest: Latest, id: number, until: Instant): void {
  if (id <= latest.id && until > (latest.deadline ?? -Infinity)) latest.deadline = until
}
