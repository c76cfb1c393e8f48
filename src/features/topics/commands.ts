/** What crosses the port between the topics client and its layer. */
import type { Claim, Life } from '../../protocol/types.ts'

export type Source = Pick<Life, 'name' | 'instance'>

export type TopicsCommand =
  | { readonly type: 'subscribe' | 'unsubscribe'; readonly topics: readonly string[] }
  | {
      readonly type: 'publish'
      readonly topic: string
      readonly frame: Uint8Array
      readonly isFirst: boolean
      /** The cost of all messages up to and including this one. */
      readonly position: number
      /** Its call shares its outcome with the previous one on this topic. */
      readonly continuesBatch: boolean
      /** The client has no further use for the frame, so a port that copies it may free it. */
      readonly isDisposable?: boolean
    }
  /** Signals those publishers to wait for this member's handler, or to resume. */
  | { readonly type: 'hold' | 'release'; readonly topic: string; readonly names: readonly string[] }
  /** Answered by a `subscriber` event for each peer, and for each later change. */
  | { readonly type: 'watch-subscribers'; readonly topic: string }
  /** Answered by `drained` once no subscriber of the topic is congested with the messages up to that position. */
  | { readonly type: 'drain'; readonly topic: string; readonly position: number }
  /** Sends that peer what is held for it, without waiting for its subscriptions. */
  | { readonly type: 'send-held'; readonly name: string }

export type TopicsEvent =
  | { readonly type: 'message'; readonly from: Source; readonly topic: string; readonly payload: Uint8Array }
  /** The latest message that this member may have missed was published at least `ageMs` ago. */
  | { readonly type: 'skipped'; readonly from: Source; readonly topic: string; readonly ageMs: number }
  /** A possible publisher is gone or cannot get through, and has accounted for all its messages on the `flushed` topics only. */
  | { readonly type: 'unaccounted'; readonly from: Source; readonly flushed: readonly string[] }
  /** This member was away, so publishers that it will never learn of may have come and gone. */
  | { readonly type: 'absent' }
  /** The cause of the `absent` that follows. */
  | { readonly type: 'clock-jump'; readonly byMs: number }
  /** Messages follow from a member that has had no `join`. */
  | { readonly type: 'sender'; readonly claim: Claim }
  /** A publisher has tried to reach this member, which never came to list it. */
  | { readonly type: 'unlisted'; readonly from: Life & Pick<Claim, 'address'>; readonly state: 'left' | 'failed' }
  | {
      readonly type: 'drained'
      readonly topic: string
      /** Up to which it holds. */
      readonly position: number
      /** No subscriber of any other topic is congested either. */
      readonly all: boolean
      /** The bytes to publish before the next check. */
      readonly window: number
    }
  /** That subscriber has caught up after an overflow. It precedes the `drained` of those messages. */
  | { readonly type: 'missed'; readonly name: string; readonly missed: readonly Missed[] }
  /** A subscriber's handler has fallen behind. */
  | { readonly type: 'held'; readonly topic: string }
  /** That subscriber's handler has made no progress, so `publish()` is about to stop waiting for it. */
  | { readonly type: 'hold-expired'; readonly name: string; readonly topic: string }
  /** `subscribes` is undefined once that peer has left. */
  | {
      readonly type: 'subscriber'
      readonly topic: string
      readonly name: string
      readonly subscribes: boolean | undefined
    }
  /** `topic` is that of the first message that had no room, if any. */
  | { readonly type: 'dropped'; readonly name: string; readonly reason: DropReason; readonly topic: string | undefined }

/** The positions of a topic's first and last message for which a subscriber's queue had no room. */
export interface Missed {
  readonly topic: string
  readonly first: number
  readonly last: number
}

export type DropReason = 'overflow' | 'stall'
