/** Tells which of the messages that a reader of `events()` leaves unread reach nobody else. */
import { Queue } from '../../../protocol/tools/queue.ts'

/** Stands for one message, and is shared by its readers. Unlike the message, it holds no payload. */
export interface Receipt {
  /** Grows with each message. */
  readonly number: number
  /** A handler has got the message, a reader has read it, or its loss has been counted. */
  isTaken: boolean
}

interface Reader {
  /** Its unread messages, which are its latest ones. */
  readonly unreadSized: number
  readonly isLoop: boolean
}

export class Receipts {
  /** Oldest first. Bound: the reader's unread messages at its latest one. */
  readonly #queues = new WeakMap<Reader, Queue<Receipt>>()
  /** The readers that have looked at a message. Any other may follow only the members, so it takes and loses none. */
  readonly #takers = new WeakSet<Reader>()
  /** Abandoned, but a loop that has yet to look at a message may still take them. Bound: the unread messages of the loops. */
  readonly #undecided = new Set<Receipt>()
  /** Those of them that have turned out to be lost, and have yet to be reported. */
  #lost = 0
  #issued = 0

  /** For a message that arrives now. */
  issue(isTaken: boolean): Receipt {
    return { number: ++this.#issued, isTaken }
  }

  /** The reader has been given that message. */
  add(reader: Reader, receipt: Receipt): void {
    this.#queues.getOrInsertComputed(reader, newQueue).push(receipt)
    this.#unreadOf(reader)
  }

  onLookedAt(reader: Reader): void {
    this.#takers.add(reader)
  }

  /** The reader asks for its next item, so it is done with those that it has read. */
  onNext(reader: Reader): void {
    this.#unreadOf(reader, 0)
  }

  /** Returns how many messages are known to be lost with that reader. `open` are the readers that have not ended. */
  abandon(reader: Reader, open: Iterable<Reader>): number {
    const lost = new Set(this.#unreadOf(reader)?.drain())
    if (lost.size === 0 || !this.#takers.has(reader)) return 0
    const undecided = new Set<Receipt>()
    for (const other of open) {
      const isTaker = this.#takers.has(other)
      if (!isTaker && !other.isLoop) continue
      for (const receipt of this.#unreadOf(other)?.toArray() ?? []) {
        if (isTaker) lost.delete(receipt)
        else undecided.add(receipt)
      }
    }
    let count = 0
    for (const receipt of lost) {
      if (undecided.has(receipt) && !receipt.isTaken) this.#undecided.add(receipt)
      else count += countOnce(receipt)
    }
    return count
  }

  /** Once the open loops have passed all undecided messages, returns how many of those none has taken. Otherwise 0. */
  decide(open: Iterable<Reader>): number {
    if (this.#undecided.size === 0) return 0
    let oldestUnread = Infinity
    for (const reader of open)
      if (reader.isLoop) oldestUnread = Math.min(oldestUnread, this.#unreadOf(reader)?.first?.number ?? Infinity)
    for (const receipt of this.#undecided) {
      if (receipt.number >= oldestUnread) return 0
      this.#undecided.delete(receipt)
      this.#lost += countOnce(receipt)
    }
    const lost = this.#lost
    this.#lost = 0
    return lost
  }

  /** First settles the receipts of what has been read. A reader that is no taker may yet look at its latest message. */
  #unreadOf(reader: Reader, unsettled: number = Number(!this.#takers.has(reader))): Queue<Receipt> | undefined {
    const queue = this.#queues.get(reader)
    while (queue !== undefined && queue.size > reader.unreadSized + unsettled) {
      const receipt = queue.shift() as Receipt
      receipt.isTaken ||= this.#takers.has(reader)
    }
    return queue
  }
}

function countOnce(receipt: Receipt): number {
  const count = Number(!receipt.isTaken)
  receipt.isTaken = true
  return count
}

function newQueue(): Queue<Receipt> {
  return new Queue()
}
