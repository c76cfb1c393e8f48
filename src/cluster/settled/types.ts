/** The public types of `Cluster.settled()`. */
import type { Member } from '../view/member.ts'

/** Options of `Cluster.settled`. */
export interface SettledOptions {
  /** How long there must be no join or leave. After a failure it repeats while there are suspects. Default: 1000. */
  readonly quietMs?: number | undefined
  /** The longest wait after the first change of a burst. Default: 10000, or `quietMs` if that is longer. */
  readonly atMostMs?: number | undefined
  /**
   * How long a member stays out of the views when it returns from its second failure. Each further failure doubles
   * this, up to five minutes. Default: 0, which holds nobody back.
   */
  readonly holdMs?: number | undefined
  /** When aborted, the iteration throws the signal's reason. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** The member list after a burst of changes. It is frozen, and its arrays are sorted by name. */
export interface SettledView<M = unknown> {
  /** `members()` when the burst ended, without those that `holdMs` holds back. */
  readonly members: readonly Member<M>[]
  /** The instances that this iterator's previous view lacked. In the first view, all of them. */
  readonly joined: readonly Member<M>[]
  /** The instances that only the previous view had, as it showed them. A restarted member is in `joined` too. */
  readonly left: readonly Member<M>[]
}
