/** Listens to each caller's signal once. Many calls share a shutdown signal, and Node warns of a leak at its eleventh listener. */

interface Watch {
  /** Bound: the open calls. */
  readonly handlers: Set<() => void>
  readonly listener: () => void
}

const watches = new WeakMap<AbortSignal, Watch>()

/** Calls the handler when the signal aborts, unless it has already. Returns how to take the handler back. */
export function onAbort(signal: AbortSignal | undefined, handler: () => void): (() => void) | undefined {
  if (signal === undefined || signal.aborted) return undefined
  const { handlers, listener } = watches.get(signal) ?? watch(signal)
  handlers.add(handler)
  return () => {
    if (!handlers.delete(handler) || handlers.size > 0) return
    watches.delete(signal)
    signal.removeEventListener('abort', listener)
  }
}

function watch(signal: AbortSignal): Watch {
  const handlers = new Set<() => void>()
  const listener = (): void => {
    for (const handler of handlers) handler()
  }
  signal.addEventListener('abort', listener, { once: true })
  const created = { handlers, listener }
  watches.set(signal, created)
  return created
}
