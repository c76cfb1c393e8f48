/** Measures how long this member has stalled while a request may have waited. It has no timer of its own. */
import type { DirectCommand } from './commands.ts'

/** Stands for a stall that peers may have taken for a crash. That fails their calls, however long their timeouts are. */
export const REMOVAL_MS: number = 2_147_483_648

export class Stalls {
  readonly #post: (command: DirectCommand, afterDrain?: boolean) => void
  #isWatched = false
  #hasStarted = false
  #totalMs = 0
  #caughtUpMs = 0

  constructor(post: (command: DirectCommand, afterDrain?: boolean) => void) {
    this.#post = post
  }

  /** For a request that is read now. It may have arrived at any time since the socket was last read empty. */
  get mark(): number {
    return this.#caughtUpMs
  }

  msSince(mark: number): number {
    return this.#totalMs - mark
  }

  /** Until this is called, no stall is reported. */
  watch(): void {
    if (this.#hasStarted && !this.#isWatched) this.#post({ type: 'watch-stalls' })
    this.#isWatched = true
  }

  onStarted(): void {
    this.#hasStarted = true
    if (this.#isWatched) this.#post({ type: 'watch-stalls' })
  }

  onStalled(forMs: number): void {
    this.#totalMs += forMs
    this.#post({ type: 'caught-up', totalMs: this.#totalMs }, true)
  }

  onCaughtUp(totalMs: number): void {
    this.#caughtUpMs = totalMs
  }
}
