/** The argument of the `message` event. */
import type { Member } from '../view/member.ts'
import type { MemberEvent } from '../view/view.ts'

/** What happened to another member, or a message from its service: `events()` yields these. */
export type ClusterEvent<M = unknown, D = unknown> =
  | MemberEvent<M>
  | { readonly type: 'message'; readonly member: Member<M>; readonly message: Message<M, D> }

export type MessageNotice<M, D = unknown> = Extract<ClusterEvent<M, D>, { readonly type: 'message' }>

/** How a message was sent: to one member, to all, or as a request to either. */
export type MessageHow = 'send' | 'broadcast' | 'ask'

/** A message from another member's service. Frozen, except for its `data`. `M` is the type of its metadata, `D` that of all messages. */
export interface Message<M = unknown, D = unknown> {
  /** The sender, as this member sees it now; `self` for a `local` request. It may have left; a broadcast's sender may never have been listed here. */
  readonly from: Member<M>
  /** The payload, as `readMessage` returned it if that option is set. It is the handler's own copy, and its bytes are `Buffer`s. */
  readonly data: D
  /** `send`: to this member alone. `broadcast`: to all. `ask`: a request to this member or to all, for {@link Message.reply}. */
  readonly how: MessageHow
  /**
   * Replies to a request, immediately or later; only the first call counts. Takes what `send()` takes. Given invalid
   * data it warns, and the caller's `ask()` rejects or its `askAll()` skips the reply. Does nothing unless `how` is
   * `ask`.
   */
  readonly reply: Reply<D>
  /**
   * Aborts if the caller of `ask()` gives up or is removed, or this member closes, before the reply. This is best effort.
   * For other messages it never aborts. It is inherited, so `{ ...message }` lacks it.
   */
  readonly signal: AbortSignal
}

/** Replies to a request. Declared as a method, as is `Admit`: otherwise `Cluster<Status, Note>` could not be passed where `Cluster` is expected. */
export type Reply<D> = { reply(data: D): void }['reply']
