/** Listens to each caller's signal once. Many calls share a shutdown signal, and Node warns of a leak at its eleventh listener. */
export class SharedSignals {
  /** Bound: the open calls. */
  readonly #handlers = new Map<AbortSignal, Set<() => void>>()

  readonly #onAbort = ({ target }: Event): void => {
    for (const handler of this.#handlers.get(target as AbortSignal) ?? []) handler()
  }

  /** Returns how to take the handler back. */
  onAbort(signal: AbortSignal, handler: () => void): () => void {
    const handlers = this.#handlers.get(signal) ?? new Set()
    if (handlers.size === 0) signal.addEventListener('abort', this.#onAbort)
    this.#handlers.set(signal, handlers.add(handler))
    return () => {
      handlers.delete(handler)
      if (handlers.size > 0) return
      this.#handlers.delete(signal)
      signal.removeEventListener('abort', this.#onAbort)
    }
  }
}
