/** What `events()` and `askAll()` return: an async iterator, for users who would rather read than be called. */
import { RollcallError } from '../../errors.ts'
import type { Account } from '../../protocol/tools/memory.ts'
import { Queue } from '../../protocol/tools/queue.ts'

type Result<Item> = IteratorResult<Item, undefined>

interface Reader<Item> {
  readonly resolve: (result: Result<Item>) => void
  readonly reject: (error: unknown) => void
}

export interface StreamOptions<Item> {
  /** What is read first. */
  readonly beginning: readonly Item[]
  /** How many more without a size may be left unread. Beyond that the stream ends with `ROLLCALL_OVERFLOW`. */
  readonly mostUnread: number
  /** Is charged with the unread items that have a size. When it has no room for one, all of them are dropped. */
  readonly account?: Account
  readonly onDrop?: (count: number) => void
  /** The reader will never get the items that are unread now. */
  readonly onAbandon?: () => void
  /** Fewer bytes are unread. */
  readonly onShrunk?: () => void
  /** Whether the senders of the items are stopped. Its owner then decides which items fit. */
  readonly isStopping?: () => boolean
  /** Called before a promise that somebody waits for is settled. */
  readonly settled: () => void
  readonly onEnd: () => void
}

/** The share of the account beyond which further unread items are packed. */
export const UNPACKED_SHARE: number = 1 / 32

/** Makes an item again from a smaller form. Undefined if it cannot, and the item is skipped. */
export type Packed<Item> = () => Item | undefined

export interface Packing<Item> {
  /** The memory that the packed item holds. */
  readonly bytes: number
  readonly pack: () => Packed<Item>
}

/** Stands for an error that is made only within the next call of `next`, so that its stack names the reader. */
const OVERFLOWED = Symbol()

export class ItemStream<Item> implements AsyncIterableIterator<Item> {
  /** Bound: the beginning, `mostUnread` and the account. */
  readonly #unread = new Queue<Item | Packed<Item>>()
  readonly #mostUnread: number
  /** Of the unread items that have a size. */
  readonly #sizes = new Map<Item | Packed<Item>, number>()
  #unreadBytes = 0
  #account: Account | undefined
  /** Calls of `next` that wait. Bound: the user's own calls. */
  readonly #readers: Reader<Item>[] = []
  #ended = false
  #failure: unknown
  readonly #settled: () => void
  readonly #onDrop: (count: number) => void
  readonly #onAbandon: (() => void) | undefined
  readonly #onShrunk: (() => void) | undefined
  readonly #isStopping: () => boolean
  readonly #onEnd: () => void

  constructor({
    beginning,
    mostUnread,
    account,
    onDrop = () => {},
    onAbandon,
    onShrunk,
    isStopping = () => false,
    settled,
    onEnd,
  }: StreamOptions<Item>) {
    this.#account = account
    for (const item of beginning) this.#unread.push(item)
    this.#mostUnread = beginning.length + mostUnread
    this.#onDrop = onDrop
    this.#onAbandon = onAbandon
    this.#onShrunk = onShrunk
    this.#isStopping = isStopping
    this.#settled = settled
    this.#onEnd = onEnd
  }

  get ended(): boolean {
    return this.#ended
  }

  get unreadBytes(): number {
    return this.#unreadBytes
  }

  /** How many items with a size are unread. They are the latest ones. */
  get unreadSized(): number {
    return this.#sizes.size
  }

  /** Whether so much is unread that further items are packed. */
  get isBehind(): boolean {
    return this.#unreadBytes > UNPACKED_SHARE * (this.#account?.bytes ?? Infinity)
  }

  /** Whether a call of `next` waits. */
  protected get isAwaited(): boolean {
    return this.#readers.length > 0
  }

  protected get unread(): number {
    return this.#unread.size
  }

  /** Only an item that may be dropped has `bytes`: the memory that it holds. */
  push(item: Item, bytes = 0, packing?: Packing<Item>): void {
    if (this.#ended) return
    const reader = this.#readers.shift()
    if (reader !== undefined) {
      this.#settled()
      reader.resolve({ value: item, done: false })
    } else if (
      packing !== undefined &&
      this.#unreadBytes + bytes > UNPACKED_SHARE * (this.#account?.bytes ?? Infinity)
    ) {
      this.#keep(packing.pack(), packing.bytes)
    } else {
      this.#keep(item, bytes)
    }
  }

  /** For an item that is made only when it is read. */
  protected pushPacked(packed: Packed<Item>, bytes: number): void {
    if (this.#ended) return
    if (!this.isAwaited) return this.#keep(packed, bytes)
    const item = packed()
    if (item !== undefined) this.push(item)
  }

  /** Returns how many items were discarded. */
  discardUnread(): number {
    this.#onAbandon?.()
    this.#sizes.clear()
    this.#count(-this.#unreadBytes)
    return this.#unread.drain().length
  }

  /** No more will come. What is unread can still be read; after it `failure` is thrown once. */
  end(failure?: unknown): void {
    if (this.#ended) return
    this.#ended = true
    this.#failure = failure
    // Its reader may never come back for the rest.
    this.#count(-this.#unreadBytes)
    this.#account = undefined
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
    this.discardUnread()
    this.#failure = undefined
    this.end()
    return Promise.resolve({ value: undefined, done: true })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  #keep(entry: Item | Packed<Item>, bytes: number): void {
    if (bytes > 0) this.#sizes.set(entry, bytes)
    this.#count(bytes)
    this.#unread.push(entry)
    const isOver = this.#sizes.size > 1 && bytes > 0 && this.#account?.keepsCommon(this.#unreadBytes, false) === false
    if (isOver && !this.#isStopping()) this.#dropSized()
    if (this.#unread.size - this.#sizes.size > this.#mostUnread) this.#overflow()
  }

  #count(bytes: number): void {
    this.#unreadBytes += bytes
    if (this.#account !== undefined) this.#account.used += bytes
    if (bytes < 0) this.#onShrunk?.()
  }

  #takeUnread(): Item | undefined {
    for (let entry = this.#unread.shift(); entry !== undefined; entry = this.#unread.shift()) {
      this.#count(-(this.#sizes.get(entry) ?? 0))
      this.#sizes.delete(entry)
      const item = typeof entry === 'function' ? (entry as Packed<Item>)() : entry
      if (item !== undefined) return item
    }
    return undefined
  }

  /** All at once: to look for the oldest one each time would cost more than the messages themselves. */
  #dropSized(): void {
    const count = this.#sizes.size
    for (const item of this.#unread.drain()) if (!this.#sizes.has(item)) this.#unread.push(item)
    this.#sizes.clear()
    this.#count(-this.#unreadBytes)
    this.#onDrop(count)
  }

  #overflow(): void {
    this.discardUnread()
    this.end(OVERFLOWED)
  }

  #finish(reader: Reader<Item>): void {
    const failure = this.#failure
    this.#failure = undefined
    if (failure === undefined) reader.resolve({ value: undefined, done: true })
    else if (failure !== OVERFLOWED) reader.reject(failure)
    else
      reader.reject(
        new RollcallError(
          'ROLLCALL_OVERFLOW',
          `a reader of events() left more than ${this.#mostUnread} events unread, so its stream has ended; move slow work out of the loop`,
        ),
      )
  }
}
