/** The public types of topics. */
import type { Member } from '../../cluster/view/member.ts'
import type { WithText } from '../../input/normalize.ts'

/** Options of `Cluster.topic`. */
export interface TopicOptions<T = unknown> {
  /**
   * Validates a received message and gives it its type. If it throws, there is a warning and a `gap` instead.
   * Default: no validation.
   */
  readonly read?: ((raw: unknown) => T) | undefined
}

/** Options of `Topic.subscribe`. */
export interface SubscribeOptions {
  /**
   * How many of the handler's promises may be pending. Further messages wait in order, and so does their publishers'
   * `publish()`. Default: no limit, but publishers wait while the pending calls hold much memory.
   */
  readonly concurrency?: number | undefined
  /** Ends the subscription when it aborts. Default: none. */
  readonly signal?: AbortSignal | undefined
  /** Whether the handler also gets this member's own messages. Default: false. */
  readonly local?: boolean | undefined
}

/** Messages that `from` published before this event may be missing. */
export interface TopicGap<M = unknown> {
  /**
   * The possible publisher, which may no longer be a member. If it was never listed here, it has no metadata.
   * After this member's own removal or suspend it is this member, and messages of any publisher may be missing.
   */
  readonly from: Member<M | undefined>
}

/** A named channel for messages of type `T`, among members with metadata of type `M`. */
export interface Topic<T = unknown, M = unknown> {
  /** The name given to `Cluster.topic`. */
  readonly name: string
  /**
   * Sends up to 1 MiB of plain data, bytes and dates to the other members that subscribe. A typed array must be
   * a `Uint8Array`. The message is queued within the call. The promise waits only under backpressure, and does not
   * confirm delivery.
   *
   * During start(), the message and the promise wait until the start has ended. A `local` subscriber gets it at once.
   * While a `seeds` function runs, the promise does not wait, since that function may await it.
   *
   * Rejects with `ROLLCALL_OVERFLOW` if a subscriber's queue had no room, once that subscriber has caught up. Others may
   * have got the message. That rejection is never unhandled.
   *
   * Rejects with `ROLLCALL_MESSAGE` for data that cannot be sent. Rejects with `ROLLCALL_STATE` before start(), until a
   * `keys` function has returned, if the start ends without a socket, once a leave has drained, and for an observer.
   */
  publish(data: T): Promise<void>
  /**
   * From now on, each message of another member reaches the handler once and in its publisher's order, or is followed
   * by a `gap`. The handler gets its own copy of the data, in which bytes are a `Buffer`.
   * Returns a function that ends the subscription.
   * A partition delays the gap, and can hide a publisher that starts and ends during it.
   *
   * Throws `ROLLCALL_OPTIONS`, `ROLLCALL_LIMIT` beyond 4,096 topics, and `ROLLCALL_STATE` for an observer.
   */
  subscribe(handler: (data: T, from: Member<M>) => void, options?: WithText<SubscribeOptions>): () => void
  /** Calls the handler whenever this member subscribes to the topic and may have missed messages. */
  on(event: 'gap', handler: (gap: TopicGap<M>) => void): this
  /** Like on(), but for the next gap only. */
  once(event: 'gap', handler: (gap: TopicGap<M>) => void): this
  /** Removes a handler that on() or once() has added. */
  off(event: 'gap', handler: (gap: TopicGap<M>) => void): this
  /**
   * @internal For the Socket.IO adapter. Reports whether each peer subscribes, hidden ones too, as soon as that is known
   * and whenever it changes. It reports undefined when the peer leaves. A topic has one listener, until the end.
   */
  watchSubscribers(listener: (name: string, subscribes: boolean | undefined) => void): void
}
