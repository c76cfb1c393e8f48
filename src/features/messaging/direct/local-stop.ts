/** A member's messages to itself have no stream that could stop them. So they wait here, in their order. */
import type { Ticket } from '../../../cluster/drain/tickets.ts'
import { ANY_HANDLER, type Entry, type Work } from '../../../cluster/drain/work.ts'
import { type Inbox, SHARED_TURN } from '../../shared/intake/inbox.ts'
import { Queue } from '../../../protocol/tools/queue.ts'

export interface Stopped {
  readonly ticket: Ticket
  readonly isSend: boolean
  /** Called in a turn of the inbox. */
  deliver(): void
  /** The cluster has closed. */
  drop(): void
}

interface Parts {
  readonly intake: { readonly inbox: Inbox }
  readonly drain: { readonly work: Work }
}

export class LocalStop implements Entry {
  readonly waitsFor: typeof ANY_HANDLER = ANY_HANDLER
  readonly #parts: Parts
  /** Bound: the limits of this member's sends and requests, which are charged until they are delivered. */
  readonly #waiting = new Queue<Stopped>()
  readonly #feed: () => void
  #isStopped = false

  constructor(parts: Parts) {
    this.#parts = parts
    const hasNext = (): boolean => !this.#isStopped && this.#waiting.size > 0
    this.#feed = parts.intake.inbox.feed(SHARED_TURN, { hasNext, next: () => this.#next() })
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** During a stop, a leave waits for the queue that has caused it. */
  get ticket(): Ticket | undefined {
    return this.#isStopped ? undefined : this.#waiting.first?.ticket
  }

  get hasMessage(): boolean {
    return this.#waiting.first?.isSend === true
  }

  /** As on a stream, an `ask()` waits only behind a `send()`. */
  keeps(how: 'send' | 'ask'): boolean {
    return this.#waiting.size > 0 || (this.#isStopped && how === 'send')
  }

  add(message: Stopped): void {
    this.#waiting.push(message)
    this.#parts.drain.work.add(this)
  }

  setStopped(isStopped: boolean): void {
    this.#isStopped = isStopped
    // The queue that ends the stop is in the middle of taking a message.
    if (!isStopped && this.#waiting.size > 0) this.#parts.intake.inbox.endSlice()
    this.#feed()
  }

  end(): void {
    for (const message of this.#waiting.drain()) message.drop()
  }

  #next(): void {
    this.#waiting.shift()?.deliver()
    if (this.#waiting.size === 0) this.#parts.drain.work.delete(this)
  }
}
