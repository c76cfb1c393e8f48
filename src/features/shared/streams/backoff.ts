import { type Instant, later } from '../../../protocol/types.ts'
import type { LossDetection } from './loss-detection.ts'

/** The shortest time between an early probe and the probe before it. */
const EARLY_PROBE_MS = 50

/** A peer that has ignored probes for this long is silent. That takes several, so packet loss alone rarely explains it. */
const SILENT_AFTER_MS = 100

/**
 * When a peer that has missed an acknowledgement is probed.
 *
 * Regular probes back off steeply, to leave a crashed peer's ICMP budget to the failure detector. Early probes fill the
 * pauses whenever there is a new reason to try, and end as soon as one finds the peer's port closed.
 */
export class Backoff {
  readonly #lossDetection: LossDetection
  #unanswered = 0
  #isRefused = false
  /** The latest reason to try; infinite while one lasts. */
  #hintAt = -Infinity
  #silentSince = 0
  #lastProbeAt = 0 as Instant

  constructor(lossDetection: LossDetection) {
    this.#lossDetection = lossDetection
  }

  /** Regular probes since the last acknowledgement. */
  get unanswered(): number {
    return this.#unanswered
  }

  get isRefused(): boolean {
    return this.#isRefused
  }

  /** For how long probes have gone out without any packet coming back. */
  get silentMs(): number {
    return this.#unanswered === 0 ? 0 : Math.max(0, this.#lastProbeAt - this.#silentSince)
  }

  get isSilent(): boolean {
    return this.#isRefused || this.silentMs >= Math.max(SILENT_AFTER_MS, this.#lossDetection.probeTimeoutMs)
  }

  /** Each pause is as long as the hint is old, so they double. */
  get earlyProbeAt(): Instant {
    if (this.#unanswered === 0 || this.#isRefused) return Infinity as Instant
    const pauseMs = Math.max(EARLY_PROBE_MS, this.#lossDetection.probeTimeoutMs, this.#lastProbeAt - this.#hintAt)
    return later(this.#lastProbeAt, pauseMs)
  }

  onProbe(kind: 'regular' | 'early', now: Instant): void {
    if (this.#unanswered === 0) this.#silentSince = now
    if (kind === 'regular') this.#unanswered++
    this.#lastProbeAt = now
  }

  /** Early probes start over, and do not back off before `until`. */
  hint(until: Instant): void {
    this.#hintAt = Math.max(this.#hintAt, until)
  }

  onPeerAlive(now: Instant): void {
    this.#isRefused = false
    this.#silentSince = now
    this.hint(now)
  }

  /** The refused probe has cost an ICMP error, so it replaces a regular one. */
  onRefused(): void {
    if (this.#unanswered === 0 || this.#isRefused) return
    this.#isRefused = true
    this.#unanswered++
  }

  reset(): void {
    this.#unanswered = 0
    this.#isRefused = false
  }
}
