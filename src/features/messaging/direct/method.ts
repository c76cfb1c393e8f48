/** The public types of methods. */
import type { Member } from '../../../cluster/view/member.ts'
import type { WithText } from '../../../input/normalize.ts'

/** Options of `Cluster.method`. The cluster's `readMessage` does not apply to methods. */
export interface MethodOptions<In = unknown, Out = unknown> {
  /**
   * Validates a request and gives it its type. If it throws, the handler is not called, and the call rejects with
   * `ROLLCALL_REMOTE`. Default: no validation.
   */
  readonly read?: ((raw: unknown) => In) | undefined
  /** The same for the reply, on the caller. If it throws, the call rejects with `ROLLCALL_MESSAGE`. Default: no validation. */
  readonly readReply?: ((raw: unknown) => Out) | undefined
}

/** Options of `Method.call`. */
export interface CallOptions {
  /**
   * How long to wait for the reply, 0 to 2^31 - 1 ms. Default: 1000, and 10,000 for a method once the member has
   * acknowledged the request. The time for which it works through earlier messages of this member does not count.
   */
  readonly timeoutMs?: number | undefined
  /** When aborted, the call rejects with the signal's reason, and the request is cancelled. It extends no timeout. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** The second argument of a method's handler. */
export interface CallContext<M = unknown> {
  /** The caller, which may be this member. It may have left since. */
  readonly from: Member<M>
  /** Aborts if the caller gives up or is removed, or this member closes, before the reply. This is best effort. */
  readonly signal: AbortSignal
  /** @internal Whether this member has evidence that the caller no longer waits. */
  readonly isGivenUp?: boolean
  /** @internal For how long this member has stalled since the request may have been sent. 0 unless stalls are watched. */
  readonly stalledMs?: number
}

/** A named request with data of type `In` and a reply of type `Out`, among members with metadata of type `M`. */
export interface Method<In = unknown, Out = unknown, M = unknown> {
  /** The name given to `Cluster.method`. */
  readonly name: string
  /**
   * Serves the method on this member, also before start(). What the handler returns is the reply. What it throws
   * rejects the call, and never ends this process. An error without `expose: true` is also a warning here, and its text
   * stays out of the caller's `error.message`. Returns a function that stops serving.
   *
   * Throws `ROLLCALL_STATE` if the name has a handler already, and for an observer.
   */
  handle(handler: (data: In, context: CallContext<M>) => Out | PromiseLike<Out>): () => void
  /**
   * Runs the handler of that member, which may be this one, at most once. The data and the reply take what
   * `Cluster.send` takes.
   *
   * Rejects with the signal's reason, or with an error that has `mayHaveRun`:
   * - `ROLLCALL_REMOTE` if the handler throws, `read` refuses, or there is no handler. `remote` has the details.
   * - `ROLLCALL_TIMEOUT`, or `ROLLCALL_NO_MEMBER` if the member is not listed or is gone before its reply.
   * - `ROLLCALL_MESSAGE` for data that cannot be sent, or a reply that `readReply` refuses.
   * - `ROLLCALL_OPTIONS` for wrong arguments, or `ROLLCALL_STATE` unless this member is running and is no observer.
   */
  call(member: string, data: In, options?: WithText<CallOptions>): Promise<Out>
}
