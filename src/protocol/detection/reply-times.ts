/**
 * How long replies have lately taken, over all peers, and whether any were lost. Retries follow both (P3, P5, V1).
 *
 * A peer's own round trip is not enough. In a large cluster it is sampled once in minutes, and a new peer has none.
 */
import type { Settings } from '../settings/settings.ts'
import { type RoundTrip, timeoutOf, withSample } from './round-trip.ts'

/** What a real process that has just started needs for one ack. */
const COLD_ACK_MS = 1

/** So many first pings in a row are hardly ever acked at 20 % loss. */
const LOSSLESS_AFTER = 12

/** From so many members on, their validations are a burden for a newcomer. */
const CROWD = 12

export interface ReplyTimesParts {
  readonly settings: Settings
  readonly members: { readonly size: number }
  readonly budget: { readonly graceMs: number }
}

export class ReplyTimes {
  readonly #parts: ReplyTimesParts
  #probes: RoundTrip | undefined
  #latest: { readonly peer: string; readonly tookMs: number } | undefined
  #acksSinceLoss = Infinity
  #validations: RoundTrip | undefined
  #latestValidationMs: number | undefined

  constructor(parts: ReplyTimesParts) {
    this.#parts = parts
  }

  /** When the reply of an established peer is overdue. */
  get peerMs(): number {
    const { settings, budget } = this.#parts
    return (
      (this.#probes === undefined ? 0 : Math.min(settings.probeTimeoutMs, timeoutOf(this.#probes))) + budget.graceMs
    )
  }

  /** The same for a new or returning peer. It is slower, because all members validate it at once. */
  get newcomerMs(): number {
    const { settings, members } = this.#parts
    const expectedMs = this.#validations === undefined ? members.size * COLD_ACK_MS : timeoutOf(this.#validations)
    return Math.max(this.peerMs, Math.min(settings.probeIntervalMs, expectedMs))
  }

  /** The same for a counter-ping. In a crowd that lacks CPU, the peer is almost certainly just behind. */
  get introducedMs(): number {
    const { settings, members } = this.#parts
    const isBehind = members.size >= CROWD && this.suspectMayBeBehind
    return this.newcomerMs + (isBehind ? 2 * settings.requestTimeoutMs : 0)
  }

  /** When a handshake or a request for a list is retried. */
  get requestTimeoutMs(): number {
    return Math.max(this.#parts.settings.requestTimeoutMs, this.peerMs)
  }

  /** Whether retries have lately helped. If not, a silent peer is dead or behind, and more packets would only bury it. */
  get isLossy(): boolean {
    return this.#acksSinceLoss < LOSSLESS_AFTER
  }

  /** Whether a suspect is more likely behind than unreachable: CPU is short, and no acks are lost. */
  get suspectMayBeBehind(): boolean {
    return this.#parts.budget.graceMs > 0 && !this.isLossy
  }

  /** Whether a silent newcomer is more likely behind than unlucky: many validate it, acks take time, and none are lost. */
  get newcomerMayBeBehind(): boolean {
    return this.#parts.members.size >= CROWD && this.newcomerMs >= CROWD * COLD_ACK_MS && !this.isLossy
  }

  /** A retry or a helper has got the ack that the first ping did not. */
  onLoss(): void {
    this.#acksSinceLoss = 0
  }

  /** A delay counts as far as two peers in a row show it, so that one slow peer does not hold up the retries to all. */
  onProbe(peer: string, tookMs: number): void {
    this.#acksSinceLoss++
    const before = this.#latest
    this.#latest = { peer, tookMs }
    if (before !== undefined && before.peer !== peer)
      this.#probes = withSample(this.#probes, Math.min(tookMs, before.tookMs))
  }

  /** Likewise, one newcomer that stalls does not hold up the next. */
  onValidation(tookMs: number): void {
    this.#acksSinceLoss++
    const beforeMs = this.#latestValidationMs
    this.#latestValidationMs = tookMs
    if (beforeMs === undefined) return
    this.#validations = withSample(this.#validations, Math.min(this.#parts.settings.probeIntervalMs, tookMs, beforeMs))
  }
}
