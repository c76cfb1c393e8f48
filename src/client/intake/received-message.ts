import type { RemoteFailure } from '../../errors.ts'
import type { Member } from '../member.ts'
import type { Message, MessageHow, Reply } from '../message.ts'

/** A request to this member alone, which its caller may give up. */
export interface Request {
  readonly signal: AbortSignal
  /** No handler may begin. */
  readonly isSkipped: boolean
  readonly abortedAt: number | undefined
  fail(reason: RemoteFailure['reason'], thrown: unknown): void
  /** Whether a handler that threw this has only passed on the abort of its signal. */
  isOwnAbort(thrown: unknown): boolean
}

/**
 * The argument of the `message` event. A request from `ask()` has no single handler, so it fails only once everybody who
 * got it has thrown. The static members keep that out of the user's sight.
 */
export class ReceivedMessage<M, D> implements Message<M, D> {
  readonly from: Member<M>
  readonly data: D
  readonly how: MessageHow
  readonly reply: Reply<D>
  readonly #request: Request | undefined
  #neverAborted: AbortSignal | undefined
  /** The handlers and readers that may still reply. */
  #recipients = 0

  constructor(from: Member<M>, data: D, how: MessageHow, reply: Reply<D>, request: Request | undefined) {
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
  static requestOf(value: unknown): Request | undefined {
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
