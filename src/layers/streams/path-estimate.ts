import type { Instant } from '../../protocol/types.ts'

/** Above one, so that a flight can grow. The excess waits in a queue once the path is full. */
const ROUND_TRIP_GAIN = 1.5

/** As in slow start, an acknowledged byte makes room for at most two. */
const MAX_GROWTH = 2

/** What one stream's path carries without a long queue: its delivery rate times its base round trip, as in BBR. */
export class PathEstimate {
  readonly #slackMs: number
  #fastestMs = Infinity
  #baseMs = 0
  /** When a segment first left with little ahead of it. */
  #clearAt = Infinity
  #deliveredBytes = 0
  #deliveredAt = 0

  /** `slackMs` covers delayed acknowledgements and the event loops at both ends. */
  constructor(slackMs: number) {
    this.#slackMs = slackMs
  }

  /** The round trip without this member's own queue. */
  get baseMs(): number {
    return this.#baseMs
  }

  /** A moving sum of what was delivered in little more than a base round trip. It is zero after a pause as long. */
  capacityBytes(now: Instant): number {
    return this.#deliveredBytes * Math.max(0, 1 - (now - this.#deliveredAt) / this.#periodMs)
  }

  /** The bytes are scaled to what the period would carry at their pace, as in FAST TCP. */
  onDelivered(bytes: number, tookMs: number, now: Instant): void {
    this.#deliveredBytes = this.capacityBytes(now) + bytes * Math.min(MAX_GROWTH, this.#periodMs / tookMs)
    this.#deliveredAt = now
  }

  onClearUplink(now: Instant): void {
    this.#clearAt = Math.min(this.#clearAt, now)
  }

  /**
   * A stream that opens behind a standing queue would take it for its path, and add to it. Until one of its segments
   * has found the uplink clear, its base is therefore at most `longestBaseMs`, that of the other streams.
   */
  onRoundTrip(sentAt: Instant, tookMs: number, longestBaseMs: number): void {
    this.#fastestMs = Math.min(this.#fastestMs, tookMs)
    const limitMs = sentAt >= this.#clearAt ? Infinity : Math.max(this.#baseMs, longestBaseMs)
    this.#baseMs = Math.min(this.#fastestMs, limitMs)
  }

  get #periodMs(): number {
    return ROUND_TRIP_GAIN * this.#baseMs + this.#slackMs
  }
}
