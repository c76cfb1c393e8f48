/** One client, which many attempts share. It is closed after the last of them. */
import type { Surroundings, Timer } from '../../runtime/surroundings.ts'
import type { Attempt } from './attempt.ts'
import { type ClientLifecycle, LazyClient } from './lazy-client.ts'

/** How long a client stays open for callbacks that go on although their attempts have ended. */
export interface Grace {
  readonly ms: number
  readonly unref: boolean
}

export class SharedClient<Client> {
  readonly #surroundings: Surroundings
  readonly #client: LazyClient<Client>
  #attempts = 0
  /** The callbacks that have yet to settle, even if their attempt has ended. */
  #callbacks = 0
  /** Defined from the call of `close` until the client is no longer in use. */
  #closing: { grace: Grace; readonly onUnused: () => void } | undefined
  #closed: Promise<void> | undefined
  /** Until the grace ends. */
  #timer: Timer | undefined

  constructor(lifecycle: ClientLifecycle<Client>) {
    this.#surroundings = lifecycle.surroundings
    this.#client = new LazyClient(lifecycle)
  }

  /** Call {@link SharedClient.release} when the attempt ends. */
  run<Result>(attempt: Attempt<Result>, call: (client: Client, signal: AbortSignal) => Result): void {
    this.#attempts++
    this.#callbacks++
    void attempt.run(this.#client.get(), call).then(() => {
      this.#callbacks--
      this.#closeIfUnused()
    })
  }

  release(): void {
    this.#attempts--
    this.#closeIfUnused()
  }

  /** Resolves once the client is closed, and never rejects. A further call only replaces the grace. */
  close(grace: Grace): Promise<void> {
    this.#closed ??= new Promise<void>((onUnused) => (this.#closing = { grace, onUnused })).then(() =>
      this.#client.close(),
    )
    if (this.#closing !== undefined) this.#closing.grace = grace
    this.#timer?.cancel()
    this.#timer = undefined
    this.#closeIfUnused()
    return this.#closed
  }

  #closeIfUnused(): void {
    if (this.#closing === undefined || this.#attempts > 0) return
    const { grace, onUnused } = this.#closing
    const close = (): void => {
      this.#closing = undefined
      this.#timer?.cancel()
      this.#surroundings.handedOver()
      onUnused()
    }
    if (this.#callbacks === 0) close()
    else this.#timer ??= this.#surroundings.timer(grace.ms, close, { unref: grace.unref })
  }
}
