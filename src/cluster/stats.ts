/** What `stats()` returns: counts since the start, and how things stand now. prometheus.ts says what each number means. */
import type { Condition, Counters } from '../protocol/counters.ts'
import type { LeaveReason } from '../protocol/outbox.ts'
import type { RuntimeStats, TrafficStats } from '../runtime/traffic.ts'
import type { FeatureStats, MessagingStats } from './feature-stats.ts'
import type { Keys } from './keys.ts'
import type { MemberEvent } from '../client/view.ts'

/** The numbers of a cluster. Each datagram received is counted in `received.accepted` or in exactly one of `received.dropped`. */
export interface ClusterStats extends Condition, TrafficStats, FeatureStats {
  /** 1 while `cluster.joined` is true, otherwise 0. */
  readonly joined: number
  /** 1 with the option `observe`, otherwise 0. */
  readonly observer: number
  /** How often there was an event `join`. */
  readonly joins: number
  /** How often there was an event `leave`, by its reason. A process that crashes again and again makes `failed` and `replaced` rise. */
  readonly leaves: Readonly<Record<LeaveReason, number>>
  readonly topics: TopicStats
  readonly presence: PresenceStats
  readonly protocol: Readonly<Counters>
  /** How often something that others said was not shown or not taken. */
  readonly refused: {
    /** Metadata that could not be read, or that `readMetadata` threw at. */
    readonly metadata: number
    /** Messages and answers that could not be read, or that `readMessage` threw at. */
    readonly messages: number
    /** Members that `admit` did not admit. */
    readonly members: number
    /** Updates about members at addresses that `allow` does not cover. */
    readonly updates: number
  }
  /** By fingerprint, the keys that this member holds: 1 for the one with which it seals, 0 for those that only open. */
  readonly keys: Readonly<Record<string, number>>
}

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

/** What is counted on the user's side of the port. */
export class ViewCounters {
  readonly refused = { metadata: 0, messages: 0, members: 0 }
  readonly topics = { subscribed: 0, published: 0, received: 0, gaps: 0, overflows: 0 }
  readonly presence = { ownBytes: 0, heldBytes: 0, stagedBytes: 0, rejected: 0 }
  messaging: MessagingStats = { sent: 0, received: 0, repliesSent: 0, repliesReceived: 0, rejected: 0, lost: 0, unhandled: 0 }
  #joins = 0
  readonly #leaves: Record<LeaveReason, number> = { left: 0, failed: 0, replaced: 0 }

  /** Of others, as users see them. */
  countEvent(event: MemberEvent): void {
    if (event.type === 'join') this.#joins++
    else if (event.type === 'leave') this.#leaves[event.reason]++
  }

  /** A frozen copy of everything as it is now. */
  snapshot(runtime: RuntimeStats, { fingerprints, sealing }: Pick<Keys, 'fingerprints' | 'sealing'>, joined = false, observer = false): ClusterStats {
    const { sent, received, protocol, condition } = runtime
    const refused = { ...this.refused, updates: runtime.refusedUpdates }
    const keys = Object.fromEntries(fingerprints.map((fingerprint, index) => [fingerprint, index === 0 && sealing !== 'accept' ? 1 : 0]))
    const layers = runtime.layers as FeatureStats
    const messaging = { ...layers.messaging, ...this.messaging }
    return frozenCopy({ joined: Number(joined), observer: Number(observer), sent, received, joins: this.#joins, leaves: this.#leaves, protocol, refused, keys, topics: this.topics, presence: this.presence, ...condition, ...layers, messaging })
  }
}

/**
 * Copies numbers and nested plain objects of them. No lists of pairs: they cost four times as much, and a simulation with checks
 * asks at each ping.
 */
function frozenCopy<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value
  const copy: Partial<Value> = {}
  for (const key in value) copy[key] = frozenCopy(value[key])
  return Object.freeze(copy) as Value
}
