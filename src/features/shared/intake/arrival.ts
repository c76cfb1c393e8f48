/** A message for the `message` event, from its arrival until every handler and reader has had it. */
import type { Packer } from '../payload/packer.ts'
import type { Ticket } from '../../../cluster/drain/tickets.ts'
import type { Member } from '../../../cluster/view/member.ts'
import type { Message, MessageHow, Reply } from '../../../cluster/client/message.ts'
import type { Losses } from './losses.ts'
import type { Delivery } from './mailbox.ts'
import type { Recipients } from './received-message.ts'

export interface ArrivalContext<M> {
  /** Undefined if the message cannot be read. */
  readonly decode: (arrival: Arrival<M>) => Message<M> | undefined
  readonly losses: Pick<Losses, 'onUnhandled'>
  readonly packer: Packer
}

interface Fields<M> {
  readonly from: Member<M>
  readonly how: MessageHow
  readonly ticket: Ticket
}

export class Arrival<M> implements Delivery<M> {
  readonly from: Member<M>
  readonly how: MessageHow
  readonly ticket: Ticket
  readonly reply: Reply<unknown>
  /** Only for a request to this member alone. */
  readonly recipients: Recipients | undefined
  payload: Uint8Array
  mailboxes = 0
  /** What its arrival has decoded. The first recipient gets that, unless the message has to wait. */
  decoded: Message<M> | undefined
  /** A reader of `events()` has looked at it. */
  isRead = false
  #isLost = false
  readonly #context: ArrivalContext<M>

  constructor(
    context: ArrivalContext<M>,
    payload: Uint8Array,
    { from, how, ticket }: Fields<M>,
    reply: Reply<unknown>,
    recipients: Recipients | undefined,
  ) {
    this.#context = context
    this.payload = payload
    this.from = from
    this.how = how
    this.ticket = ticket
    this.reply = reply
    this.recipients = recipients
  }

  /** A message that no other recipient has. */
  open(): Message<M> | undefined {
    const message = this.decoded ?? this.#context.decode(this)
    this.decoded = undefined
    return message
  }

  /** A message that waits must not hold its whole datagram. */
  ownPayload(): void {
    this.payload = this.#context.packer.store(this.payload, Infinity)
  }

  /** It counts once, however many recipients miss it. A broadcast goes to every member, so only an overload loses it. */
  onLost(cause: Parameters<Losses['onUnhandled']>[1]): void {
    if (this.#isLost || (this.how === 'broadcast' && cause !== 'overflow' && cause !== 'closed')) return
    this.#isLost = true
    this.#context.losses.onUnhandled(this.from.name, cause)
  }
}
