/** Records when each observer saw each member with a flag, such as `busy` or `indirect`. Hosts are identified by number. */

export interface FlagPeriod {
  readonly observer: number
  readonly subject: number
  readonly fromMs: number
  /** Infinite while the period lasts. */
  toMs: number
}

const MAX_PERIODS = 500_000

export class FlagPeriods {
  /** Bound: {@link MAX_PERIODS}. */
  readonly all: FlagPeriod[] = []
  /** Keys: observer, subject. */
  readonly #open = new Map<number, Map<number, FlagPeriod>>()

  record(observer: number, subject: number, isSet: boolean, nowMs: number): void {
    const open = this.#open.get(observer)
    const current = open?.get(subject)
    if (current !== undefined && !isSet) {
      current.toMs = nowMs
      open?.delete(subject)
    } else if (current === undefined && isSet && this.all.length < MAX_PERIODS) {
      const period = { observer, subject, fromMs: nowMs, toMs: Infinity }
      this.all.push(period)
      this.#open.set(observer, (open ?? new Map()).set(subject, period))
    }
  }

  /** The observer's member has ended. */
  close(observer: number, nowMs: number): void {
    for (const period of this.#open.get(observer)?.values() ?? []) period.toMs = nowMs
    this.#open.delete(observer)
  }
}
