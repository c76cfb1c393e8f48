/**
 * Requests that wait in the inbox behind their caller's earlier messages.
 *
 * The stream has long acknowledged them, so without a notice the caller could not tell this wait from a handler that
 * never replies. The notices come from the service's own event loop, and so prove that its handlers are running.
 */
import { Queue } from '../../../protocol/tools/queue.ts'
import type { Surroundings, Timer } from '../../../runtime/surroundings.ts'

/** Several notices fit into the default timeout of a request, so losing one does no harm. */
export const NOTICE_INTERVAL_MS = 200

export class QueuedRequests {
  readonly #surroundings: Pick<Surroundings, 'timer'>
  readonly #notify: (name: string, oldest: number) => void
  /** The requests' numbers, oldest first. Key: the caller's name. Bound: the inbox's. */
  readonly #numbers = new Map<string, Queue<number>>()
  #timer: Timer | undefined

  constructor(surroundings: Pick<Surroundings, 'timer'>, notify: (name: string, oldest: number) => void) {
    this.#surroundings = surroundings
    this.#notify = notify
  }

  add(name: string, number: number): void {
    const known = this.#numbers.get(name)
    const numbers = known ?? new Queue<number>()
    numbers.push(number)
    this.#numbers.set(name, numbers)
    this.#timer ??= this.#schedule()
    // Slow handlers may have used up most of its timeout before the request was read.
    if (known === undefined) this.#notify(name, number)
  }

  /** That caller's oldest request has reached its handler. */
  shift(name: string): void {
    this.#numbers.get(name)?.shift()
  }

  end(): void {
    this.#timer?.cancel()
  }

  #schedule(): Timer {
    const notifyAll = (): void => {
      for (const [name, { first }] of this.#numbers) {
        if (first === undefined) this.#numbers.delete(name)
        else this.#notify(name, first)
      }
      this.#timer = this.#numbers.size === 0 ? undefined : this.#schedule()
    }
    return this.#surroundings.timer(NOTICE_INTERVAL_MS, notifyAll, { unref: true })
  }
}
