/** One handler of the `message` event, and the messages that wait for it. */
import type { Ticket } from '../../../cluster/drain/tickets.ts'
import type { Isolated } from '../../../cluster/client/isolate.ts'
import type { Arrival } from './arrival.ts'
import { MESSAGE_BYTES } from './footprint.ts'
import { type DropCause, HandlerQueue, type QueueContext } from './handler-queue.ts'
import type { SenderHolds } from './sender-holds.ts'

/** For the caller of `ask()`. */
const REFUSALS: Readonly<Record<DropCause, string>> = {
  overflow: 'too many messages wait for its "message" handler; try again later',
  late: 'it is leaving; ask another member',
  removed: 'its "message" handler was removed',
  closed: 'it has closed; ask another member',
}

export class MessageHandler<M> extends HandlerQueue<M, Arrival<M>> {
  readonly #call: Isolated<unknown[]>

  constructor(call: Isolated<unknown[]>, context: QueueContext<M>, holds: SenderHolds) {
    super(context, { name: 'a "message" handler', concurrency: Infinity, overheadBytes: MESSAGE_BYTES, holds })
    this.#call = call
  }

  protected begin(arrival: Arrival<M>, ticket: Ticket): void {
    const message = arrival.open()
    if (message !== undefined) this.run(arrival, ticket, message.data, () => this.#call(message))
  }

  protected drop(arrival: Arrival<M>, cause: DropCause): void {
    arrival.onLost(cause)
    arrival.recipients?.onDropped(REFUSALS[cause])
  }

  protected isRequest({ how }: Arrival<M>): boolean {
    return how === 'ask'
  }

  protected isCancelled({ recipients }: Arrival<M>): boolean {
    return recipients?.request.isSkipped === true
  }

  protected canHold({ how }: Arrival<M>): boolean {
    return how === 'send'
  }
}
