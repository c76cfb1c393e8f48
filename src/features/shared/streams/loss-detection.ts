import { type RoundTrip, withSample } from '../../../protocol/detection/round-trip.ts'
import { type Instant, later } from '../../../protocol/types.ts'
import { MAX_ACK_DELAY_MS } from './limits.ts'

/** For a peer that neither this stream nor the failure detector has measured. */
const INITIAL_ROUND_TRIP: RoundTrip = { smoothedMs: 32, variationMs: 16 }
const GRANULARITY_MS = 1

/** Below this, a busy event loop is likelier than a loss. */
const MIN_PROBE_TIMEOUT_MS = 25
/** Half the rate at which Linux refills a peer's ICMP budget. */
const MAX_PROBE_TIMEOUT_MS = 2000
/** Enough attempts that 20 % loss does not look like seconds without progress. */
const MAX_LOSSY_PROBE_TIMEOUT_MS = 400
/** How long after a loss the path counts as lossy. */
const LOSSY_MS = 10_000

/** Decides when a packet is lost, and when a silent peer is probed (RFC 9002, sections 5 and 6). */
export class LossDetection {
  #roundTrip: RoundTrip | undefined
  #latestMs = 0
  #packetThreshold = 3
  #timeThreshold = 9 / 8
  #lastLossAt = -Infinity

  constructor(roundTrip: RoundTrip | undefined) {
    this.#roundTrip = roundTrip
  }

  /** How long an acknowledgement may take before the first probe. */
  get probeTimeoutMs(): number {
    const { smoothedMs, variationMs } = this.#roundTrip ?? INITIAL_ROUND_TRIP
    return Math.max(MIN_PROBE_TIMEOUT_MS, smoothedMs + Math.max(GRANULARITY_MS, 4 * variationMs) + MAX_ACK_DELAY_MS)
  }

  onSample(sampleMs: number, ackDelayMs: number): void {
    this.#latestMs = sampleMs
    this.#roundTrip = withSample(this.#roundTrip, Math.max(0, sampleMs - Math.min(ackDelayMs, MAX_ACK_DELAY_MS)))
  }

  onLoss(now: Instant): void {
    this.#lastLossAt = now
  }

  isLossy(at: Instant): boolean {
    return at - this.#lastLossAt < LOSSY_MS
  }

  /** The path reorders packets. From now on only time declares a loss, and later than before. */
  onSpuriousLoss(): void {
    this.#packetThreshold = Infinity
    this.#timeThreshold = Math.min(3, this.#timeThreshold + 1 / 4)
  }

  /** When a packet counts as lost, given that one sent `overtakenBy` packets later has been acknowledged. */
  lostAt(sentAt: Instant, overtakenBy: number): Instant {
    if (overtakenBy >= this.#packetThreshold) return sentAt
    const { smoothedMs } = this.#roundTrip ?? INITIAL_ROUND_TRIP
    return later(sentAt, Math.max(GRANULARITY_MS, this.#timeThreshold * Math.max(smoothedMs, this.#latestMs)))
  }

  /**
   * When to probe, after so many unanswered probes.
   *
   * On a path without recent loss, silence means a stall or a crash, so the backoff is steeper than the RFC's. Linux
   * sends each peer only six ICMP errors at once, and the failure detector needs them to find a crash quickly.
   */
  probeAt(lastSentAt: Instant, unansweredProbes: number): Instant {
    const isLossy = this.isLossy(lastSentAt)
    let timeoutMs = this.probeTimeoutMs
    const limitMs = Math.min(
      MAX_PROBE_TIMEOUT_MS,
      isLossy ? Math.max(MAX_LOSSY_PROBE_TIMEOUT_MS, 2 * timeoutMs) : Infinity,
    )
    for (let probe = 0; probe < unansweredProbes && timeoutMs < limitMs; probe++) timeoutMs *= isLossy ? 2 : 4
    return later(lastSentAt, Math.min(timeoutMs, limitMs))
  }
}
