import type { Instant } from '../../../protocol/types.ts'

const MOST_SUSPENDS = 32

/** A timer can be overdue already when the engine goes to sleep. */
const OVERDUE_MS = 1000

/** The monotonic clock, plus the suspends during which it stood still. Without them, earlier evidence would seem too recent. */
export class EvidenceClock {
  /** Oldest first. Bound: {@link MOST_SUSPENDS}. */
  readonly #suspends: { readonly atMs: number; readonly forMs: number }[] = []
  #wokenAt: Instant

  constructor(now: Instant) {
    this.#wokenAt = now
  }

  /** In whole milliseconds. */
  read(instant: number): number {
    return Math.round(this.#suspends.reduce((sum, { atMs, forMs }) => (atMs <= instant ? sum + forMs : sum), instant))
  }

  onWakeUp(now: Instant): void {
    this.#wokenAt = now
  }

  /** It was a suspend if the monotonic clock has no room for it. */
  onStall(forMs: number, now: Instant): void {
    if (forMs <= now - this.#wokenAt + OVERDUE_MS) return
    if (this.#suspends.push({ atMs: Math.floor(now), forMs }) > MOST_SUSPENDS) this.#suspends.shift()
  }
}
