/**
 * Messages that cannot be delivered yet: their sender is not admitted, or their handler does not exist. They are kept
 * for a moment, as their senders will not repeat them.
 *
 * A held message is released through the inbox, and it does not expire once it is ready.
 */
import { UNPACKED_SHARE } from '../../../cluster/client/stream.ts'
import { Queue } from '../../../protocol/tools/queue.ts'
import type { Surroundings, Timer } from '../../../runtime/surroundings.ts'
import { earlierOf, type Ticket } from '../../../cluster/drain/tickets.ts'
import { ANY_HANDLER, type Entry, type Work } from '../../../cluster/drain/work.ts'
import type { Memory } from '../../../cluster/client/memory.ts'
import { type Inbox, SHARED_TURN } from './inbox.ts'
import type { SenderHolds } from './sender-holds.ts'

/** Long enough for a member to be listed here, or for a service to get ready after start(). */
export const HOLD_MS = 5000

/** Lets a message outlast {@link HOLD_MS}. Those of one key must all end at the same time. */
export interface Reprieve {
  readonly until: number
  /** Called when messages begin to outlast it. */
  readonly onUsed?: () => void
}

export interface Held {
  /** The memory that it holds. */
  readonly bytes: number
  readonly ticket: Ticket
  /** Whether it is a one-way message, and no request. */
  readonly isOneWay?: boolean
  readonly reprieve?: Reprieve
  /** Whether what it waits for exists now. */
  isReady(): boolean
  /** Called in a turn of the inbox. */
  deliver(): void
  /** It has waited for too long, the cluster has closed, or there is no room. */
  drop(isFull: boolean): void
}

interface Line {
  readonly key: string
  /** Oldest first. */
  readonly items: Queue<{ readonly item: Held; readonly since: number }>
  /** Older than those: the messages with a reprieve that have outlasted {@link HOLD_MS}. Others expire behind them. */
  readonly reprieved: Queue<Held>
  bytes: number
  readonly release: () => void
}

interface HoldContext {
  readonly surroundings: Pick<Surroundings, 'now' | 'timer'>
  readonly unref: boolean
  readonly inbox: Inbox
  readonly work: Work
  readonly memory: Pick<Memory, 'received'>
}

export class Hold implements Entry {
  /** Defined once sends have waited for the first handler. */
  senders: Pick<SenderHolds, 'isStopping' | 'onShrunk'> | undefined
  readonly waitsFor: typeof ANY_HANDLER = ANY_HANDLER
  readonly #context: HoldContext
  /** The messages of one key keep their order. Bound: the account of received messages. */
  readonly #lines = new Map<string, Line>()
  #bytes = 0
  #expiry: Timer | undefined
  #release: Timer | undefined

  constructor(context: HoldContext) {
    this.#context = context
  }

