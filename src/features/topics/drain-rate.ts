import type { Instant } from '../../protocol/types.ts'
import { BACKLOG_MS, CREDIT_LIFETIME_MS } from '../shared/streams/limits.ts'

/** A moving estimate of the bytes that one subscriber acknowledges in {@link BACKLOG_MS}. */
export class DrainRate {
  #bytes = 0
  #updatedAt = 0

  bytes(now: Instant): number {
    const ageMs = now - this.#updatedAt
    // The next burst may be for another handler.
    return ageMs > CREDIT_LIFETIME_MS ? 0 : (this.#bytes * BACKLOG_MS) / (BACKLOG_MS + ageMs)
  }

  add(bytes: number, now: Instant): void {
    this.#bytes = this.bytes(now) + bytes
    this.#updatedAt = now
  }
}
