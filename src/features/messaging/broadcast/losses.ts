import type { BroadcastEvent, Loss } from './commands.ts'

type Counter = 'dropped' | 'missed' | 'evicted'

const COUNTERS: Readonly<Record<Loss, Counter>> = {
  overflow: 'dropped',
  timeout: 'dropped',
  unconfirmed: 'dropped',
  expired: 'missed',
  unidentified: 'missed',
  unhandled: 'missed',
  evicted: 'evicted',
}

/** Counts the broadcasts that are given up, and has the client warn about them. */
export class Losses {
  readonly counts: Record<Counter, number> = { dropped: 0, missed: 0, evicted: 0 }
  readonly #emit: (event: BroadcastEvent) => void

  constructor(emit: (event: BroadcastEvent) => void) {
    this.#emit = emit
  }

  add(loss: Loss, count: number): void {
    if (count === 0) return
    this.counts[COUNTERS[loss]] += count
    this.#emit({ type: 'lost', loss, count })
  }
}
