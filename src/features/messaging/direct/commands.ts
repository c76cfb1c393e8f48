/** What the two halves of direct messages exchange. The client chooses the `id` that ties events to a call. */
import type { HoldSignal } from '../../shared/intake/sender-holds.ts'
import type { Sender } from '../../shared/intake/senders.ts'
import type { Claim } from '../../../protocol/types.ts'
import type { StallCause } from '../../shared/streams/stall-cause.ts'
import type { Progress } from './timeout.ts'

export type { Sender }

/** A request to this member alone, or one to all. Each instance numbers both. */
export interface Question {
  readonly asker: Sender
  readonly number: number
  readonly toAll: boolean
}

export interface OutboundRequest {
  readonly type: 'ask'
  readonly name: string
  readonly id: number
  /** Undefined for `ask()`. */
  readonly method: string | undefined
  readonly timeoutMs: number | undefined
  readonly data: Uint8Array
}

/** The client charges each against its byte limits, until the layer has `released` it. */
export type Outbound =
  | { readonly type: 'send'; readonly name: string; readonly data: Uint8Array }
  /** Its data is `FIRST_FENCE` or `LAST_FENCE`. */
  | { readonly type: 'fence'; readonly name: string; readonly data: Uint8Array }
  | OutboundRequest
  | {
      readonly type: 'reply'
      readonly name: string
      readonly request: Question
      /** The data is the reason why there is no reply. */
      readonly isFailure: boolean
      readonly data: Uint8Array
    }

export type DirectCommand =
  | Outbound
  /** The caller no longer waits for replies. */
  | { readonly type: 'cancel'; readonly id: number }
  /** That request still waits for the handlers, behind its caller's earlier messages. */
  | { readonly type: 'queued'; readonly name: string; readonly number: number }
  /** Those members should stop their `send()` to this one, or may go on. */
  | { readonly type: HoldSignal; readonly names: readonly string[] }
  /** This member is about to announce its leave, so those members' `send()` to it must return false. */
  | { readonly type: 'refuse'; readonly names: readonly string[] }
  /** At the end of a leave: whether handlers are still running, which keeps the member open. */
  | { readonly type: 'working'; readonly isWorking: boolean }
  /** This member's request to itself is due. Comes back as an event. */
  | { readonly type: 'local'; readonly id: number }
  /** From now on, stalls are reported. */
  | { readonly type: 'watch-stalls' }
  /** Comes back as an event, behind the requests that have waited through those stalls. */
  | { readonly type: 'caught-up'; readonly totalMs: number }
  /** Comes back as an event, behind the replies that were read before it. `ids` are the requests that are due to time out. */
  | { readonly type: 'drained'; readonly ids: readonly number[] }

/** `number` identifies the request, if it is one. */
export interface MessageEvent {
  readonly type: 'message'
  readonly from: Sender
  readonly how: 'send' | 'ask'
  readonly number: number
  /** Only for a method's call. */
  readonly method?: string | undefined
  readonly data: Uint8Array
}

export interface ReplyEvent {
  readonly type: 'reply'
  readonly id: number
  readonly from: Sender
  readonly isFailure: boolean
  readonly data: Uint8Array
}

export type DirectEvent =
  | MessageEvent
  | ReplyEvent
  /** That peer's service knows of this member's leave, or of its refusal, and all that it had sent by then has arrived. */
  | { readonly type: 'fence'; readonly name: string; readonly isLast: boolean }
  /** That peer takes no further `send()`, and awaits the last fence. */
  | { readonly type: 'refuse'; readonly name: string }
  /** That peer's `message` handler is behind, or has caught up. */
  | { readonly type: 'hold' | 'release'; readonly name: string }
  /** The queued sends for that peer stay here, or flow again. */
  | { readonly type: 'stop' | 'resume'; readonly name: string }
  /** The leave has ended with sends still queued for that peer, although it answers. */
  | { readonly type: 'unsent'; readonly name: string }
  /** The caller has given up these requests. */
  | { readonly type: 'cancelled'; readonly from: Sender; readonly numbers: readonly number[] }
  | { readonly type: 'local'; readonly id: number }
  /** Precedes the requests that have arrived meanwhile. */
  | { readonly type: 'stalled'; readonly forMs: number }
  | { readonly type: 'caught-up'; readonly totalMs: number }
  /** The peer is working through messages that precede these requests, which have the default timeout. */
  | { readonly type: 'progress'; readonly ids: readonly number[] }
  /** Messages follow from a member that has had no `join`. */
  | { readonly type: 'sender'; readonly claim: Claim }
  /** Follows each graceful leave of a peer, once no further reply can come from it. */
  | { readonly type: 'replies-ended'; readonly name: string }
  /** `stalls` are the peers that do not acknowledge their stream. `acknowledged` are those of the command's ids that a peer has. */
  | {
      readonly type: 'drained'
      readonly stalls: readonly (readonly [name: string, cause: StallCause])[]
      /** Of the requests that are due. */
      readonly progress: readonly (Progress & { readonly id: number })[]
    }
  /** What the other channels now take of the memory for sending, roughly. */
  | { readonly type: 'usage'; readonly bytes: number }
  | { readonly type: 'released'; readonly name: string; readonly bytes: number }
  /** Messages from `send()` will never be acknowledged. There is no name if this member is ending. */
  | { readonly type: 'lost'; readonly name: string | undefined; readonly count: number }
