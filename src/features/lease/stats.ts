import { counter, gauge, type StatRule } from '../../cluster/client/metrics.ts'

/** One lease, as this member sees it. */
export interface LeaseStats {
  /** 1 while this member holds it, otherwise 0. */
  readonly held: number
  /** 1 while this member knows of no holder, otherwise 0. */
  readonly vacant: number
  /** 1 while this member is a voter that takes part in ballots, otherwise 0. */
  readonly voting: number
  /** The terms that this member has begun. */
  readonly terms: number
}

/** The label is not `lease`, which a user may already give as one of their own. */
const LABEL = 'lease_name'

export const LEASE_METRICS: readonly StatRule[] = [
  gauge('leases.*.held', 'lease_held', '1 while this member holds the lease', LABEL),
  gauge('leases.*.vacant', 'lease_vacant', '1 while this member knows of no holder', LABEL),
  gauge('leases.*.voting', 'lease_voting', '1 while this member is a voter that takes part in ballots', LABEL),
  counter('leases.*.terms', 'lease_terms', 'terms that this member has begun', LABEL),
]
