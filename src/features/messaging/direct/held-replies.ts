import type { Task } from '../../../protocol/schedule.ts'
import { Deadlines } from '../../../protocol/tools/deadlines.ts'
import { type Instant, later } from '../../../protocol/types.ts'
import { UNLISTED_MS } from '../../shared/streams/limits.ts'
import type { Outbound } from './commands.ts'

/** Replies to members that are not listed yet. A request can arrive before its sender's join. */
export class HeldReplies implements Task {
  readonly #onExpired: (reply: Outbound) => void
  /** Key: name. Bound: the client's byte accounting, as they are not released. */
  readonly #held = new Map<string, Outbound[]>()
  readonly #deadlines = new Deadlines<string>()

  constructor(onExpired: (reply: Outbound) => void) {
    this.#onExpired = onExpired
  }

  add(reply: Outbound, now: Instant): void {
    this.#held.getOrInsert(reply.name, []).push(reply)
    this.#deadlines.set(reply.name, later(now, UNLISTED_MS))
  }

  take(name: string): readonly Outbound[] {
    const held = this.#held.get(name) ?? []
    this.#held.delete(name)
    this.#deadlines.delete(name)
    return held
  }

  earliest(): Instant | undefined {
    return this.#deadlines.earliest()
  }

  duties(now: Instant): void {
    for (let name = this.#deadlines.takeDue(now); name !== undefined; name = this.#deadlines.takeDue(now)) {
      for (const reply of this.take(name)) this.#onExpired(reply)
    }
  }
}
