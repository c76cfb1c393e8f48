/** One call of `subscribe()`: decodes the messages for its handler, and turns an overflow into a gap. */
import { atOnce } from '../../input/checks.ts'
import type { Ticket } from '../../cluster/drain/tickets.ts'
import { type DropCause, HandlerQueue, type QueueContext } from '../shared/intake/handler-queue.ts'
import type { Delivery } from '../shared/intake/mailbox.ts'
import { type HoldsContext, SenderHolds } from '../shared/intake/sender-holds.ts'
import { type HandlerContext, isolate, type Isolated } from '../../cluster/client/isolate.ts'
import type { Member } from '../../cluster/view/member.ts'
import { RollcallError } from '../../errors.ts'
import { budgetText } from '../../protocol/tools/memory.ts'
import { decodeData } from '../shared/payload/data.ts'
import { HOLD_REFRESH_MS } from '../../protocol/tools/queue-limits.ts'
import { MESSAGE_OVERHEAD } from '../shared/streams/limits.ts'
import type { SubscribeOptions, TopicOptions } from './topic.ts'

export type Handler<M> = (data: unknown, from: Member<M>) => unknown

export interface TopicDelivery<M> extends Delivery<M> {
  /** A message counts once, however many handlers cannot read it. */
  isUnreadable: boolean
}

export interface SubscriberContext<M> extends QueueContext<M>, Omit<HoldsContext, 'memory'>, TopicOptions {
  readonly handlerContext: HandlerContext
  readonly topic: string
  readonly emitGap: (from: Member<M>) => void
  readonly onUnreadable: (from: Member<M>, cause: unknown) => void
}

export class Subscriber<M> extends HandlerQueue<M, TopicDelivery<M>> {
  readonly isLocal: boolean
  readonly #context: SubscriberContext<M>
  readonly #call: Isolated<[data: unknown, from: Member<M>]>

  constructor(handler: Handler<M>, options: SubscribeOptions, context: SubscriberContext<M>) {
    const { concurrency = Infinity, local = false } = options
    const name = `a handler on the topic ${JSON.stringify(context.topic)}`
    super(context, { name, concurrency, overheadBytes: MESSAGE_OVERHEAD, holds: new SenderHolds(context) })
    this.#context = context
    this.#call = isolate(handler, context.handlerContext)
    this.isLocal = local
  }

  /** Whether it holds publishers back without progress, and so many waiting calls could account for all its handlers. */
  mayBeBlockedBy(calls: number): boolean {
    return this.holds.idleMs > HOLD_REFRESH_MS && calls >= this.concurrency
  }

  protected begin(delivery: TopicDelivery<M>, ticket: Ticket): void {
    const { payload, from } = delivery
    const { read, intake, onUnreadable } = this.#context
    let data: unknown
    try {
      data = readData(payload, read)
    } catch (cause) {
      this.holds.onProgress()
      if (delivery.isUnreadable) return
      delivery.isUnreadable = true
      return onUnreadable(from, cause)
    }
    this.run(delivery, ticket, data, () => this.#call(data, intake.senders.asOfNow(from)))
  }

  protected drop({ from }: TopicDelivery<M>, cause: DropCause): void {
    if (cause !== 'overflow') return
    const { topic, warn, emitGap, memory } = this.#context
    const problem = `messages from ${JSON.stringify(from.name)} on the topic ${JSON.stringify(topic)} are dropped`
    const remedy = 'check that the handler settles, and that the publisher awaits publish()'
    this.dropUntilGap(from.name)
    warn(
      { kind: 'topic-mailbox', about: topic },
      'ROLLCALL_OVERFLOW',
      `${problem}: too many wait for their handler; ${remedy}. ${budgetText(memory.budget)}`,
    )
    emitGap(from)
  }

  protected isRequest(): boolean {
    return false
  }

  protected isCancelled(): boolean {
    return false
  }

  protected canHold(): boolean {
    return true
  }
}

function readData(payload: Uint8Array, read: TopicOptions['read']): unknown {
  const decoded = decodeData(payload)
  if (!decoded.ok) throw new RollcallError('ROLLCALL_MESSAGE', 'the payload is malformed')
  return read === undefined ? decoded.value : atOnce(read(decoded.value), 'read')
}
