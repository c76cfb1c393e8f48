/** The messages between the demo and its processes, over the pipe between parent and child. */
import type { ClusterEvent } from 'rollcall'

/** The metadata of the demo's services. */
export interface Status {
  readonly status: string
}

/** From a service to the demo. */
export type Report =
  | { readonly type: 'started'; readonly address: string; readonly instance: string }
  | { readonly type: 'saw'; readonly event: ClusterEvent<Status> }
  | { readonly type: 'warned'; readonly message: string }
  /** The reply to the order `keys`. */
  | { readonly type: 'keys-changed' }

/** From the demo to a service. */
export type Order =
  | { readonly type: 'set-status'; readonly status: string }
  /** Block the event loop. Unlike SIGSTOP, this works on Windows too. */
  | { readonly type: 'stall'; readonly ms: number }
  /** Change the key ring. */
  | { readonly type: 'keys'; readonly step: 'add' | 'use' | 'remove'; readonly key: string }
  /** Say good-bye and end. */
  | { readonly type: 'leave' }
  /** End without a good-bye. */
  | { readonly type: 'close' }
