/** The public types of presence. */
import type { Member } from '../../cluster/view/member.ts'
import type { WithText } from '../../input/normalize.ts'

/** A result of {@link ClusterPresence.find}. */
export interface PresenceEntry<P = unknown, M = unknown> {
  /** The owner. */
  readonly member: Member<M>
  /** The key under which the owner set it. */
  readonly key: string
  /** The value, as `readPresence` returned it if that option is set. */
  readonly value: P
}

/** A change to one member's entries, which reads already reflect. */
export interface PresenceChange<M = unknown> {
  /** The owner, which may be this member. */
  readonly member: Member<M>
  /** The keys that are new or have a new value. */
  readonly changed: readonly string[]
  /** The keys that are gone. */
  readonly deleted: readonly string[]
}

/** Entries with values of type `P`, which one member writes, all members read, and which disappear with their owner. */
export interface ClusterPresence<P = unknown, M = unknown> {
  /**
   * Sets one of this member's entries, also before start(). The value is plain data, as in metadata, and is copied.
   *
   * Throws and changes nothing: `ROLLCALL_LIMIT` beyond 1 KiB for the key, 64 KiB for the value or 16 MiB in all,
   * `ROLLCALL_MESSAGE` for a value that cannot be sent or that `readPresence` rejects, and `ROLLCALL_STATE` for an observer
   * and once the cluster has closed. It has no effect once a leave has finished its work, and until a signal of `leaveOn` has
   * ended the process.
   */
  set(key: string, value: P): void
  /** Deletes one of this member's entries, and returns whether it existed. Safe to call during and after shutdown. */
  delete(key: string): boolean
  /** That member's entries, as a read-only map that stays current until the member leaves. Empty if it is not listed. */
  of(name: string): ReadonlyMap<string, P>
  /** The entries whose key has the prefix, this member's included, in the order of `members()`. It uses an index. */
  find(prefix?: string): PresenceEntry<P, M>[]
  /** Like find(), but for exactly this key. Costs one lookup per member, however many entries there are. */
  get(key: string): PresenceEntry<P, M>[]
  /**
   * Resolves once start() has resolved and the entries of all listed peers have arrived. It does not wait for later
   * changes. Rejects with `ROLLCALL_LIMIT` if they do not fit into this process, `ROLLCALL_TIMEOUT`, the signal's reason,
   * `ROLLCALL_OPTIONS`, or `ROLLCALL_STATE` for an observer and when the cluster closes.
   */
  synced(options?: WithText<SyncedOptions>): Promise<void>
  /** Calls the handler after each batch of changes, and just before the `leave` event of a member that had entries. */
  on(event: 'change', handler: (change: PresenceChange<M>) => void): this
  /** Like on(), but for the next change only. */
  once(event: 'change', handler: (change: PresenceChange<M>) => void): this
  /** Removes a handler that on() or once() has added. */
  off(event: 'change', handler: (change: PresenceChange<M>) => void): this
}

/** Options of {@link ClusterPresence.synced}. */
export interface SyncedOptions {
  /** When aborted, synced() rejects with the signal's reason. Default: none. */
  readonly signal?: AbortSignal | undefined
  /** After this time, synced() rejects with `ROLLCALL_TIMEOUT`, which names the missing peers. Default: no limit. */
  readonly timeoutMs?: number | undefined
}
