/** The public types of `rollcall/tasks`. */
import type { CallContext, CallOptions, Member } from '../../index.ts'
import type { WithText } from '../../input/normalize.ts'

/** Identifies a task. A number and its decimal string are the same key. */
export type TaskKey = string | number

/** The second argument of a task. `In` and `Out` are the request and the reply of {@link Tasks.call}. */
export interface TaskContext<In = unknown, Out = unknown> {
  /** Aborts when the task must stop. Its listeners are awaited, and one that is added afterwards is still called. */
  readonly signal: Omit<AbortSignal, 'reason'> & {
    /** An `AbortError`, once the signal has aborted. */
    readonly reason: DOMException & {
      /**
       * Why the task must stop:
       *
       * - `moved`: the key goes to another host, or too few hosts are left for `minHosts`.
       * - `dropped`: this host no longer sets the key.
       * - `leaving`: the member leaves or closes, or the tasks are closed.
       * - `lost`: the key may have run elsewhere meanwhile, so the task's state is stale.
       * - `failed`: the task has thrown, has called `fail`, or has ended early.
       */
      readonly kind: 'moved' | 'dropped' | 'leaving' | 'lost' | 'failed'
    }
  }
  /** Serves {@link Tasks.call} for this key, until the task must stop. A later handler replaces this one. */
  readonly handle: (handler: (data: In, context: CallContext) => Out | PromiseLike<Out>) => void
  /** Acts as if the task had thrown: it stops, and restarts after a pause. Does nothing once the signal has aborted. */
  readonly fail: (cause?: unknown) => void
}

/**
 * Does the work for one key until it must stop. It either returns a cleanup function, or stops when `signal` aborts. If it
 * throws, or its loop ends before the abort, it is restarted after a pause, with a warning.
 */
export type Task<Key extends TaskKey = string, In = unknown, Out = unknown> = (
  key: Key,
  context: TaskContext<In, Out>,
) => PromiseLike<unknown> | (() => unknown) | void

/** The options of {@link createTasks}. */
export interface TasksOptions {
  /** This member runs no task while it knows of fewer hosts, itself included. Leaving hosts do not count. Default: 1. */
  readonly minHosts?: number | string | undefined
  /** This host's relative capacity, a positive number. With 2, it gets twice the keys of a host with 1. Default: 1. */
  readonly weight?: number | string | undefined
}

/** The tasks of one name, as this member sees them. */
export interface Tasks<Key extends TaskKey = string, M = unknown, In = unknown, Out = unknown> extends AsyncDisposable {
  /** The keys that run on this member, including those that are stopping. One that waits for its restart is left out. */
  readonly running: readonly Key[]
  /**
   * Replaces the keys that this member can run, and makes it a host. Each key that any host has set runs on one of those
   * hosts. Does nothing once the member leaves.
   *
   * Throws `ROLLCALL_OPTIONS` for anything but an iterable of up to 65,536 strings or finite numbers, and
   * `ROLLCALL_STATE` after {@link Tasks.close}.
   */
  set(keys: Iterable<Key> & object): void
  /** The host that runs that key, or is about to. Undefined if there is none, or if this member hides it. */
  ownerOf(key: Key): Member<M> | undefined
  /**
   * Runs the handler of that key's task, wherever it runs, at most once. Waits for a start, a move or a restart.
   * `timeoutMs` covers all of that, and is 10,000 by default.
   *
   * Rejects as a method's `call()` does, and with `ROLLCALL_NO_MEMBER` if no host has set that key.
   */
  call(
    key: Key,
    ...request: undefined extends In
      ? [data?: In, options?: WithText<CallOptions>]
      : [data: In, options?: WithText<CallOptions>]
  ): Promise<Out>
  /** Stops this member's tasks, hands their keys over and frees the name. Resolves once they have stopped. May be called twice. */
  close(): Promise<void>
  /** Calls {@link Tasks.close}. */
  [Symbol.asyncDispose](): Promise<void>
}
