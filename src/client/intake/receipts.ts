/** Tells which of the messages that a reader of `events()` leaves unread reach nobody else. */
import { Queue } from '../../protocol/tools/queue.ts'

/** Stands for one message, and is shared by its readers. Unlike the message, it holds no payload. */
export interface Receipt {
  /** A handler has got the message, a reader has read it, or its loss has been counted. */
  isTaken: boolean
}

interface Reader {
  /** Its unread messages, which are its latest ones. */
  readonly unreadSized: number
}

export class Receipts {
  /** Oldest first. Bound: the reader's unread messages at its latest one. */
  readonly #queues = new WeakMap<Reader, Queue<Receipt>>()
  /** The readers that have looked at a message. Any other may follow only the members, so it takes and loses none. */
  readonly #takers = new WeakSet<Reader>()

  /** The reader has been given that message. */
  add(reader: Reader, receipt: Receipt): void {
    this.#queues.getOrInsertComputed(reader, newQueue).push(receipt)
    this.#unreadOf(reader)
  }

  onLookedAt(reader: Reader): void {
    this.#takers.add(reader)
  }

  /** Returns how many messages are lost with that reader. `takers` are the open readers that have looked at one. */
  abandon(reader: Reader, takers: Iterable<Reader>): number {
    const lost = new Set(this.#unreadOf(reader)?.drain())
    if (lost.size === 0 || !this.#takers.has(reader)) return 0
    for (const taker of takers) for (const receipt of this.#unreadOf(taker)?.toArray() ?? []) lost.delete(receipt)
    return lost.values().reduce((count, { isTaken }) => count + Number(!isTaken), 0)
  }

  /** First settles the receipts of what has been read. */
  #unreadOf(reader: Reader): Queue<Receipt> | undefined {
    const queue = this.#queues.get(reader)
    const isTaker = this.#takers.has(reader)
    // Any other may yet look at the message that it has got last.
    while (queue !== undefined && queue.size > reader.unreadSized + Number(!isTaker)) {
      const receipt = queue.shift() as Receipt
      receipt.isTaken ||= isTaker
    }
    return queue
  }
}

function newQueue(): Queue<Receipt> {
  return new Queue()
}
