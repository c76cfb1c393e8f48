/** Sizes the budget by the wait for a CPU, and reports overload that lasts. */
import type { Outbox } from '../outbox.ts'
import type { Instant } from '../types.ts'
import type { Budget } from './budget.ts'
import { CpuWait } from './cpu-wait.ts'

/** A rolling restart or a heal is over sooner. */
const WARN_AFTER_MS = 20_000

/** The estimate falls to 0 whenever holding back has worked, so an episode ends only after so long without overload. */
export const OVER_AFTER_MS = 10_000

interface Episode {
  readonly since: Instant
  readonly heldBackBeforeMs: number
  lastAt: Instant
  isReported: boolean
}

export interface OverloadParts {
  readonly budget: Budget
  readonly outbox: Outbox
}

export class Overload {
  readonly #parts: OverloadParts
  readonly #cpuWait: CpuWait
  #episode: Episode | undefined
  #shortAt = -Infinity

  constructor(parts: OverloadParts, measureWait: (lateMs: number) => number) {
    this.#parts = parts
    this.#cpuWait = new CpuWait(measureWait)
  }

  /** Whether a shortage of CPU can explain a removal that arrives now. */
  isShortOfCpu(now: Instant): boolean {
    return now - this.#shortAt <= OVER_AFTER_MS
  }

  onWakeUp(lateMs: number, now: Instant): void {
    const { budget, outbox } = this.#parts
    const cpuWaitMs = this.#cpuWait.onWakeUp(lateMs, now)
    budget.setCpuWait(cpuWaitMs, now)
    budget.shortOfCpuSince = this.#cpuWait.shortSince
    if (budget.shortOfCpuSince !== undefined) this.#shortAt = now
    if (cpuWaitMs === 0) return
    if (this.#episode === undefined || now - this.#episode.lastAt > OVER_AFTER_MS) {
      this.#episode = { since: now, heldBackBeforeMs: budget.heldBackMs, lastAt: now, isReported: false }
    }
    const episode = this.#episode
    episode.lastAt = now
    const forMs = now - episode.since
    if (episode.isReported || forMs < WARN_AFTER_MS || budget.heldBackMs === episode.heldBackBeforeMs) return
    episode.isReported = true
    outbox.tell({ type: 'overload', forMs, cpuWaitMs })
  }
}
