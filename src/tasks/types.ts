/** The public types of `rollcall/tasks`. */
import type { Member } from '../index.ts'

/** Identifies a task. A number and its decimal string are the same key. */
export type TaskKey = string | number

/** The second argument of a task. */
export interface TaskContext {
  /** Aborts when the task must stop: its key moves or is dropped, the tasks are closed, or the member leaves. */
  readonly signal: AbortSignal
}

/**
 * Does the work for one key until `signal` aborts. It lasts until its promise settles, or until the abort if it returns
 * none. If it throws or settles before the abort, it is restarted after a pause, with a warning.
 */
export type Task<Key extends TaskKey = string> = (key: Key, context: TaskContext) => PromiseLike<unknown> | void

/** The options of {@link createTasks}. */
export interface TasksOptions {
  /** This member runs no task while it knows of fewer hosts, itself included. Leaving hosts do not count. Default: 1. */
  readonly minHosts?: number | string | undefined
}

/** The tasks of one name, as this member sees them. */
export interface Tasks<Key extends TaskKey = string, M = unknown> extends AsyncDisposable {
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
  /** Aborts this member's tasks, hands their keys over and frees the name. Resolves once they have stopped. May be called twice. */
  close(): Promise<void>
  /** Calls {@link Tasks.close}. */
  [Symbol.asyncDispose](): Promise<void>
}
