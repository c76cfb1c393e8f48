import type { Turn } from './core.ts'

/**
 * Runs one command at a time, the oldest first. A blocked command keeps its place, so an item goes to the client that has waited
 * longest, as in Redis. The package's own queue reverses the clients that it wakes.
 */
export class TurnQueue {
  /** Sorted by ticket. Bound: one for each connection. */
  readonly #waiting: { readonly ticket: number; readonly grant: (turn: Turn) => void }[] = []
  #nextTicket = 0
  #isTaken = false

  waitTurn(): Promise<Turn> {
    return this.#wait(this.#nextTicket++)
  }

  #wait(ticket: number): Promise<Turn> {
    return new Promise((grant) => {
      const place = this.#waiting.findLastIndex((other) => other.ticket < ticket) + 1
      this.#waiting.splice(place, 0, { ticket, grant })
      if (!this.#isTaken) this.#grantNext()
    })
  }

  #grantNext(): void {
    const next = this.#waiting.shift()
    this.#isTaken = next !== undefined
    next?.grant({
      release: () => this.#grantNext(),
      suspend: async (until) => {
        this.#grantNext()
        await until
        return this.#wait(next.ticket)
      },
    })
  }
}
