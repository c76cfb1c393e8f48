/** Runs `open` and `close` for one client. It is opened at its first use, and again if that has failed. */
import { Pending } from '../../cluster/client/pending.ts'
import { inStartContext, type Surroundings } from '../../runtime/surroundings.ts'
import { hungCallbackError, type PoolName } from './errors.ts'

/**
 * The least time that each callback gets. A hung `open` must not keep its peer unusable, although later calls can use a client
 * that was too slow for the first. A hung `close` must not block a shutdown.
 */
const PATIENCE_MS = { open: 30_000, close: 10_000 } as const

export interface ClientLifecycle<Client> {
  readonly surroundings: Surroundings
  readonly poolName: PoolName
  readonly open: () => Client | PromiseLike<Client>
  readonly close: (client: Client) => unknown
  /** The pool's limit for a try. */
  readonly timeoutMs: number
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
    const { open, onError } = this.#lifecycle
    const opening = this.#pending<Client>('open', (cause) => {
      if (this.#opening !== opening) return
      this.#opening = undefined
      onError('open', cause)
    })
    this.#opening = opening
    this.#detached(open).then(
      (client) => (opening.isSettled ? this.#close(client) : opening.resolve(client)),
      (cause: unknown) => opening.reject(cause),
    )
    return opening
  }

  async #close(client: Client): Promise<void> {
    const { close, onError } = this.#lifecycle
    const closing = this.#pending<unknown>('close')
    this.#detached(() => close(client)).then(
      (result) => closing.resolve(result),
      (cause: unknown) => closing.reject(cause),
    )
    await closing.promise.catch((cause: unknown) => onError('close', cause))
  }

  #pending<Value>(callback: 'open' | 'close', onRejected?: (cause: unknown) => void): Pending<Value> {
    const { surroundings, poolName, timeoutMs } = this.#lifecycle
    const limitMs = Math.max(PATIENCE_MS[callback], timeoutMs)
    const options = { timeoutMs: limitMs === Infinity ? undefined : limitMs, unref: true, onRejected }
    return new Pending(surroundings, options, () => hungCallbackError(poolName, limitMs))
  }

  /** A client outlives the call that first needs it, and must not keep that call's async context. */
  #detached<Value>(callback: () => Value | PromiseLike<Value>): Promise<Value> {
    return new Promise((resolve) => {
      inStartContext(this.#lifecycle.surroundings, () => resolve(Promise.try(callback)))
    })
  }
}
