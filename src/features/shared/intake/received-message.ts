import type { RemoteFailure } from '../../../errors.ts'
import type { Member } from '../../../cluster/view/member.ts'
import type { Message, MessageHow, Reply } from '../../../cluster/client/message.ts'

/** A request to this member alone, which its caller may give up. */
export interface Request {
  readonly signal: AbortSignal
  /** No handler may begin. */
  readonly isSkipped: boolean
  readonly isAborted: boolean
  fail(reason: RemoteFailure['reason'], thrown: unknown): void
  /** Whether a handler that threw this has only passed on the abort of its signal. */
  isOwnAbort(thrown: unknown): boolean
}

/** The handlers and readers that may still reply to an `ask()`. It has no single handler, so it fails only when none is left. */
export class Recipients {
  readonly request: Request
  #count = 0
  #thrown: { readonly error: unknown } | undefined

  constructor(request: Request) {
    this.request = request
  }

  add(count: number): void {
    this.#count += count
  }

  onThrown(error: unknown): void {
    this.#thrown = { error }
    this.onDropped('')
  }

  onDropped(reason: string): void {
    if (--this.#count > 0) return
    if (this.#thrown === undefined) this.request.fail('no-handler', reason)
    else this.request.fail('threw', this.#thrown.error)
  }
}

/** The argument of the `message` event. Each handler and each reader gets its own. */
export class ReceivedMessage<M, D> implements Message<M, D> {
  readonly from: Member<M>
  readonly data: D
  readonly how: MessageHow
  readonly reply: Reply<D>
  readonly #recipients: Recipients | undefined
  #neverAborted: AbortSignal | undefined

  constructor(from: Member<M>, data: D, how: MessageHow, reply: Reply<D>, recipients: Recipients | undefined) {
    this.from = from
    this.data = data
    this.how = how
    this.reply = reply
    this.#recipients = recipients
    Object.freeze(this)
  }

  get signal(): AbortSignal {
    return this.#recipients?.request.signal ?? (this.#neverAborted ??= new AbortController().signal)
  }

  /** Undefined unless the value is a request to this member alone. It is static, to be out of the user's sight. */
  static recipientsOf(value: unknown): Recipients | undefined {
    return value instanceof ReceivedMessage ? value.#recipients : undefined
  }
}
