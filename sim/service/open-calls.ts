/** The calls that a test has made on one process, and that have not settled. They keep the process alive. */

export interface OpenCall {
  readonly atMs: number
  /** That of a scenario's step. Undefined for `sim.call()`. */
  readonly payload: unknown
}

export class OpenCalls {
  /** Oldest first. Bound: those that the test makes. */
  readonly #calls = new Set<OpenCall>()
  #sinceMs = 0

  get oldest(): OpenCall | undefined {
    return this.#calls.values().next().value
  }

  /** Since when some call has always been open. Infinity if none is. */
  get sinceMs(): number {
    return this.#calls.size === 0 ? Infinity : this.#sinceMs
  }

  add(call: OpenCall): void {
    if (this.#calls.size === 0) this.#sinceMs = call.atMs
    this.#calls.add(call)
  }

  settle(call: OpenCall): void {
    this.#calls.delete(call)
  }
}
