/** What this member knows of its machine: when it was suspended, and when it was short of CPU. */
import { OVER_AFTER_MS } from '../../../protocol/overload/overload.ts'
import type { Instant } from '../../../protocol/types.ts'
import { type Evidence, STARVED, SUSPENDED } from './codec.ts'

const MOST_PERIODS = 32

interface Period {
  until: Instant
  forMs: number
}

export class Conditions {
  /** Both oldest first. Bound: {@link MOST_PERIODS} each. */
  readonly #suspends: Period[] = []
  readonly #shortages: Period[] = []

  onSuspend(forMs: number, now: Instant): void {
    append(this.#suspends, { until: now, forMs })
  }

  onShortage(since: number, now: Instant): void {
    const latest = this.#shortages.at(-1)
    if (latest === undefined || since - latest.until > OVER_AFTER_MS)
      return append(this.#shortages, { until: now, forMs: now - since })
    latest.forMs += now - latest.until
    latest.until = now
  }

  /** `name` is this member's. */
  evidence(name: string): readonly Evidence[] {
    const items = (cause: string, periods: readonly Period[]): readonly Evidence[] =>
      periods.map(({ until, forMs }) => ({
        atMs: Math.round(until),
        name,
        cause,
        accusers: [],
        forMs: Math.round(forMs),
      }))
    return [...items(SUSPENDED, this.#suspends), ...items(STARVED, this.#shortages)]
  }
}

function append(periods: Period[], period: Period): void {
  if (periods.push(period) > MOST_PERIODS) periods.shift()
}
