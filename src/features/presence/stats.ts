import { counter, gauge, type StatRule } from '../../cluster/client/metrics.ts'

/** Presence entries. Bytes are counted as for the limits. */
export interface PresenceStats {
  /** This member's entries. */
  readonly ownBytes: number
  /** The entries of its peers. */
  readonly heldBytes: number
  /** Batches that have arrived in part. */
  readonly stagedBytes: number
  /** Values that could not be read, and batches that were malformed or did not fit. */
  readonly rejected: number
}

export const PRESENCE_METRICS: readonly StatRule[] = [
  gauge('presence.ownBytes', 'presence_own_bytes', 'size of the presence entries of this member'),
  gauge('presence.heldBytes', 'presence_held_bytes', 'size of the presence entries of its peers'),
  gauge('presence.stagedBytes', 'presence_staged_bytes', 'size of the presence batches that have arrived in part'),
  counter(
    'presence.rejected',
    'presence_rejected',
    'unreadable presence values, and batches that were malformed or did not fit',
  ),
]
