import type { InboxCommand } from '../intake/inbox.ts'
import type { RouteEvent } from '../routes/routes.ts'
import type { Checkpoint } from './grant.ts'
import type { StallCause } from './stall-cause.ts'

/** What the layer tells its client. */
export type StreamsEvent =
  | RouteEvent
  /** Nothing has reached that peer on any path for `NO_PATH_MS`. */
  | { readonly type: 'no-path'; readonly name: string; readonly instance: string; readonly cause: StallCause }
  /** Datagrams as large as the option `mtu` allows do not reach that peer, but small ones do. */
  | { readonly type: 'narrow'; readonly name: string; readonly mtu: number }
  /** A leave has ended. Peers that were owed sends or publishes have prolonged it by so much. */
  | { readonly type: 'flushed'; readonly waitedMs: number }
  /** To be returned once that peer's earlier messages have been handled. */
  | { readonly type: 'checkpoint'; readonly name: string; readonly checkpoint: Checkpoint }

export type StreamsCommand =
  | InboxCommand
  | { readonly type: 'handled'; readonly name: string; readonly checkpoint: Checkpoint; readonly waitedMs: number }
