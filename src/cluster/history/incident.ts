/** Why a peer was removed. */
export const REMOVAL_CAUSES = ['left', 'exited', 'port-closed', 'no-reply', 'hung', 'replaced'] as const
/** What happened to this member. */
export const OWN_CAUSES = ['stalled', 'cut-off'] as const
/** Why an address could not join. */
export const REFUSAL_CAUSES = ['wrong-key', 'wrong-cluster', 'not-allowed'] as const

export type RemovalCause = (typeof REMOVAL_CAUSES)[number]
export type OwnCause = (typeof OWN_CAUSES)[number]

/** The cause of an {@link Incident}. The set is open: a later release may add causes. */
export type IncidentCause =
  | 'left'
  | 'exited'
  | 'port-closed'
  | 'no-reply'
  | 'hung'
  | 'replaced'
  | 'stalled'
  | 'cut-off'
  | 'wrong-key'
  | 'wrong-cluster'
  | 'not-allowed'
  | (string & {})

/** An entry of `cluster.history()`. Frozen. */
export interface Incident {
  /** When this member noticed it, in milliseconds since 1970 by its own clock. For a refused address, the latest attempt. */
  readonly atMs: number
  /** The peer that was removed, this member, or the address that tried to join, as `host:port`. */
  readonly name: string
  /** What happened. */
  readonly cause: IncidentCause
  /** The members known to have suspected the peer, the first accuser first. */
  readonly accusers?: readonly string[]
  /** How long the peer had been suspected without a reply, or how long the stall or the isolation lasted. */
  readonly forMs?: number
  /** The CPU time that the process used during a stall: about `forMs` if it was busy, and about 0 if it was frozen. */
  readonly cpuMs?: number
  /** How many attempts of that address were refused. */
  readonly count?: number
}
