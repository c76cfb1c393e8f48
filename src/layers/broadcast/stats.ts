import type { BroadcastStats } from '../../cluster/feature-stats.ts'

export type { BroadcastStats }

export const NO_BROADCAST_STATS: BroadcastStats = {
  queued: 0,
  undelivered: 0,
  retainedBytes: 0,
  dropped: 0,
  missed: 0,
  evicted: 0,
}
