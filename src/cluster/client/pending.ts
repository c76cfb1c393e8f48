/** A promise that settles by whatever comes first: its outcome, the end of its time, or a signal. */
import { stallTimer } from '../../runtime/stall-timer.ts'
import type { Surroundings, Timer } from '../../runtime/surroundings.ts'
import { onAbort } from './signals.ts'

export interface PendingOptions {
  readonly signal?: AbortSignal | undefined
  /** Stalls of this process do not count. Default: no limit. */
  readonly timeoutMs?: number | undefined
  readonly unref: boolean
  /** Unlike a handler on the promise, it leaves the rejection unhandled. */
  readonly onRejected?: ((reason: unknown) => void) | undefined
  /** What an abort rejects with. Default: the signal's reason. */
  readonly abortError?: (reason: unknown) => unknown
}

export class Pending<Value> {
  readonly promise: Promise<Value>
  isSettled = false
  /** Called once, before the promise settles. */
  onSettled: () => void = () => {}
  readonly #surroundings: Pick<Surroundings, 'handedOver'>
  readonly #offAbort: (() => void) | undefined
  readonly #onRejected: PendingOptions['onRejected']
  readonly #timer: Timer | undefined
  #resolve!: (value: Value) => void
  #reject!: (reason: unknown) => void

  /** `late` makes the error for when the time is up. */
  constructor(surroundings: Pick<Surroundings, 'now' | 'timer' | 'handedOver'>, { signal, timeoutMs, unref, onRejected, abortError }: PendingOptions, late?: () => unknown) {
    this.#surroundings = surroundings
    this.#onRejected = onRejected
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
    if (timeoutMs !== undefined) this.#timer = stallTimer(surroundings, timeoutMs, () => this.reject(late?.()), { unref })
    this.#offAbort = signal && onAbort(signal, () => this.reject(abortError === undefined ? signal.reason : abortError(signal.reason)))
    if (signal?.aborted) this.reject(signal.reason)
  }

  resolve(value: Value): void {
    this.#settle(() => this.#resolve(value))
  }

  reject(reason: unknown): void {
    if (!this.isSettled) this.#onRejected?.(reason)
    this.#settle(() => this.#reject(reason))
  }

  #settle(outcome: () => void): void {
    if (this.isSettled) return
    this.isSettled = true
    this.#timer?.cancel()
    this.#offAbort?.()
    this.onSettled()
    this.#surroundings.handedOver()
    outcome()
  }
}
