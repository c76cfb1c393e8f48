/**
 * Notices peers whose round trip is too long for `probeTimeoutMs`. Every probe of such a peer is also sent through helpers, which
 * multiplies the traffic without any other symptom.
 *
 * Loss and pauses delay single acks too, so only an unbroken series of late ones counts.
 * The ring probes one neighbour often enough at any cluster size.
 */
import type { Settings } from '../settings/settings.ts'

/** Consecutive late acks of one peer that make a finding. */
const LATE_ACKS = 10

/** With ordinary jitter, many probes time out from this share of the timeout on. */
const LATE_SHARE = 0.9

const TRACKED_LIMIT = 64

interface Series {
  readonly count: number
  readonly fastestMs: number
}

export class SlowPaths {
  /** Key: name, least recently updated first. Bound: {@link TRACKED_LIMIT}. */
  readonly #series = new Map<string, Series>()
  readonly #lateFromMs: number

  constructor({ probeTimeoutMs }: Settings) {
    this.#lateFromMs = LATE_SHARE * probeTimeoutMs
  }

  /** Takes the time from a probe's start to its direct ack. Returns the shortest time of a series that this ack completes. */
  onAck(peer: string, tookMs: number): number | undefined {
    const before = this.#series.get(peer)
    if (before !== undefined) this.#series.delete(peer)
    if (tookMs < this.#lateFromMs) return undefined
    const series = { count: (before?.count ?? 0) + 1, fastestMs: Math.min(tookMs, before?.fastestMs ?? Infinity) }
    if (series.count === LATE_ACKS) return series.fastestMs
    if (this.#series.size === TRACKED_LIMIT) this.#series.delete(this.#series.keys().next().value as string)
    this.#series.set(peer, series)
    return undefined
  }
}
