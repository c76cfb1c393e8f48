/** The client of one process and endpoint. It is opened at its first use, and again if that has failed. */
import { Pending } from '../../client/pending.ts'
import { inStartContext, type Surroundings } from '../../surroundings.ts'

export interface ClientLifecycle<Client> {
  readonly surroundings: Surroundings
  readonly open: () => Client | PromiseLike<Client>
  readonly close: (client: Client) => unknown
  /** After so long an `open` counts as failed, or one that hangs would keep its peer unusable for ever. */
  readonly openTimeoutMs: number | undefined
  readonly timeoutError: () => Error
  readonly onError: (callback: 'open' | 'close', cause: unknown) => void
}

export class LazyClient<Client> {
  readonly #lifecycle: ClientLifecycle<Client>
  #opening: Pending<Client> | undefined

  constructor(lifecycle: ClientLifecycle<Client>) {
    this.#lifecycle = lifecycle
  }

  get(): Promise<Client> {
    return (this.#opening ?? this.#open()).promise
  }

  /** Call it once, after the last use. A client that is still opening is closed when it is ready. Never rejects. */
  async close(): Promise<void> {
    const opening = this.#opening
    this.#opening = undefined
    if (opening?.isSettled === true) await this.#close(await opening.promise)
    else opening?.reject(undefined)
  }

  #open(): Pending<Client> {
    const { surroundings, open, openTimeoutMs, timeoutError, onError } = this.#lifecycle
    const onRejected = (cause: unknown): void => {
      if (this.#opening !== opening) return
      this.#opening = undefined
      onError('open', cause)
    }
    const opening = new Pending<Client>(
      surroundings,
      { timeoutMs: openTimeoutMs, unref: true, onRejected },
      timeoutError,
    )
    this.#opening = opening
    this.#detached(open).then(
      (client) => (opening.isSettled ? this.#close(client) : opening.resolve(client)),
      (cause: unknown) => opening.reject(cause),
    )
    return opening
  }

  async #close(client: Client): Promise<void> {
    const { close, onError } = this.#lifecycle
    await this.#detached(() => close(client)).catch((cause: unknown) => onError('close', cause))
  }

  /** A client outlives the call that first needs it, and must not keep that call's async context. */
  #detached<Value>(callback: () => Value | PromiseLike<Value>): Promise<Value> {
    return new Promise((resolve) => {
      inStartContext(this.#lifecycle.surroundings, () => resolve((async () => callback())()))
    })
  }
}
