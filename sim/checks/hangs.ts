/** Records when a service's event loop was blocked for longer than `hungAfterMs`. Checkers judge the watchdog by it. */

/** The part of a block that lies beyond `hungAfterMs`, in virtual time. */
export interface Hang {
  /** When the block began. */
  readonly blockedMs: number
  fromMs: number
  untilMs: number
}

export class Hangs {
  /** Oldest first; the last may not have begun yet. Bound: the faults of the host. */
  readonly all: Hang[] = []
  readonly #hungAfterMs: number
  /** Of the latest block. It ends before it begins while that block is too short. */
  #latest: Hang = { blockedMs: Infinity, fromMs: Infinity, untilMs: -Infinity }

  constructor(hungAfterMs: number) {
    this.#hungAfterMs = hungAfterMs
  }

  /** `isNew`: the loop has run since the last block. The watchdog measures by its host's clock, hence `clockRate`. */
  block(nowMs: number, untilMs: number, clockRate: number, isNew: boolean): void {
    if (isNew) this.#latest = { blockedMs: nowMs, fromMs: nowMs + this.#hungAfterMs / clockRate, untilMs }
    this.#latest.untilMs = untilMs
    this.#record()
  }

  /** The host's clock runs `speedUp` times as fast as before, which moves a hang that has not begun yet. */
  drift(nowMs: number, speedUp: number): void {
    const latest = this.#latest
    if (latest.fromMs <= nowMs || latest.untilMs < nowMs) return
    latest.fromMs = nowMs + (latest.fromMs - nowMs) / speedUp
    this.#record()
  }

  #record(): void {
    const latest = this.#latest
    // SIGCONT moves the end forward, and a slower clock the beginning back.
    if (latest.fromMs > latest.untilMs && this.all.at(-1) === latest) this.all.pop()
    if (latest.fromMs <= latest.untilMs && this.all.at(-1) !== latest) this.all.push(latest)
  }
}
