/** What the pools of a cluster count, and their metrics. */
import { counter, gauge, type StatRule } from '../../cluster/client/metrics.ts'

/** The numbers of the pools that share a name. The counts include those that are closed. */
export interface NamedPoolStats {
  /** Calls of `run()`, however many tries each took. */
  readonly calls: number
  /** Tries that counted as a failure of their peer. */
  readonly failures: number
  /** Tries after the first of a call. */
  readonly retries: number
  /** Peers that are set aside now, counted once for each pool. */
  readonly setAside: number
  /** Calls that rejected because the pool was empty or a peer failed. An abort counts only if it is a failure of the peer. */
  readonly rejected: number
  /** The peers that the pools have now, including those that are set aside. */
  readonly peers: number
}

export type PoolCounters = Record<Exclude<keyof NamedPoolStats, 'setAside' | 'peers'>, number>

const LABEL = 'pool'

export const POOL_METRICS: readonly StatRule[] = [
  counter('poolsByName.*.calls', 'pool_calls', 'calls through a pool, however many tries each took', LABEL),
  counter(
    'poolsByName.*.failures',
    'pool_failures',
    'tries of such calls that counted as a failure of their peer',
    LABEL,
  ),
  counter('poolsByName.*.retries', 'pool_retries', 'tries after the first of such a call', LABEL),
  gauge('poolsByName.*.setAside', 'pool_set_aside', 'peers that a pool avoids because their calls fail', LABEL),
  counter(
    'poolsByName.*.rejected',
    'pool_rejected',
    'calls that rejected because their pool was empty or a peer failed',
    LABEL,
  ),
  gauge('poolsByName.*.peers', 'pool_peers', 'peers that a pool has, including those that it avoids', LABEL),
]
