import type { Member } from '../../client/member.ts'
import type { Message, MessageHow, Reply } from '../../client/message.ts'
import type { ServedRequest } from './served.ts'

/**
 * The argument of the `message` event. A request from `ask()` has no single handler, so it fails only once everybody who
 * got it has thrown. The static members are for the cluster's listeners, and keep that out of the user's sight.
 */
export class ReceivedMessage<M, D> implements Message<M, D> {
  readonly from: Member<M>
  readonly data: D
  readonly how: MessageHow
  readonly reply: Reply<D>
  readonly #request: ServedRequest | undefined
  #neverAborted: AbortSignal | undefined
  /** The handlers and readers that may still reply. */
  #recipients = 0

  constructor(from: Member<M>, data: D, how: MessageHow, reply: Reply<D>, request: ServedRequest | undefined) {
    this.from = from
    this.data = data
    this.how = how
    this.reply = reply
    this.#request = request
    Object.freeze(this)
  }

  get signal(): AbortSignal {
    return this.#request?.signal ?? (this.#neverAborted ??= new AbortController().signal)
  }

  /** Undefined unless the value is a request to this member alone. */
  static requestOf(value: unknown): ServedRequest | undefined {
    return value instanceof ReceivedMessage ? value.#request : undefined
  }

  /** So many handlers or readers are about to get the message. */
  static addRecipients(message: Message<unknown, unknown>, count: number): void {
    if (message instanceof ReceivedMessage) message.#recipients += count
  }

  /** A handler has thrown, and this was its first argument. */
  static onThrown(value: unknown, thrown: unknown): void {
    if (value instanceof ReceivedMessage && --value.#recipients === 0) value.#request?.fail('threw', thrown)
  }
}
