import type { ClientContext } from '../../cluster/client/client.ts'
import { RollcallError } from '../../errors.ts'

/** What a call of `publish()` waits for. */
export type Gates = readonly Promise<unknown>[]

export const NO_GATES: Gates = []

const RESOLVED = Promise.resolve()

interface Group {
  readonly gates: Gates
  readonly done: Promise<void>
  calls: number
}

/**
 * The calls of `publish()` that wait. Consecutive calls behind the same gates share one promise, since a promise for
 * each would take more memory than a small message.
 */
export class WaitingCalls {
  readonly #keepAlive: ClientContext<unknown, unknown>['keepAlive']
  /** Key: topic. Bound: the service's own calls. */
  readonly #topics = new Map<string, { calls: number; latest: Group | undefined }>()

  constructor({ keepAlive }: Pick<ClientContext<unknown, unknown>, 'keepAlive'>) {
    this.#keepAlive = keepAlive
  }

  count(topic: string): number {
    return this.#topics.get(topic)?.calls ?? 0
  }

  /** Resolves once all gates have, or rejects with the first that does. */
  add(topic: string, gates: Gates): Promise<void> {
    if (gates.length === 0) return RESOLVED
    const waiting = this.#topics.getOrInsertComputed(topic, () => ({ calls: 0, latest: undefined }))
    if (waiting.latest === undefined || !areSame(waiting.latest.gates, gates)) {
      const end = (): void => {
        waiting.calls -= group.calls
        if (waiting.latest === group) waiting.latest = undefined
        if (waiting.calls === 0) this.#topics.delete(topic)
      }
      const fail = (error: unknown): never => {
        end()
        // Load must not crash a caller that ignores the promise. That one has the warning.
        if (error instanceof RollcallError && error.code === 'ROLLCALL_OVERFLOW') group.done.catch(() => {})
        throw error
      }
      const group: Group = { gates, calls: 0, done: this.#keepAlive(Promise.all(gates)).then(end, fail) }
      waiting.latest = group
    }
    waiting.calls++
    waiting.latest.calls++
    return waiting.latest.done
  }
}

function areSame(one: Gates, other: Gates): boolean {
  return one.length === other.length && one.every((gate, index) => gate === other[index])
}
