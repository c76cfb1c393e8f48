/** The iterators of `events()`. The intake adds the messages. */
import type { Surroundings } from '../../runtime/surroundings.ts'
import type { Drain } from '../drain/drain.ts'
import { Reader } from '../drain/reader.ts'
import type { Memory } from './memory.ts'
import type { ClusterEvent } from './message.ts'
import { onAbort } from './signals.ts'
import type { ItemStream } from './stream.ts'
import type { View } from '../view/view.ts'

/**
 * How many unread membership events a reader may leave behind, in addition to those with which it begins. Beyond that its stream ends
 * with an error, as it would no longer know who is a member. Messages are bounded by their size instead.
 */
export const UNREAD_LIMIT = 16_384

export type EventReader<M> = Reader<ClusterEvent<M>>

/** For whoever adds messages to the readers. */
export interface ReaderHooks<M> {
  readsMessages(reader: EventReader<M>): boolean
  isStopping(reader: EventReader<M>): boolean
  onDrop(count: number): void
  onAbandon(reader: EventReader<M>): void
  onNext(reader: EventReader<M>): void
  onShrunk(reader: EventReader<M>): void
  onEnd(reader: EventReader<M>): void
}

interface ReadersContext<M> {
  readonly view: View<M>
  readonly surroundings: Pick<Surroundings, 'handedOver'>
  readonly drain: Drain
  readonly memory: Memory
}

export class Readers<M> {
  /** Whether the cluster's end has ended an iteration. */
  hadReaderAtEnd: boolean = false
  hooks: ReaderHooks<M> | undefined
  readonly #context: ReadersContext<M>
  /** Bound: the user's own calls of `events()`. */
  readonly #readers = new Set<EventReader<M>>()

  constructor(context: ReadersContext<M>) {
    this.#context = context
  }

  get all(): ReadonlySet<EventReader<M>> {
    return this.#readers
  }

  /** The events from now on, beginning with a join for each peer already there. They end when `signal` is aborted. */
  open(signal: AbortSignal | undefined): ItemStream<ClusterEvent<M>> {
    const { view, surroundings, drain, memory } = this.#context
    const { hooks } = this
    const offAbort = onAbort(signal, () => reader.end(signal?.reason))
    const reader: EventReader<M> = new Reader<ClusterEvent<M>>({
      work: drain.work,
      consumer: 'a loop over events()',
      ticketOfBeginning: drain.ticket('event'),
      beginning: view.peers().map((member) => ({ type: 'join', member })),
      readsMessages: () => hooks?.readsMessages(reader) === true,
      mostUnread: UNREAD_LIMIT,
      account: memory.received,
      onDrop: (count) => hooks?.onDrop(count),
      onAbandon: () => hooks?.onAbandon(reader),
      onNext: () => hooks?.onNext(reader),
      onShrunk: () => hooks?.onShrunk(reader),
      isStopping: () => hooks?.isStopping(reader) === true,
      settled: () => surroundings.handedOver(),
      onEnd: () => {
        this.#readers.delete(reader)
        offAbort?.()
        hooks?.onEnd(reader)
      },
    })
    this.#readers.add(reader)
    if (signal?.aborted) reader.end(signal.reason)
    return reader
  }

  push(event: ClusterEvent<M>): void {
    for (const reader of this.#readers) reader.add(event, this.#context.drain.ticket('event'))
  }

  onLeaveCalled(): void {
    for (const reader of this.#readers) reader.onLeaveCalled()
  }

  end(): void {
    this.hadReaderAtEnd = this.#readers.size > 0
    for (const reader of [...this.#readers]) reader.end()
  }
}
