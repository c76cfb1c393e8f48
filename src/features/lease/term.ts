import { getMaxListeners, setMaxListeners } from 'node:events'
import { aborted } from 'node:util'
import type { RollcallError } from '../../errors.ts'

/** A term as its job sees it. Its signal is never late, although timers are after a pause and in synchronous code. */
export class Term {
  readonly token: number
  readonly signal: AbortSignal
  /** Whether a handler has been called for it. */
  isAnnounced = false
  /** The handlers that have been called for it. */
  readonly handlers: WeakSet<object> = new WeakSet()
  /** One of them has been removed. A handler that is added later probably replaces it, while its job still runs. */
  hasLostHandler = false
  readonly #controller = new AbortController()
  #reason: RollcallError | undefined

  /** Until the term has ended, each read of the signal calls `checkClocks`, which may call {@link Term.end}. */
  constructor(token: number, checkClocks: () => void) {
    this.token = token
    const reason = (): RollcallError | undefined => {
      if (this.#reason === undefined) checkClocks()
      return this.#reason
    }
    const throwIfAborted = (): void => {
      if (reason() !== undefined) throw this.#reason
    }
    // Node asserts that no source of a combined signal is aborted, so the source must not have these getters.
    const signal = AbortSignal.any([this.#controller.signal])
    // Node never collects a combined signal that has listeners, unless the first of them is a weak one.
    void aborted(signal, this)
    // That listener must not count against the job's. Bun has a limit for signals, and Node has none.
    if (getMaxListeners(signal) > 0) setMaxListeners(getMaxListeners(signal) + 1, signal)
    this.signal = Object.defineProperties(signal, {
      aborted: { get: () => reason() !== undefined, configurable: true },
      reason: { get: reason, configurable: true },
      throwIfAborted: { value: throwIfAborted, configurable: true, writable: true },
    })
  }

  /** Shows in the signal at once, but calls no listener. The first reason stands. */
  end(reason: RollcallError): void {
    this.#reason ??= reason
  }

  /** Calls the signal's listeners. */
  dispatchEnd(): void {
    this.#controller.abort(this.#reason)
  }
}
