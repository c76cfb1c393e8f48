import type { Member } from '../../../cluster/view/member.ts'

/** Options of `Cluster.askAll`. */
export interface AskAllOptions<M = unknown> {
  /** How long to wait for replies, 0 to 2^31 - 1 ms. Default: 1000. */
  readonly timeoutMs?: number | undefined
  /** When aborted, the wait ends with the signal's reason. Default: none. */
  readonly signal?: AbortSignal | undefined
  /** Selects the recipients, once and within the call. The others do not receive the request. Default: all. */
  readonly to?: MemberFilter<M> | undefined
}

/** Selects peers for `askAll()`. Declared as a method, so that `Cluster<Status>` stays assignable to `Cluster`. */
export type MemberFilter<M> = { to(member: Member<M>): boolean }['to']
