/**
 * Carries a member's requests and messages to itself, in place of the network.
 *
 * They arrive in a later iteration of the event loop, as a peer's do. In a microtask, a loop of requests would keep the
 * socket from being read, and a simulation's time from passing. Each is announced by an event of the layer, so that
 * what its handler calls takes effect when that handler returns.
 */
import type { ClientContext } from '../../../cluster/client/client.ts'
import type { Timer } from '../../../runtime/surroundings.ts'
import type { DirectCommand } from './commands.ts'

/** The duration of an iteration where it takes no time by itself, as in the simulator. */
const ITERATION_MS = 0.05

type Parts = Pick<ClientContext<unknown, DirectCommand>, 'surroundings' | 'post'>

export class LocalRequests {
  readonly #parts: Parts
  /** Oldest first. Key: id. Bound: the service's own calls. */
  readonly #waiting = new Map<number, Timer>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  get ids(): readonly number[] {
    return [...this.#waiting.keys()]
  }

  add(id: number): void {
    const { surroundings, post } = this.#parts
    const announce = (): void => post({ type: 'local', id })
    const timer = surroundings.immediate?.(announce) ?? surroundings.timer(ITERATION_MS, announce, { unref: false })
    this.#waiting.set(id, timer)
  }

  /** False if it has been removed already. */
  delete(id: number): boolean {
    this.#waiting.get(id)?.cancel()
    return this.#waiting.delete(id)
  }
}
