import { counter, gauge, type StatRule } from '../../client/metrics.ts'

/** The calls of all pools of a cluster. */
export interface PoolStats {
  /** Calls of `run()`, however many tries each took. */
  readonly calls: number
  /** Tries that counted as a failure of their peer. */
  readonly failures: number
  /** Tries after the first of a call. */
  readonly retries: number
  /** Peers that are set aside now, counted once for each pool. */
  readonly setAside: number
}

export type PoolCounters = Record<Exclude<keyof PoolStats, 'setAside'>, number>

export const POOL_METRICS: readonly StatRule[] = [
  counter('pools.calls', 'pool_calls', 'calls through a pool, however many tries each took'),
  counter('pools.failures', 'pool_failures', 'tries of such calls that counted as a failure of their peer'),
  counter('pools.retries', 'pool_retries', 'tries after the first of such a call'),
  gauge('pools.setAside', 'pool_set_aside', 'peers that a pool avoids because their calls fail'),
]