  /** A leave waits only for the messages that are being released. */
  get ticket(): Ticket | undefined {
    let earliest: Ticket | undefined
    for (const line of this.#lines.values()) earliest = earlierOf(earliest, readyItemOf(line)?.ticket)
    return earliest
  }

  get hasMessage(): boolean {
    return this.#lines.values().some((line) => readyItemOf(line)?.isOneWay === true)
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Whether messages should wait encoded. Many decoded survivors make the young generation grow. */
  get isLong(): boolean {
    return this.#bytes > UNPACKED_SHARE * this.#context.memory.received.bytes
  }

  /** A later message of that key must not overtake the held ones. */
  has(key: string): boolean {
    return this.#lines.size > 0 && this.#lines.has(key)
  }

  /** `turn` is the name under which the inbox delivers the messages of that key. */
  add(key: string, item: Held, turn: string = SHARED_TURN): void {
    const { received } = this.#context.memory
    const line = this.#lines.get(key) ?? this.#open(key, turn)
    line.items.push({ item, since: this.#context.surroundings.now() })
    this.#count(line, item.bytes)
    // From the longest line, so that a flood from a hidden member does not displace the messages of others.
    // The only message stays, however large it is.
    while (this.#bytes > item.bytes && !received.keepsCommon(this.#bytes, this.senders?.isStopping === true))
      this.#shift(this.#lines.values().reduce((one, other) => (other.bytes > one.bytes ? other : one))).drop(true)
    this.#armExpiry()
  }

  /** For a caller that has a turn of the inbox. With one message out for each that comes in, a line cannot grow. */
  deliverNext(key: string): void {
    const line = this.#lines.get(key)
    if (line !== undefined && readyItemOf(line) !== undefined) this.#shift(line).deliver()
  }

  /** Hands the inbox the messages that have become ready. */
  release(): void {
    for (const line of this.#lines.values()) line.release()
  }

  /** The same in a later turn: whoever adds a handler does not expect that it is called at once. */
  releaseSoon(): void {
    const { surroundings, unref } = this.#context
    const release = (): void => {
      this.#release = undefined
      this.release()
    }
    if (this.#lines.size > 0) this.#release ??= surroundings.timer(0, release, { unref })
  }

  /** Drops all that is held. */
  end(): void {
    for (const line of this.#lines.values()) while (firstOf(line) !== undefined) this.#shift(line).drop(false)
  }

  #open(key: string, turn: string): Line {
    const { inbox, work } = this.#context
    const release = inbox.feed(turn, {
      hasNext: () => readyItemOf(line) !== undefined,
      next: () => this.#shift(line).deliver(),
    })
    const line: Line = { key, items: new Queue(), reprieved: new Queue(), bytes: 0, release }
    this.#lines.set(key, line)
    work.add(this)
    return line
  }

  #shift(line: Line): Held {
    return this.#forget(line, line.reprieved.shift() ?? (line.items.shift()?.item as Held))
  }

  #forget(line: Line, item: Held): Held {
    const { work } = this.#context
    this.#count(line, -item.bytes)
    if (firstOf(line) === undefined) this.#lines.delete(line.key)
    if (this.#lines.size > 0) work.changed()
    else this.#onEmpty()
    this.senders?.onShrunk(this.#bytes)
    return item
  }

  #count(line: Line, bytes: number): void {
    line.bytes += bytes
    this.#bytes += bytes
    this.#context.memory.received.used += bytes
  }

  #onEmpty(): void {
    this.#expiry?.cancel()
    this.#release?.cancel()
    this.#expiry = this.#release = undefined
    this.#context.work.delete(this)
  }

  #armExpiry(): void {
    if (this.#expiry !== undefined || this.#lines.size === 0) return
    const { surroundings } = this.#context
    const now = surroundings.now()
    // A line that is ready now may have to wait again, if its handler is removed.
    let dueAt = now + HOLD_MS
    for (const line of this.#lines.values())
      if (readyItemOf(line) === undefined)
        dueAt = Math.min(dueAt, (line.items.first?.since ?? now) + HOLD_MS, reprieveEndOf(line))
    this.#expiry = surroundings.timer(Math.max(0, dueAt - now) + 1, () => this.#expire(), { unref: true })
  }

  #expire(): void {
    const now = this.#context.surroundings.now()
    for (const line of this.#lines.values()) {
      while (reprieveEndOf(line) <= now && readyItemOf(line) === undefined) this.#shift(line).drop(false)
      while ((line.items.first?.since ?? Infinity) < now - HOLD_MS && readyItemOf(line) === undefined)
        this.#onDue(line, line.items.shift()?.item as Held, now)
    }
    this.#expiry = undefined
    // What waited behind a dropped message may be ready.
    this.release()
    this.#armExpiry()
  }

  #onDue(line: Line, item: Held, now: number): void {
    if (item.reprieve === undefined || item.reprieve.until <= now) return this.#forget(line, item).drop(false)
    line.reprieved.push(item)
    if (line.reprieved.size === 1) item.reprieve.onUsed?.()
  }
}

function firstOf({ items, reprieved }: Line): Held | undefined {
  return reprieved.first ?? items.first?.item
}

function reprieveEndOf({ reprieved }: Line): number {
  return reprieved.first?.reprieve?.until ?? Infinity
}

function readyItemOf(line: Line): Held | undefined {
  const item = firstOf(line)
  return item?.isReady() === true ? item : undefined
}
