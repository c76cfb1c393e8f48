/** What `events()` and `askAll()` return: an async iterator, for users who would rather read than be called. */
import { RollcallError } from '../errors.ts'

type Result<Item> = IteratorResult<Item, undefined>

interface Reader<Item> {
  readonly resolve: (result: Result<Item>) => void
  readonly reject: (error: unknown) => void
}

interface StreamOptions<Item> {
  /** What is read first. */
  readonly beginning: readonly Item[]
  /** How many more may be left unread. Beyond that all are dropped that may be; if there are none, the stream ends with `ROLLCALL_OVERFLOW`. */
  readonly mostUnread: number
  /** Default: none may be. */
  readonly mayBeDropped?: (item: Item) => boolean
  readonly onDrop?: (count: number) => void
  /** Called before a promise that somebody waits for is settled. */
  readonly settled: () => void
  readonly onEnd: () => void
}

/** The encoded size of unread items at which those that may be dropped are. */
export const UNREAD_BYTES_LIMIT: number = 128 * 1024 * 1024

/** Stands for an error that is made only within the next call of `next`, so that its stack names the reader. */
const OVERFLOWED = Symbol()

export class ItemStream<Item> implements AsyncIterableIterator<Item> {
  /** Bound: the beginning, and `mostUnread`. */
  #unread: Item[]
  readonly #mostUnread: number
  /** Of the unread items that have a size. */
  readonly #sizes = new Map<Item, number>()
  #unreadBytes = 0
  /** Calls of `next` that wait. Bound: the user's own calls. */
  readonly #readers: Reader<Item>[] = []
  #ended = false
  #failure: unknown
  readonly #settled: () => void
  readonly #mayBeDropped: (item: Item) => boolean
  readonly #onDrop: (count: number) => void
  readonly #onEnd: () => void

  constructor({ beginning, mostUnread, mayBeDropped = () => false, onDrop = () => {}, settled, onEnd }: StreamOptions<Item>) {
    this.#unread = [...beginning]
    this.#mostUnread = beginning.length + mostUnread
    this.#mayBeDropped = mayBeDropped
    this.#onDrop = onDrop
    this.#settled = settled
    this.#onEnd = onEnd
  }

  get ended(): boolean {
    return this.#ended
  }

  /** Only an item that may be dropped has `bytes`. */
  push(item: Item, bytes = 0): void {
    if (this.#ended) return
    const reader = this.#readers.shift()
    if (reader !== undefined) {
      this.#settled()
      reader.resolve({ value: item, done: false })
    } else {
      if (bytes > 0) this.#sizes.set(item, bytes)
      this.#unreadBytes += bytes
      if (this.#unread.push(item) > this.#mostUnread || this.#unreadBytes > UNREAD_BYTES_LIMIT) this.#overflow()
    }
  }

  /** Returns how many items were discarded. */
  discardUnread(): number {
    return this.#unread.splice(0).length
  }

  /** No more will come. What is unread can still be read; after it `failure` is thrown once. */
  end(failure?: unknown): void {
    if (this.#ended) return
    this.#ended = true
    this.#failure = failure
    this.#onEnd()
    for (const reader of this.#readers.splice(0)) {
      this.#settled()
      this.#finish(reader)
    }
  }

  next(): Promise<Result<Item>> {
    return new Promise((resolve, reject) => {
      const item = this.#takeUnread()
      if (item !== undefined) resolve({ value: item, done: false })
      else if (this.#ended) this.#finish({ resolve, reject })
      else this.#readers.push({ resolve, reject })
    })
  }

  /** Called when a `for await` loop is left early. */
  return(): Promise<Result<Item>> {
    this.#unread = []
    this.#sizes.clear()
    this.#failure = undefined
    this.end()
    return Promise.resolve({ value: undefined, done: true })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  #takeUnread(): Item | undefined {
    const item = this.#unread.shift()
    if (item === undefined) return undefined
    this.#unreadBytes -= this.#sizes.get(item) ?? 0
    this.#sizes.delete(item)
    return item
  }

  #overflow(): void {
    this.#sizes.clear()
    this.#unreadBytes = 0
    const before = this.#unread.length
    // All at once: to look for the oldest one each time would cost more than the messages themselves.
    this.#unread = this.#unread.filter((item) => !this.#mayBeDropped(item))
    if (this.#unread.length <= this.#mostUnread) return this.#onDrop(before - this.#unread.length)
    this.#unread = []
    this.end(OVERFLOWED)
  }

  #finish(reader: Reader<Item>): void {
    const failure = this.#failure
    this.#failure = undefined
    if (failure === undefined) reader.resolve({ value: undefined, done: true })
    else if (failure !== OVERFLOWED) reader.reject(failure)
    else reader.reject(new RollcallError('ROLLCALL_OVERFLOW', `a reader of events() left more than ${this.#mostUnread} events unread, so its stream has ended; move slow work out of the loop`))
  }
}
