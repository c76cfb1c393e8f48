/** The CPU time of a process. Code takes no virtual time, so only faults that stand for computation use any. */
export class CpuMeter {
  readonly #clock: { readonly nowMs: number }
  /** Includes the part that is still to come. */
  #totalMs = 0
  #busyUntilMs = 0

  constructor(clock: { readonly nowMs: number }) {
    this.#clock = clock
  }

  get usedMs(): number {
    return this.#totalMs - Math.max(0, this.#busyUntilMs - this.#clock.nowMs)
  }

  /** Uses one core from now on for that long. Periods that overlap count once. */
  use(forMs: number): void {
    const { nowMs } = this.#clock
    this.#totalMs += Math.max(0, nowMs + forMs - Math.max(nowMs, this.#busyUntilMs))
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs + forMs)
  }
}
