/**
 * How many open calls a peer is known to handle. It has no clock and no I/O.
 *
 * A burst is sent before any of its replies arrives, so failures would show too late that the pool needs all its peers.
 */
import { NEEDED_FOR_MS } from './comparison.ts'

/** A try's `load` is the number of open calls at its start, itself included. */
export class Capacity {
  /** The highest load of a successful try. */
  #proven = 1
  /** Until then, no higher load is tested. */
  #heldUntil = -Infinity

  /** One call more than is proven, so that the limit can grow. */
  limitAt(now: number): number {
    return this.wasExceeded(now) ? this.#proven : this.#proven + 1
  }

  /** Whether a try has recently failed at a load that is not proven. */
  wasExceeded(now: number): boolean {
    return now < this.#heldUntil
  }

  onSuccess(load: number): void {
    this.#proven = Math.max(this.#proven, load)
  }

  onFailure(load: number, now: number): void {
    if (load > this.#proven) this.#heldUntil = now + NEEDED_FOR_MS
  }
}
