/** The messages of one stream of which nothing has been sent. They leave in their order, apart from the lanes below. */
import { Queue } from '../../../protocol/tools/queue.ts'

/**
 * - `urgent` overtakes all others.
 * - `stoppable` waits while the peer has stopped the stream, and the others overtake it.
 * - `barrier` must not overtake a stoppable message, and so becomes one if any is queued.
 */
export type Lane = 'urgent' | 'stoppable' | 'barrier'

export interface Queued {
  readonly data: Uint8Array
  lane?: Lane | undefined
}

export class MessageQueue<Message extends Queued> {
  isStopped: boolean = false
  readonly #overheadBytes: number
  /** Bound: the limits of the channels, as for the two below. */
  readonly #main = new Queue<Message>()
  readonly #urgent = new Queue<Message>()
  /** Stopped messages that others have passed. Each moves here at most once, so stopping and resuming cost nothing. */
  readonly #overtaken = new Queue<Message>()
  #bytes = 0
  #stoppableBytes = 0

  /** `overheadBytes` is what each message counts beyond its data. It must be positive. */
  constructor(overheadBytes: number) {
    this.#overheadBytes = overheadBytes
  }

  /** Of the messages that may leave. */
  get readyBytes(): number {
    return this.isStopped ? this.#bytes - this.#stoppableBytes : this.#bytes
  }

  /** The next to leave. Some must be ready, as for {@link shift}. */
  get first(): Message {
    return this.#source().first as Message
  }

  push(message: Message): void {
    if (message.lane === 'barrier' && this.#stoppableBytes > 0) message.lane = 'stoppable'
    if (message.lane === 'urgent') this.#urgent.push(message)
    else this.#main.push(message)
    this.#count(message, 1)
  }

  shift(): void {
    this.#count(this.#source().shift() as Message, -1)
  }

  toArray(): Message[] {
    return [this.#urgent, this.#overtaken, this.#main].flatMap((queue) => queue.toArray())
  }

  /** Removes and returns the matching messages. */
  discard(matches: (message: Message) => boolean): Message[] {
    const discarded: Message[] = []
    for (const queue of [this.#urgent, this.#overtaken, this.#main]) {
      for (const message of queue.drain()) {
        if (matches(message)) discarded.push(message)
        else queue.push(message)
      }
    }
    for (const message of discarded) this.#count(message, -1)
    return discarded
  }

  #source(): Queue<Message> {
    if (this.#urgent.size > 0) return this.#urgent
    if (!this.isStopped) return this.#overtaken.size > 0 ? this.#overtaken : this.#main
    while (this.#main.first?.lane === 'stoppable') this.#overtaken.push(this.#main.shift() as Message)
    return this.#main
  }

  #count({ data, lane }: Message, sign: 1 | -1): void {
    const bytes = sign * (this.#overheadBytes + data.length)
    this.#bytes += bytes
    if (lane === 'stoppable') this.#stoppableBytes += bytes
  }
}
