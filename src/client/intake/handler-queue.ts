/**
 * Begins the calls of one subscriber or `message` handler.
 *
 * A call begins while there is memory for it (pending-calls.ts). Other messages wait in a mailbox, and their senders are
 * asked to wait too (sender-holds.ts). The late messages of a leave wait apart, behind the handler's accepted work.
 */
import { STALL_TIMEOUT_MS } from '../../protocol/tools/queue-limits.ts'
import { inStartContext, type Surroundings, type Timer } from '../../surroundings.ts'
import type { Memory } from '../memory.ts'
import type { Warn } from '../warn.ts'
import { footprintOf } from './footprint.ts'
import { SHARED_TURN } from './inbox.ts'
import type { Intake } from './intake.ts'
import { type Delivery, type Gap, Mailbox } from './mailbox.ts'
import { type PendingCall, PendingCalls } from './pending-calls.ts'
import type { SenderHolds } from './sender-holds.ts'
import { type Entry, type HandlerCall, STAGE, type Stage } from './work.ts'

/** A suspended call and its promises. */
const CALL_BYTES = 512

/** With more than this waiting, the senders are asked to wait, until half of it is left. */
const HOLD_BYTES = 128 * 1024

/** How often a queue is checked. No event says that the garbage collector has made room. */
const CHECK_MS = 250

export interface QueueContext<M> {
  readonly surroundings: Surroundings
  readonly intake: Intake<M>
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

/**
 * What a late message waits for, while its handler has accepted work. That also holds for the late ones before it.
 *
 * - `accepted`: all of that work.
 * - `late`: only the handler's other late calls. So quick ones pass, and slow ones do not pile up.
 * - `nothing`: the accepted work may be waiting for it.
 */
export type LateWait = 'accepted' | 'late' | 'nothing'

/** As an entry of the registry, it stands for the messages that wait. */
export abstract class HandlerQueue<M, Item extends Delivery<M>> implements Entry {
  readonly holds: SenderHolds
  protected readonly concurrency: number
  readonly #context: QueueContext<M>
  readonly #name: string
  readonly #overheadBytes: number
  readonly #calls: PendingCalls
  /** Hands the inbox the messages that may begin. */
  readonly #feed: () => void
  /** Both are created at their first message. */
  #mailbox: Mailbox<Item> | undefined
  #late: Mailbox<Item> | undefined
  /** How many of the first late messages wait for nothing, and how many at most for late calls. */
  #urgent = 0
  #serial = 0
  /** How long the latest call took. */
  #durationMs = 0
  #pending = 0
  #acceptedCalls = 0
  /** The pending calls that may be waiting for this member's leave. */
  #leavingCalls = 0
  #check: Timer | undefined
  /** Counted in checks, so that a stall of this process adds little. */
  #stalledMs = 0
  /** It grows for a handler whose calls take longer, so that one with `concurrency` gets the warning only once. */
  #patienceMs = STALL_TIMEOUT_MS

  constructor(context: QueueContext<M>, { name, concurrency, overheadBytes, holds }: QueueOptions) {
    this.#context = context
    this.#name = name
    this.#overheadBytes = overheadBytes
    this.concurrency = concurrency
    this.holds = holds
    this.#calls = new PendingCalls(context.surroundings, context.memory.budget)
    this.#feed = context.intake.inbox.feed(SHARED_TURN, { hasNext: () => this.#hasNext, next: () => this.#next() })
  }

  get stage(): Stage | undefined {
    return this.#leavingCalls < this.concurrency ? (this.#mailbox?.stage ?? this.#late?.stage) : undefined
  }

  /** Whether any messages wait, apart from late ones. */
  get hasBacklog(): boolean {
    return this.#mailbox?.isEmpty === false
  }

