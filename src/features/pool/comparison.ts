/**
 * Judges a peer against the others. It has no clock and no I/O.
 *
 * What all peers share, such as bad requests, expensive requests or a slow database, moves the norm and blames nobody. The norm is
 * a median by weight, so a comparison never takes the calls away from more than half of the pool.
 */
import { type Half, weightedMedian } from './median.ts'
import type { Durations, TimedTry, TrackRecord } from './track-record.ts'

/** Stands for `times * base + plus`. The second term keeps noise from counting where the base is near 0. */
interface Limit {
  readonly times: number
  readonly plus: number
}

/** An outlier's share of failures, against the typical one. */
const OUTLIER: Limit = { times: 2, plus: 0.1 }

/** A share of failures that chance explains, against the best peer's. */
const NEAR_BEST: Limit = { times: 2, plus: 0.05 }

/** Of two peers, one would have to take twice its load. */
const FEWEST_FOR_OUTLIERS = 3

/** The typical share of failures and the typical shortest call, against their values before there was an outlier. */
const OVERLOAD_FAILURES: Limit = { times: 2, plus: 0.03 }
const OVERLOAD_MS: Limit = { times: 2, plus: 50 }

/** A shorter rise of the durations may be a stall that all peers share. */
const LEAST_QUEUEING_MS = 1000

/**
 * Shares of the timeout. Beyond them, a queue would reach the timeout before {@link OVERLOAD_MS} shows it. All recent calls but
 * one must exceed `most`, which tells a queue from a long tail.
 */
const NEAR_TIMEOUT = { longest: 0.5, most: 0.3 }

/** Each test of whether the others can do without an outlier overloads them again, so such tests are rare. */
export const NEEDED_FOR_MS = 60_000

/** A duration, against the longest of the usual ones. Zones, long tails and mixed requests stay below it. */
const SLOW_MS: Limit = { times: 4, plus: 50 }

/** A slow peer keeps some turns, since only a fast call can show that it has recovered. */
const LEAST_SPEED_FACTOR = 0.01

/** Peers that fail more than this share may be shedding load, and must not get that of a slow one. */
const SHEDDING_SHARE = 0.01

/** A peer that has never answered may own slower calls than the others, such as long polls of quiet keys. */
const UNKNOWN_PEER_FACTOR = 2.5

/** Fewer would take application errors, which every peer returns now and then, for a broken peer. */
const LEAST_FAILURES_IN_A_ROW = 3

/** Keeps runs by chance rare, although failures come in bursts: it takes 5 if all peers fail a tenth, and 9 at a third. */
const MORE_IN_A_ROW_PER_SHARE = 20

/** Older measurements say nothing about the present. */
const FRESH_MS = 30_000

/** An update looks at every peer, so it waits for this many tries for each. */
const TRIES_PER_UPDATE = 2

/** The least time between updates while all tries succeed, by the number of peers. Only durations change then, and slowly. */
const CALM_UPDATE_MS: Limit = { times: 1, plus: 100 }

export interface Compared {
  readonly weight: number
  /** Its rank by its state in the member list. Lower is better. */
  readonly memberRank: number
  readonly record: TrackRecord
}

/** The typical peer. A median is `Infinity` while no peer has a value for it, so that nothing exceeds it. */
interface Norm {
  readonly peers: number
  readonly failureShare: number
  /** That of the best peer, because a bad release can reach most of them. */
  readonly leastFailureShare: number
  /** It rises when calls queue. */
  readonly shortestMs: number
  readonly longestMs: number
  readonly longestKeylessMs: number
  readonly isNearTimeout: boolean
}

export class Comparison {
  #norm = normOf([], 0)
  /** The latest norm without an outlier. Later ones show what its absence does to the others. */
  #baseline = this.#norm
  /** Until then, the pool needs the capacity of its outliers. */
  #allNeededUntil = -Infinity
  /** Until then, it may need that capacity. Long calls without a queue look the same, so this is not worth a lost call. */
  #nearTimeoutUntil = -Infinity
  /** Since when calls have queued at the others, in every update. */
  #queueingSince: number | undefined
  /** When a try last succeeded at any peer. */
  #answeredAt = -Infinity
  #updatedAt = -Infinity
  #triesSinceUpdate = 0
  /** Since that update. */
  #hasFailure = false

  /** How many failures in a row are no chance. */
  get failuresInARow(): number {
    return LEAST_FAILURES_IN_A_ROW + Math.floor(MORE_IN_A_ROW_PER_SHARE * this.#norm.leastFailureShare)
  }

  get #hasEnoughForOutliers(): boolean {
    return this.#norm.peers >= FEWEST_FOR_OUTLIERS
  }

  onSuccess(now: number): void {
    this.#answeredAt = now
  }

