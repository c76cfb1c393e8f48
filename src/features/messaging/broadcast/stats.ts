import { counter, gauge, type StatRule } from '../../../cluster/client/metrics.ts'

/** `broadcast()` and `askAll()`. */
export interface BroadcastStats {
  /** This member's broadcasts and requests that wait to be sent. */
  readonly queued: number
  /** Received broadcasts that wait for a slow handler, or for their sender to be identified. */
  readonly undelivered: number
  /** Memory held for repairing what other members missed. */
  readonly retainedBytes: number
  /** This member's broadcasts and requests that were given up: on overflow, on timeout, or when it ended. */
  readonly dropped: number
  /** Broadcasts of others that are known never to reach this member's handlers. */
  readonly missed: number
  /** Retained broadcasts that were discarded early for lack of room. */
  readonly evicted: number
}

export const NO_BROADCAST_STATS: BroadcastStats = {
  queued: 0,
  undelivered: 0,
  retainedBytes: 0,
  dropped: 0,
  missed: 0,
  evicted: 0,
}

export const BROADCAST_METRICS: readonly StatRule[] = [
  gauge('messaging.broadcasts.queued', 'broadcasts_queued', 'own broadcasts that wait to be sent'),
  gauge('messaging.broadcasts.undelivered', 'broadcasts_undelivered', 'received broadcasts that wait to be delivered'),
  gauge(
    'messaging.broadcasts.retainedBytes',
    'broadcasts_retained_bytes',
    'memory of the broadcasts that are retained for anti-entropy',
  ),
  counter('messaging.broadcasts.dropped', 'broadcasts_dropped', 'own broadcasts that were dropped unsent'),
  counter(
    'messaging.broadcasts.missed',
    'broadcasts_missed',
    'broadcasts of other members that were never delivered here',
  ),
  counter(
    'messaging.broadcasts.evicted',
    'broadcasts_evicted',
    'broadcasts that were evicted before the end of their retention',
  ),
]
