/** What a member's tasks do, for the simulator's checks and reports. Nobody listens in production. */

/** Why the signal of a run has aborted. */
export type AbortKind = 'moved' | 'dropped' | 'leaving' | 'lost' | 'failed'

/** A member has at most one run of a key at a time, so the key identifies it. */
interface OfRun {
  readonly name: string
  readonly key: string | number
}

/** Each run gives `start`, one `abort`, and `end`, in that order. A run that never stops gives no `end`. */
export type TaskActivity =
  /** A call of `set()` has taken effect. The array does not change afterwards. */
  | {
      readonly type: 'set'
      readonly name: string
      readonly keys: readonly (string | number)[]
      readonly minHosts: number
    }
  /** The member gives up all keys of that name, by `close()` or because it leaves or closes. May be repeated. */
  | { readonly type: 'close'; readonly name: string }
  /** The task is about to be called. */
  | (OfRun & { readonly type: 'start' })
  /** The signal is about to abort. A task that has thrown or ended by itself has the kind `failed`. */
  | (OfRun & { readonly type: 'abort'; readonly kind: AbortKind })
  /**
   * The user's code has thrown something other than the abort itself. `task` includes `fail()`, and precedes the
   * `abort` that it causes. `cleanup` includes listeners of the signal. `cleanup` and `handler` may follow `end`.
   */
  | (OfRun & { readonly type: 'error'; readonly source: 'task' | 'cleanup' | 'handler'; readonly error: unknown })
  /** The task has returned, and has no way to stop. It keeps its key until a leave or `close()`. */
  | (OfRun & { readonly type: 'unstoppable' })
  /** The run has settled or is given up, so the key is free to move or restart. */
  | (OfRun & { readonly type: 'end' })

/** Must not act on the member, and never throws. */
export type TaskObserver = (activity: TaskActivity) => void