  /** Counts a try, and returns whether an update is due in a pool of this size. */
  countTry(hasSucceeded: boolean, peers: number): boolean {
    this.#hasFailure ||= !hasSucceeded
    if (++this.#triesSinceUpdate < TRIES_PER_UPDATE * peers) return false
    return this.#hasFailure || this.#answeredAt - this.#updatedAt >= limitOf(CALM_UPDATE_MS, peers)
  }

  update(peers: readonly Compared[], now: number): void {
    const hasOutlier = peers.some(({ record }) => this.isOutlier(record, now))
    this.#updatedAt = now
    this.#triesSinceUpdate = 0
    this.#hasFailure = false
    this.#norm = normOf(peers, now)
    if (!hasOutlier) this.#baseline = this.#norm
    const isQueueing = this.#norm.shortestMs > limitOf(OVERLOAD_MS, this.#baseline.shortestMs)
    const isShedding = this.#norm.failureShare > limitOf(OVERLOAD_FAILURES, this.#baseline.failureShare)
    this.#queueingSince = isQueueing ? (this.#queueingSince ?? now) : undefined
    if (isShedding || now - (this.#queueingSince ?? now) >= LEAST_QUEUEING_MS)
      this.#allNeededUntil = now + NEEDED_FOR_MS
    if (this.#norm.isNearTimeout) this.#nearTimeoutUntil = now + NEEDED_FOR_MS
  }

  /** Whether it fails far more often than the others, and they can do without it. */
  isOutlier({ failureShare, areFailuresMasked }: TrackRecord, now: number): boolean {
    if (!this.#hasEnoughForOutliers || now < this.#allNeededUntil) return false
    if (areFailuresMasked && now < this.#nearTimeoutUntil) return false
    return failureShare > limitOf(OUTLIER, Math.min(this.#baseline.failureShare, this.#norm.failureShare))
  }

  /** Whether it fails about as seldom as the best of three or more. The typical peer may itself be a bad one. */
  isAmongBest({ failureShare }: TrackRecord): boolean {
    return this.#hasEnoughForOutliers && failureShare <= limitOf(NEAR_BEST, this.#norm.leastFailureShare)
  }

  /** The factor for its turns. It is 1 unless even its shortest recent call was slow, and then falls steeply. */
  speedFactor({ keylessDurations: own }: TrackRecord, now: number): number {
    const norm = this.#norm
    if (!own.isFull || now - own.measuredAt > FRESH_MS || norm.failureShare > SHEDDING_SHARE) return 1
    const ratio = limitOf(SLOW_MS, norm.longestKeylessMs) / (own.shortestMs ?? 0)
    return ratio >= 1 ? 1 : Math.max(ratio * ratio * ratio, LEAST_SPEED_FACTOR)
  }

  /**
   * Whether a try that its caller has aborted shows a hung peer. Callers also abort on purpose, so the try must have been slow,
   * and for a whole timeout only other peers must have answered.
   */
  isOverdue({ durations: own, silentSince = Infinity }: TrackRecord, aborted: TimedTry): boolean {
    const { longestMs } = this.#norm
    const usualMs = Math.max(longestMs, own.longestMs ?? UNKNOWN_PEER_FACTOR * longestMs)
    const wasSlow = aborted.endedAt - aborted.startedAt > limitOf(SLOW_MS, usualMs)
    return wasSlow && this.#answeredAt - silentSince >= aborted.timeoutMs
  }
}

function limitOf({ times, plus }: Limit, base: number): number {
  return times * base + plus
}

function isNearTimeout({ isFull, timeoutShares: shares }: Durations): boolean {
  if (!isFull || Math.max(...shares) <= NEAR_TIMEOUT.longest) return false
  return shares.filter((share) => share <= NEAR_TIMEOUT.most).length <= 1
}

/** Only the peers that get calls count. Those of a worse rank get none, and may have crashed with a clean record. */
function normOf(all: readonly Compared[], now: number): Norm {
  const bestRank = all.reduce((best, { memberRank }) => Math.min(best, memberRank), Infinity)
  const peers = all.filter(({ memberRank }) => memberRank === bestRank)
  const called = peers.filter(({ record }) => now - record.countedAt <= FRESH_MS)
  const typical = (half: Half, valueOf: (record: TrackRecord) => number | undefined): number =>
    weightedMedian(called, ({ record }) => valueOf(record), half) ?? Infinity
  const shares = peers.map(({ record }) => record.failureShare)
  return {
    peers: peers.length,
    failureShare: typical('lower', (record) => record.observedFailureShare),
    leastFailureShare: shares.reduce((least, share) => Math.min(least, share), shares[0] ?? 0),
    shortestMs: typical('upper', (record) => record.durations.shortestMs),
    // Of two halves the slower one counts, since a fast reply may be an empty one.
    longestMs: typical('upper', (record) => record.durations.longestMs),
    longestKeylessMs: typical('upper', (record) => record.keylessDurations.longestMs),
    isNearTimeout: typical('upper', (record) => Number(isNearTimeout(record.durations))) === 1,
  }
}
