/**
 * Begins the calls of one subscriber or `message` handler.
 *
 * A call begins while there is memory for it (pending-calls.ts). Other messages wait in a mailbox, and their senders are
 * asked to wait too (sender-holds.ts).
 */
import { HOLD_BYTES, STALL_TIMEOUT_MS } from '../../../protocol/tools/queue-limits.ts'
import { inStartContext, type Surroundings, type Timer } from '../../../runtime/surroundings.ts'
import type { Drain } from '../../../cluster/drain/drain.ts'
import { HandlerWork } from '../../../cluster/drain/handler-work.ts'
import type { Ticket } from '../../../cluster/drain/tickets.ts'
import type { HandlerCall, NamedConsumer } from '../../../cluster/drain/work.ts'
import type { Memory } from '../../../cluster/client/memory.ts'
import type { Warn } from '../../../cluster/client/warn.ts'
import { footprintOf } from './footprint.ts'
import { SHARED_TURN } from './inbox.ts'
import type { Intake } from './intake.ts'
import { type Delivery, type Gap, Mailbox } from './mailbox.ts'
import { type PendingCall, PendingCalls } from './pending-calls.ts'
import type { SenderHolds } from './sender-holds.ts'

/** A suspended call and its promises. */
const CALL_BYTES = 512

/** The same for a backlog that takes this long, so that a leave can finish it soon. */
const HOLD_MS = 4000

/** The mean duration follows about so many of the latest calls. */
const MEAN_CALLS = 16

/** How often a queue is checked. No event says that the garbage collector has made room. */
const CHECK_MS = 250

export interface QueueContext<M> {
  readonly surroundings: Surroundings
  readonly intake: Intake<M>
  readonly drain: Drain
  readonly memory: Memory
  readonly warn: Warn
}

interface QueueOptions {
  /** What a warning calls the handler. */
  readonly name: string
  readonly concurrency: number
  /** What a waiting message holds beyond its payload. */
  readonly overheadBytes: number
  readonly holds: SenderHolds
}

/** `late`: it came too late for a leave. `closed`: the cluster or the subscription has ended. `removed`: by `off()`. */
export type DropCause = 'overflow' | 'late' | 'closed' | 'removed'

export abstract class HandlerQueue<M, Item extends Delivery<M>> {
  readonly holds: SenderHolds
  protected readonly concurrency: number
  readonly #context: QueueContext<M>
  readonly #consumer: NamedConsumer
  readonly #overheadBytes: number
  readonly #calls: PendingCalls
  /** Hands the inbox the messages that may begin. */
  readonly #feed: () => void
  readonly #work: HandlerWork<Item>
  /** Created at its first message. */
  #mailbox: Mailbox<Item> | undefined
  /** How long the latest call took. */
  #durationMs = 0
  #meanMs = 0
  /** Up to {@link MEAN_CALLS}. */
  #endedCalls = 0
  #pending = 0
  #check: Timer | undefined
  /** Counted in checks, so that a stall of this process adds little. */
  #stalledMs = 0
  /** It grows for a handler whose calls take longer, so that one with `concurrency` gets the warning only once. */
  #patienceMs = STALL_TIMEOUT_MS

