import type { Instant } from '../../../protocol/types.ts'
import { MAX_CREDIT } from './limits.ts'

/** Three times the RFC's, so that 100 kB take two flights. With more than a few peers, their credit is the lower limit. */
const INITIAL_WINDOW = 32
const MINIMUM_WINDOW = 2

/** NewReno congestion control (RFC 9002, section 7), counted in datagrams. */
export class NewReno {
  #window = INITIAL_WINDOW
  #slowStartThreshold = Infinity
  #recoveryStart = -Infinity
  #windowBeforeLoss = INITIAL_WINDOW

  get window(): number {
    return Math.floor(this.#window)
  }

  /** `inFlight` is the number before this acknowledgement: a window that is not in use must not grow. */
  onAcknowledged(sentAt: Instant, inFlight: number): void {
    if (sentAt < this.#recoveryStart || 2 * inFlight < this.window) return
    const growth = this.#window < this.#slowStartThreshold ? 1 : 1 / this.#window
    this.#window = Math.min(MAX_CREDIT, this.#window + growth)
  }

  /** Halves the window, once per round trip. */
  onLost(sentAt: Instant, now: Instant): void {
    if (sentAt < this.#recoveryStart) return
    this.#recoveryStart = now
    this.#windowBeforeLoss = this.#window
    this.#window = this.#slowStartThreshold = Math.max(MINIMUM_WINDOW, this.#window / 2)
  }

  /** The packet was only reordered: slow start may regain the old window. */
  onSpuriousLoss(): void {
    this.#slowStartThreshold = Math.max(this.#slowStartThreshold, this.#windowBeforeLoss)
  }

  onPersistentCongestion(): void {
    this.#window = MINIMUM_WINDOW
  }

  /** An old window says nothing about the path, and would leave in one burst (RFC 5681, section 4.1). */
  onIdle(): void {
    this.#window = Math.min(this.#window, INITIAL_WINDOW)
  }
}
