/** What the two halves of `broadcast` and `askAll` exchange. The client chooses the `id` that ties events to a call. */
import type { Life } from '../../../protocol/types.ts'
import type { AuthorClaim } from './codec.ts'

export type Author = Pick<Life, 'name' | 'instance'>

export interface Delivery {
  readonly type: 'message'
  readonly from: Author
  readonly how: 'broadcast' | 'ask'
  readonly number: number
  readonly data: Uint8Array
  /** Present if the author is not a member here. */
  readonly unlisted?: AuthorClaim
}

/** Why broadcasts were given up. */
export type Loss = 'overflow' | 'timeout' | 'unconfirmed' | 'expired' | 'unidentified' | 'unhandled' | 'evicted'

export type BroadcastCommand =
  | { readonly type: 'broadcast' | 'ask-all'; readonly id: number; readonly data: Uint8Array }
  /** Retransmits an `ask-all` to members that have not replied. */
  | { readonly type: 'remind'; readonly id: number; readonly names: readonly string[] }
  /** The caller no longer waits for replies. */
  | { readonly type: 'cancel'; readonly id: number }

export type BroadcastEvent =
  | Delivery
  | { readonly type: 'reply'; readonly id: number; readonly from: Author; readonly data: Uint8Array }
  /** A broadcast has been sent to its first recipients, or the member has closed. */
  | { readonly type: 'sent'; readonly id: number }
  /** A broadcast has reached nobody, because the queue was full or the leave ran out of time. */
  | { readonly type: 'dropped'; readonly id: number; readonly by: 'overflow' | 'leave' }
  /** An author that was about to join has ended instead. */
  | { readonly type: 'departed'; readonly instance: string }
  /** Follows each graceful leave of a peer, once no further reply can come from it. */
  | { readonly type: 'replies-ended'; readonly name: string }
  /** That member exceeds the rate limit. */
  | { readonly type: 'flood'; readonly name: string }
  | { readonly type: 'backlog'; readonly count: number }
  | { readonly type: 'lost'; readonly loss: Loss; readonly count: number }
