/** A stream whose `for await` loop is a handler: its body, and the items that it has yet to read, are work for a leave. */
import { ItemStream, type Packed, type Packing, type StreamOptions } from '../client/stream.ts'
import { STAGE, type Stage } from './stages.ts'
import type { Ticket } from './tickets.ts'
import type { Entry, Work } from './work.ts'

export interface ReaderOptions<Item> extends StreamOptions<Item> {
  readonly work: Work
  /** What a warning calls the loop. */
  readonly consumer: string
  readonly ticketOfBeginning: Ticket
  /** Whether it has looked at a message. One that has not may follow only the members. */
  readonly readsMessages?: () => boolean
  /** It asks for its next item. */
  readonly onNext?: () => void
}

export class Reader<Item> extends ItemStream<Item> {
  readonly #work: Work
  readonly #entry: Entry
  readonly #readsMessages: () => boolean
  readonly #onNext: (() => void) | undefined
  /** The number of the latest item, counted from 1. */
  #added: number
  /** The same for the latest item of each stage. */
  readonly #latest = [-1, -1, -1, -1]
  /** The same for the latest one-way message that is not late. */
  #latestMessage = 0
  #isLoop = false
  /** How many bodies of the loop are about to begin, or are in their synchronous part. */
  #beginning = 0

  constructor(options: ReaderOptions<Item>) {
    super(options)
    const { work, consumer, beginning, ticketOfBeginning, readsMessages = () => false } = options
    const stage = (): Stage | undefined => this.#stage
    const hasMessage = (): boolean => this.#latestMessage > this.#position && readsMessages()
    this.#work = work
    this.#readsMessages = readsMessages
    this.#onNext = options.onNext
    this.#added = beginning.length
    if (beginning.length > 0) this.#latest[ticketOfBeginning] = beginning.length
    this.#entry = {
      consumer: { name: consumer },
      get ticket(): Ticket | undefined {
        return stage()
      },
      get hasMessage(): boolean {
        return hasMessage()
      },
    }
  }

  /** Only a loop is sure to ask for the next item, or to end its stream. */
  get isLoop(): boolean {
    return this.#isLoop
  }

  override [Symbol.asyncIterator](): this {
    this.#isLoop = true
    return this
  }

  override next(): Promise<IteratorResult<Item, undefined>> {
    this.#onNext?.()
    // Messages that it ignores must not keep a leave going.
    if (this.#isLoop && (this.#latestMessage < this.#position || this.#readsMessages()))
      this.#work.finished(this.#entry)
    const result = super.next()
    if (!this.#isLoop) return result
    // This reaction precedes that of the loop.
    void result.then(this.#onResult, this.#onDone)
    this.#work.add(this.#entry)
    return result
  }

  override return(): Promise<IteratorResult<Item, undefined>> {
    this.#onDone()
    return super.return()
  }

  add(item: Item, ticket: Ticket, bytes?: number, packing?: Packing<Item>): void {
    this.#latest[ticket] = ++this.#added
    this.push(item, bytes, packing)
    this.#work.changed()
  }

  /** For a message that is no request. A leave fails if it stays unread. */
  addOneWay(item: Item, ticket: Ticket, bytes: number, packing: Packing<Item>): void {
    this.#latestMessage = this.#added + 1
    this.add(item, ticket, bytes, packing)
  }

  /** `open` is called when the item's turn comes, and skips it after the cutoff. */
  addLate(open: Packed<Item>, bytes: number): void {
    const begin: Packed<Item> = () => {
      const item = open()
      if (item !== undefined) this.#latest[STAGE.begun] = Math.max(this.#latest[STAGE.begun] as number, this.#position)
      return item
    }
    this.#latest[STAGE.late] = ++this.#added
    this.pushPacked(begin, bytes)
    this.#work.changed()
  }

  /** A body that calls leave() before its first `await` may await the leave, which must not wait for it. The loop is work again if it goes on. */
  onLeaveCalled(): void {
    if (this.#beginning > 0) this.#onDone()
  }

  /** The number of the item that was read last. */
  get #position(): number {
    return this.#added - this.unread
  }

  /** The earliest among that item and the unread ones. */
  get #stage(): Stage | undefined {
    const stage = this.isAwaited ? -1 : this.#latest.findIndex((number) => number >= this.#position)
    return stage < 0 ? undefined : (stage as Stage)
  }

  readonly #onResult = ({ done }: IteratorResult<Item, undefined>): void => {
    if (done === true) return this.#onDone()
    this.#beginning++
    void Promise.resolve().then(() => this.#beginning--)
  }

  readonly #onDone = (): void => this.#work.delete(this.#entry)
}
