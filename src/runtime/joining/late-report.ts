/**
 * Reports once why a member has still not joined. The warning of `start()` is normal in a cold start, and its cause may
 * have changed since, as when a name has begun to resolve. This sends nothing, and sets no timer.
 */
import type { Endpoint } from '../endpoint.ts'
import type { Warnings } from '../warnings.ts'
import { joinFailure, type JoinFailureParts } from './join-failure.ts'
import { SilentSeeds } from './silent-seeds.ts'

const REPORT_AFTER_MS = 120_000

interface LateReportParts extends JoinFailureParts {
  readonly warnings: Warnings
}

export class LateReport {
  /** Its own, since a port that refused during `start()` may have opened. */
  readonly silentSeeds: SilentSeeds
  readonly #parts: LateReportParts
  readonly #endpoint: Endpoint
  #since: number

  constructor(parts: LateReportParts, endpoint: Endpoint) {
    this.#parts = parts
    this.#endpoint = endpoint
    this.#since = parts.surroundings.now()
    this.silentSeeds = new SilentSeeds(parts.seeds, endpoint, parts.options.observe)
  }

  /** Judges the seed round that has just ended. Returns whether it has reported. */
  review(): boolean {
    const { surroundings, warnings } = this.#parts
    const now = surroundings.now()
    // Time spent waiting for a predecessor does not count against the seeds.
    if (this.#endpoint.engine.join.nameHolder !== undefined) this.#since = now
    if (now - this.#since < REPORT_AFTER_MS) return false
    warnings.warn({ kind: 'still-alone' }, () =>
      joinFailure(this.#parts, this.#endpoint, this.silentSeeds, { type: 'overdue', afterMs: now - this.#since }),
    )
    return true
  }
}
