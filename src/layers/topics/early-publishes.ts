import type { ClientContext } from '../../client/client.ts'
import { PEER_QUEUE_LIMIT } from '../streams/limits.ts'

type EarlyContext = Pick<ClientContext<unknown, unknown>, 'lifecycle' | 'surroundings'>

/** The calls of `publish()` that wait for the socket while `start()` is under way. */
export class EarlyPublishes {
  readonly #context: EarlyContext
  /** Oldest first. Bound: {@link PEER_QUEUE_LIMIT}, so that a subscriber's queue can take them all. */
  #calls: (() => void)[] = []
  #bytes = 0

  constructor(context: EarlyContext) {
    this.#context = context
  }

  /** User code can run between the bind and {@link release}, and must not overtake the calls that wait. */
  get mustWait(): boolean {
    return this.#bytes > 0 || this.#context.lifecycle.isOpening
  }

  /** Settles as `publish` does, which is called at the release. Throws if there is no room. */
  add(bytes: number, publish: () => Promise<void>): Promise<void> {
    if (this.#bytes + bytes > PEER_QUEUE_LIMIT) {
      const problem = `no more than ${PEER_QUEUE_LIMIT} bytes of messages can wait for its socket`
      throw this.#context.lifecycle.error(`${problem}; await start() or each publish()`)
    }
    this.#bytes += bytes
    return new Promise((resolve) => this.#calls.push(() => resolve(publish())))
  }

  /** The socket is bound, or the start has failed. */
  release(): void {
    if (this.#bytes === 0) return
    this.#context.surroundings.handedOver()
    // The list may grow meanwhile.
    for (const call of this.#calls) call()
    this.#calls = []
    this.#bytes = 0
  }
}
