import type { Instant } from '../../protocol/types.ts'
import { BACKLOG_MS } from './limits.ts'

/** A moving estimate of the bytes that one subscriber acknowledges in {@link BACKLOG_MS}. */
export class DrainRate {
  #bytes = 0
  #updatedAt = 0

  bytes(now: Instant): number {
    return (this.#bytes * BACKLOG_MS) / (BACKLOG_MS + now - this.#updatedAt)
  }

  add(bytes: number, now: Instant): void {
    this.#bytes = this.bytes(now) + bytes
    this.#updatedAt = now
  }
}
