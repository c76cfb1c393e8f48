/** The iterators of `events()`. To a leave, the body of a `for await` loop is a handler, and what it has not read is open work. */
import { unreadWarning, type Warnings } from '../../runtime/warnings.ts'
import type { Surroundings } from '../../surroundings.ts'
import type { Memory } from '../memory.ts'
import type { ClusterEvent } from '../message.ts'
import { onAbort } from '../signals.ts'
import { ItemStream, type Packing, type StreamOptions } from '../stream.ts'
import type { View } from '../view.ts'
import type { Losses } from './losses.ts'
import type { Entry, Stage, Work } from './work.ts'

/**
 * How many unread membership events a reader may leave behind, in addition to those with which it begins. Beyond that its stream ends
 * with an error, as it would no longer know who is a member. Messages are bounded by their size instead.
 */
export const UNREAD_LIMIT = 16_384

interface ReadersContext<M> {
  readonly view: View<M>
  readonly surroundings: Pick<Surroundings, 'handedOver'>
  readonly warnings: Pick<Warnings, 'warn'>
  readonly losses: Pick<Losses, 'onUnread'>
  readonly work: Work
  readonly memory: Memory
}

export class Readers<M, D = unknown> {
  /** Whether the cluster's end has ended an iteration. */
  hadReaderAtEnd: boolean = false
  /** Whether a reader has ever got a message. One that has not may be meant for membership alone. */
  hasHadMessage: boolean = false
  readonly #context: ReadersContext<M>
  /** Bound: the user's own calls of `events()`. */
  readonly #readers = new Set<Reader<ClusterEvent<M, D>>>()

  constructor(context: ReadersContext<M>) {
    this.#context = context
  }

  get size(): number {
    return this.#readers.size
  }

  /** The events from now on, beginning with a join for each peer already there. They end when `signal` is aborted. */
  open(signal: AbortSignal | undefined): ItemStream<ClusterEvent<M, D>> {
    const { view, surroundings, warnings, losses, work, memory } = this.#context
    const offAbort = onAbort(signal, () => reader.end(signal?.reason))
    const reader: Reader<ClusterEvent<M, D>> = new Reader<ClusterEvent<M, D>>(work, {
      beginning: view.peers().map((member) => ({ type: 'join', member })),
      mostUnread: UNREAD_LIMIT,
      account: memory.received,
      onDrop: (count) => {
        losses.onUnread(count)
        warnings.warn({ kind: 'unread' }, () => unreadWarning(memory.budget))
      },
      settled: () => surroundings.handedOver(),
      onEnd: () => {
        this.#readers.delete(reader)
        offAbort?.()
      },
    })
    this.#readers.add(reader)
    if (signal?.aborted) reader.end(signal.reason)
    return reader
  }

  push(event: ClusterEvent<M, D>): void {
    for (const reader of this.#readers) reader.push(event)
  }

  /** `bytes` is the memory that it holds. */
  pushMessage(event: ClusterEvent<M, D>, stage: Stage, bytes: number, packing?: Packing<ClusterEvent<M, D>>): void {
    this.hasHadMessage = true
    for (const reader of this.#readers) {
      reader.onMessage(stage)
      reader.push(event, bytes, packing)
    }
  }

  onLeaveCalled(): void {
    for (const reader of this.#readers) reader.onLeaveCalled()
  }

  end(): void {
    this.hadReaderAtEnd = this.#readers.size > 0
    for (const reader of [...this.#readers]) reader.end()
  }
}

class Reader<Item> extends ItemStream<Item> {
  readonly #work: Work
  /** Its stage is the earliest of the messages since the reader last waited for an event. */
  readonly #entry: Entry & { stage: Stage | undefined } = { stage: undefined, consumer: 'a loop over events()' }
  /** Only a loop is sure to ask for the next event, or to end its stream. */
  #isLoop = false
  /** How many bodies of the loop are about to begin, or are in their synchronous part. */
  #beginning = 0

  constructor(work: Work, options: StreamOptions<Item>) {
    super(options)
    this.#work = work
  }

  override [Symbol.asyncIterator](): this {
    this.#isLoop = true
    this.#setStage(this.#entry.stage)
    return this
  }

  override next(): Promise<IteratorResult<Item, undefined>> {
    const result = super.next()
    if (this.isAwaited || this.ended) this.#setStage(undefined)
    if (this.#isLoop) void result.then(this.#onBodyBegins, () => {})
    return result
  }

  override return(): Promise<IteratorResult<Item, undefined>> {
    this.#setStage(undefined)
    return super.return()
  }

  onMessage(stage: Stage): void {
    if (stage < (this.#entry.stage ?? Infinity)) this.#setStage(stage)
  }

  /** A body that calls leave() before its first `await` may await the leave, which must not wait for it. */
  onLeaveCalled(): void {
    if (this.#beginning === 0) return
    this.#isLoop = false
    this.#setStage(undefined)
  }

  /** This reaction precedes that of the loop, and the next microtask follows it. */
  readonly #onBodyBegins = (): void => {
    this.#beginning++
    void Promise.resolve().then(() => this.#beginning--)
  }

  #setStage(stage: Stage | undefined): void {
    this.#entry.stage = stage
    if (stage === undefined || !this.#isLoop) this.#work.delete(this.#entry)
    else this.#work.add(this.#entry)
  }
}