  /** Needs a turn of the inbox. */
  receive(item: Item, wait: LateWait = 'accepted'): void {
    if (item.stage !== STAGE.late && !this.hasBacklog && this.#hasRoom) return this.begin(item, item.stage)
    this.#enqueue(item)
    if (wait === 'nothing') this.#urgent = this.#late?.size ?? 0
    if (wait === 'late') this.#serial = this.#late?.size ?? 0
    if (!this.#hasNext) return
    this.#next()
    this.#feed()
  }

  /** The handler runs in a microtask at the earliest. */
  receiveLater(item: Item): void {
    this.#enqueue(item)
    this.#context.surroundings.handedOver()
    void Promise.resolve().then(this.#feedInContext)
  }

  /** Repeats a gap behind the messages that came before it, if any are waiting. */
  addGap(gap: Gap): void {
    this.#mailbox?.addGap(gap)
    this.#late?.addGap(gap)
  }

  /** Drops the messages that wait. */
  end(cause: 'closed' | 'removed' = 'closed'): void {
    for (const mailbox of [this.#mailbox, this.#late])
      for (let entry = mailbox?.shift(); entry !== undefined; entry = mailbox?.shift())
        if ('payload' in entry) this.drop(entry, mailbox === this.#late ? 'late' : cause)
    this.#check?.cancel()
    this.#check = undefined
    this.#context.intake.work.delete(this)
    this.holds.release()
  }

  /** Decodes the message, and passes it to {@link run} unless it cannot be read. */
  protected abstract begin(item: Item, stage: Stage): void

  protected abstract drop(item: Item, cause: DropCause): void

  /** Its caller waits for a reply, so it begins even after the cutoff. */
  protected abstract isRequest(item: Item): boolean

  /** Its caller has given up while it waited. */
  protected abstract isCancelled(item: Item): boolean

  /** Whether its sender can be made to wait. */
  protected abstract canHold(item: Item): boolean

  protected run(item: Item, stage: Stage, data: unknown, start: () => Promise<unknown> | undefined): void {
    const call: HandlerCall = { consumer: this.#name, stage, hasCalledLeave: false }
    const result = this.#context.intake.work.run(call, start)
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
    if (this.hasBacklog) return this.#hasRoom
    if (this.#late?.isEmpty !== false) return false
    const hasLateCalls = this.#pending > this.#acceptedCalls + this.#leavingCalls
    return (this.#acceptedCalls === 0 || this.#urgent > 0 || (this.#serial > 0 && !hasLateCalls)) && this.#hasRoom
  }

  readonly #feedInContext = (): void => {
    if (this.#hasNext) inStartContext(this.#context.surroundings, this.#feedFromMicrotask)
  }

  readonly #feedFromMicrotask = (): void => {
    this.#context.intake.inbox.chargeMicrotasks()
    this.#feed()
  }

  #enqueue(item: Item): void {
    const { intake, memory } = this.#context
    const isLate = item.stage === STAGE.late
    const mailbox = isLate
      ? (this.#late ??= new Mailbox(memory.received, this.#overheadBytes))
      : (this.#mailbox ??= new Mailbox(memory.received, this.#overheadBytes))
    const isBehind = mailbox.bytes > HOLD_BYTES
    const outcome = mailbox.add(item, this.holds.idleMs < STALL_TIMEOUT_MS)
    if (outcome === 'queued') intake.work.add(this)
    // A leaving member must not slow its senders down for messages that it may never handle.
    if (!isLate && isBehind && outcome !== 'dropped' && this.canHold(item)) this.holds.add(item.from)
    if (!isLate) this.#check ??= this.#scheduleCheck()
    if (outcome === 'overflow') this.drop(item, isLate ? 'late' : 'overflow')
  }

  #next(): void {
    const { work, cutoff } = this.#context.intake
    const mailbox = (this.hasBacklog ? this.#mailbox : this.#late) as Mailbox<Item>
    const entry = mailbox.shift() as Item | Gap
    const isUrgent = mailbox === this.#late && this.#urgent > 0
    if (isUrgent) this.#urgent--
    if (mailbox === this.#late && this.#serial > 0) this.#serial--
    if (this.#stalledMs > this.#patienceMs && this.concurrency < Infinity) this.#patienceMs = 2 * this.#stalledMs
    this.#stalledMs = 0
    if (!('payload' in entry)) entry.emit()
    else if (this.isCancelled(entry)) this.holds.onProgress()
    else if (entry.stage !== STAGE.late || this.isRequest(entry)) this.begin(entry, entry.stage)
    else if (cutoff.allows(isUrgent ? 0 : this.#durationMs)) this.begin(entry, STAGE.begun)
    else this.drop(entry, 'late')
    if (this.hasBacklog || this.#late?.isEmpty === false) work.onChange?.()
    else work.delete(this)
    if ((this.#mailbox?.bytes ?? 0) <= HOLD_BYTES / 2) this.holds.release()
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
    this.holds.onProgress()
  }

  #count({ stage, hasCalledLeave }: HandlerCall, sign: 1 | -1): void {
    this.#pending += sign
    if (hasCalledLeave) this.#leavingCalls += sign
    else if (stage === STAGE.accepted || stage === STAGE.own) this.#acceptedCalls += sign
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
    const problem = `messages have waited for ${this.#name} for ${Math.floor(this.#stalledMs / 1000)} s, and none has begun`
    const state = `${this.#pending === 1 ? '1 call is' : `${this.#pending} calls are`} pending, and ${reason}`
    const remedy = 'find what the calls wait for, and give that a timeout'
    this.#context.warn(
      { kind: 'handler-stall', about: this.#name },
      'ROLLCALL_TIMEOUT',
      `${problem}: ${state}; ${remedy}`,
    )
  }
}
