/**
 * What crosses the port between `rollcall/tasks` and its layer. A peer is addressed by the number of its `listing`, so
 * nothing that was meant for it reaches a successor. Each command has a higher `serial` than the one before.
 */

/** A `watcher` gets the statements of that name, but neither runs a key nor claims one. */
export type Role = 'host' | 'watcher' | 'closed'

/** A statement for one peer. It replaces one that has yet to arrive. */
export interface Delivery {
  readonly listing: number
  readonly serial: number
  readonly bytes: Uint8Array
}

export type TasksCommand = { readonly name: string; readonly serial: number } &
  /** `last` has the last statements of a host. Their serials are lower, so that a repeated close replaces them. */
  (
    | { readonly type: 'role'; readonly role: Role; readonly last: readonly Delivery[] }
    | ({ readonly type: 'send' } & Delivery)
  )

/** There are none before the first command. They include hidden peers. */
export type TasksEvent =
  | { readonly type: 'join'; readonly listing: number; readonly peer: string }
  | { readonly type: 'leave'; readonly listing: number }
  /** Whether each peer has answered a hello, and this member lists all the users that they have named. */
  | { readonly type: 'met'; readonly hasMetAll: boolean }
  /** This member has stalled for long enough to be removed. */
  | { readonly type: 'absent' }
  /** A statement has long been unable to reach that peer, which is alive and uses tasks. The name may be closed. */
  | { readonly type: 'undelivered'; readonly name: string; readonly peer: string }
  | StatementEvent

export type StatementEvent = { readonly name: string; readonly listing: number; readonly serial: number } & (
  | { readonly type: 'received'; readonly bytes: Uint8Array }
  /** `idleAt` is that of the peer's ack. */
  | { readonly type: 'delivered'; readonly idleAt: number | undefined }
)