  constructor(context: QueueContext<M>, { name, concurrency, overheadBytes, holds }: QueueOptions) {
    this.#context = context
    this.#consumer = { name, servesOnlyRequests: true }
    this.#overheadBytes = overheadBytes
    this.concurrency = concurrency
    this.holds = holds
    this.#calls = new PendingCalls(context.surroundings)
    this.#feed = context.intake.inbox.feed(SHARED_TURN, { hasNext: () => this.#hasNext, next: () => this.#next() })
    this.#work = new HandlerWork(context.drain, {
      consumer: this.#consumer,
      concurrency,
      backlog: () => this.#mailbox,
      newMailbox: () => this.#newMailbox(),
      isRequest: (item) => this.isRequest(item),
      take: (entry, ticket) => this.#take(entry, ticket),
      dropLate: (item) => this.drop(item, 'late'),
      end: () => this.end(),
    })
  }

  /** Whether any messages wait, apart from late ones. */
  get hasBacklog(): boolean {
    return this.#mailbox?.isEmpty === false
  }

  /** Needs a turn of the inbox. */
  receive(item: Item): void {
    if (!this.#work.defer(item, this.#mayBurst)) {
      if (!this.hasBacklog && this.#hasRoom) return this.begin(item, item.ticket)
      this.#enqueue(item)
    }
    if (!this.#hasNext) return
    this.#next()
    this.#feed()
  }

  /** The handler runs in a microtask at the earliest. */
  receiveLater(item: Item): void {
    if (!this.#work.defer(item, this.#mayBurst)) this.#enqueue(item)
    this.#context.surroundings.handedOver()
    void Promise.resolve().then(this.#feedInContext)
  }

  /** Repeats a gap behind the messages that came before it, if any are waiting. */
  addGap(gap: Gap): void {
    this.#mailbox?.addGap(gap)
    this.#work.addGap(gap)
  }

  /** Drops the messages that wait. */
  end(cause: 'closed' | 'removed' = 'closed'): void {
    for (let entry = this.#mailbox?.shift(); entry !== undefined; entry = this.#mailbox?.shift())
      if ('payload' in entry) this.drop(entry, cause)
    this.#work.discard()
    this.#check?.cancel()
    this.#check = undefined
    this.holds.release()
  }

  /** Decodes the message, and passes it to {@link run} unless it cannot be read. */
  protected abstract begin(item: Item, ticket: Ticket): void

  protected abstract drop(item: Item, cause: DropCause): void

  /** Its caller waits for a reply. */
  protected abstract isRequest(item: Item): boolean

  /** Its caller has given up while it waited. */
  protected abstract isCancelled(item: Item): boolean

  /** Whether its sender can be made to wait. */
  protected abstract canHold(item: Item): boolean

  protected run(item: Item, ticket: Ticket, data: unknown, start: () => Promise<unknown> | undefined): void {
    this.#consumer.servesOnlyRequests &&= this.isRequest(item)
    const call: HandlerCall = { consumer: this.#consumer, ticket, hasCalledLeave: false }
    const result = this.#context.drain.work.run(call, start)
    if (result === undefined) return this.#onCallEnded(0)
    this.#watch(call, this.#calls.add(result, CALL_BYTES + footprintOf(data, item.payload.length)))
  }

  /** After an overflow, so that one gap covers all that is missing. */
  protected dropUntilGap(name: string): void {
    this.#mailbox?.dropUntilGap(name)
  }

  protected get isIdle(): boolean {
    return this.#pending === 0
  }

  get #hasRoom(): boolean {
    return this.#pending < this.concurrency && this.#calls.hasRoom
  }

  get #hasNext(): boolean {
    return (this.hasBacklog || this.#work.hasLate) && this.#hasRoom
  }

  /** How long the messages that wait will take. Without `concurrency`, they wait only for memory. */
  get #backlogMs(): number {
    return ((this.#mailbox?.size ?? 0) * this.#meanMs) / this.concurrency
  }

  get #mayBurst(): boolean {
    return this.holds.idleMs < STALL_TIMEOUT_MS
  }

  readonly #feedInContext = (): void => {
    if (this.#hasNext) inStartContext(this.#context.surroundings, this.#feedFromMicrotask)
  }

  readonly #feedFromMicrotask = (): void => {
    this.#context.intake.inbox.chargeMicrotasks()
    this.#feed()
  }

  #newMailbox(): Mailbox<Item> {
    return new Mailbox(this.#context.memory.received, this.#overheadBytes)
  }

  #enqueue(item: Item): void {
    const mailbox = (this.#mailbox ??= this.#newMailbox())
    const canHold = this.canHold(item)
    const isBehind = mailbox.bytes > HOLD_BYTES || this.#backlogMs > HOLD_MS
    const outcome = mailbox.add(
      item,
      this.#mayBurst || (canHold && this.holds.mayStop),
      canHold && this.holds.stopsSends,
    )
    if (outcome === 'queued' || outcome === 'full') this.#work.onQueued()
    if (isBehind && outcome !== 'dropped' && canHold) this.holds.add(item.from)
    if (outcome !== 'dropped' && canHold) this.holds.onGrown(item.from, mailbox.bytes, outcome === 'full')
    this.#check ??= this.#scheduleCheck()
    if (outcome === 'overflow') this.drop(item, 'overflow')
  }

  #next(): void {
    const entry = this.#mailbox?.shift()
    if (entry === undefined) return this.#work.nextLate(this.#durationMs)
    if (this.#stalledMs > this.#patienceMs && this.concurrency < Infinity) this.#patienceMs = 2 * this.#stalledMs
    this.#stalledMs = 0
    this.#take(entry)
    this.#work.onTaken()
    this.holds.onShrunk(this.#mailbox?.bytes ?? 0)
    if ((this.#mailbox?.bytes ?? 0) <= HOLD_BYTES / 2 && this.#backlogMs <= HOLD_MS / 2) this.holds.release()
  }

  #take(entry: Item | Gap, ticket?: Ticket): void {
    if (!('payload' in entry)) entry.emit()
    else if (this.isCancelled(entry)) this.holds.onProgress()
    else this.begin(entry, ticket ?? entry.ticket)
  }

  /** A method of its own, so that a pending call does not keep its message. */
  #watch(call: HandlerCall, pending: PendingCall): void {
    const { surroundings } = this.#context
    const beganAt = surroundings.now()
    this.#count(call, 1)
    call.onSettled = () => {
      this.#count(call, -1)
      this.#calls.onSettled(pending)
      this.#onCallEnded(surroundings.now() - beganAt)
      if (this.#hasNext) this.#feedFromMicrotask()
    }
  }

  #onCallEnded(durationMs: number): void {
    this.#durationMs = durationMs
    this.#endedCalls = Math.min(this.#endedCalls + 1, MEAN_CALLS)
    this.#meanMs += (durationMs - this.#meanMs) / this.#endedCalls
    this.holds.onProgress()
  }

  #count(call: HandlerCall, sign: 1 | -1): void {
    this.#pending += sign
    this.#work.count(call, sign)
  }

  #scheduleCheck(): Timer {
    const check = (): void => {
      this.#check = this.hasBacklog ? this.#scheduleCheck() : undefined
      this.#stalledMs = this.hasBacklog ? this.#stalledMs + CHECK_MS : 0
      this.#feedInContext()
      if (this.#stalledMs > this.#patienceMs) this.#warnOfStall()
    }
    return this.#context.surroundings.timer(CHECK_MS, check, { unref: true })
  }

  #warnOfStall(): void {
    const reason = this.#pending < this.concurrency ? 'there is no memory for more' : 'that is its concurrency'
    const problem = `messages have waited for ${this.#consumer.name} for ${Math.floor(this.#stalledMs / 1000)} s, and none has begun`
    const state = `${this.#pending === 1 ? '1 call is' : `${this.#pending} calls are`} pending, and ${reason}`
    const remedy = 'find what the calls wait for, and give that a timeout'
    this.#context.warn(
      { kind: 'handler-stall', about: this.#consumer.name },
      'ROLLCALL_TIMEOUT',
      `${problem}: ${state}; ${remedy}`,
    )
  }
}
