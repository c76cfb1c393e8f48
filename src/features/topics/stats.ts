import { counter, gauge, type StatRule } from '../../cluster/client/metrics.ts'

/** Totals over all topics. */
export interface TopicStats {
  /** Topics that this member subscribes to now. */
  readonly subscribed: number
  /** Messages that this member has published. */
  readonly published: number
  /** Messages that arrived for its subscriptions. */
  readonly received: number
  /** Gaps in its subscriptions. */
  readonly gaps: number
  /** Times that it began to drop messages for a peer that had stalled or whose queue was full. */
  readonly overflows: number
}

export const TOPIC_METRICS: readonly StatRule[] = [
  gauge('topics.subscribed', 'topics_subscribed', 'topics that this member subscribes to'),
  counter('topics.published', 'topic_messages_published', 'messages published on topics'),
  counter('topics.received', 'topic_messages_received', 'messages received for subscriptions'),
  counter('topics.gaps', 'topic_gaps', 'gaps in subscriptions'),
  counter(
    'topics.overflows',
    'topic_overflows',
    'times that a stalled or overloaded peer began to miss topic messages',
  ),
]
