/** The public types of `rollcall/objects`. */
import type { Member } from '../../index.ts'

/** What `load` returns. */
export interface StoredObject<State> {
  /** A new object, which shares no part with another state. For a key that is not stored, the initial state. */
  readonly state: State
  /** The version that is stored with it. A key that is not stored has none. */
  readonly version?: string | null | undefined
}

/** The third argument of `save`. */
export interface ObjectChange {
  /** The version that the database must still have. Undefined if it must not have the key yet. */
  readonly expected: string | undefined
  /** The version to store with the state: at most 255 ASCII characters, and different for each save. */
  readonly version: string
}

/** The queries that keep objects in your database. */
export interface ObjectStore<State> {
  /** Reads the state and its version in one step. */
  readonly load: (key: string) => PromiseLike<StoredObject<State>>
  /**
   * Stores the state and the new version in one step, but only if the stored version is the expected one. Resolves
   * with whether it did. It may cover several writes. It must not delete the key. After its first save, each member
   * calls it once with a wrong `expected`, as a test.
   */
  readonly save: (key: string, state: State, change: ObjectChange) => PromiseLike<boolean>
  /** Reads only the version. A key that is not stored has none. */
  readonly version: (key: string) => PromiseLike<string | null | undefined>
  /** Frees what `load` has opened. It must not save: the state may be out of date, or half changed. Default: none. */
  readonly unload?: ((key: string, state: State) => void) | undefined
}

/** The options of {@link createObjects} besides the queries. A duration may also be text, such as `'30s'`. */
export interface ObjectSettings<M = unknown> {
  /** Which members keep objects. Give all members the same function. Default: all. */
  readonly hosts?: ((member: Member<M>) => boolean) | undefined
  /** How old the state that a read sees may be. Default: 0, so each read compares versions. */
  readonly staleMs?: number | string | undefined
  /** An object is unloaded after this time without a call. Default: 120,000. */
  readonly idleMs?: number | string | undefined
  /** The most objects of this kind on this member. The least recently used makes room, also in a full heap. Default: 10,000. */
  readonly maxLoaded?: number | string | undefined
  /** Limits each call, with its retries. A query gets nine tenths of it. Default: 10,000. */
  readonly timeoutMs?: number | string | undefined
}

/** Options of {@link createObjects}. A member without the queries only makes calls. */
export type ObjectsOptions<State, M = unknown> = ObjectSettings<M> &
  (
    | ObjectStore<State>
    | {
        /** Default: none, for a member that only makes calls. */
        readonly load?: undefined
      }
  )

/**
 * Calls the object of that key, wherever it lives. It rejects like `Method.call`. If the error has `mayHaveRun: false`,
 * nothing was saved. Otherwise a write may have been saved, or may still be.
 */
export type ObjectMethod<In, Out> = (key: string, input: In) => Promise<Out>

/** Makes an async method a type error. */
export type Synchronous<Out> = Out extends PromiseLike<unknown> ? 'a method of an object must be synchronous' : Out

/** One kind of object: see {@link createObjects}. */
export interface Objects<State> {
  /**
   * Defines a method that changes the state in place. Its call resolves once the change is saved. It may run again, as
   * when another member has written first, so it must have no other effect. If it throws, nothing is saved.
   *
   * One member's successful writes to a key are applied in the order of their calls, also if they are not awaited.
   */
  write<In = void, Out = void>(
    name: string,
    run: (state: State, input: In) => Out & Synchronous<Out>,
  ): ObjectMethod<In, Out>
  /** Defines a method that changes nothing. It sees every write that was acknowledged before its call. */
  read<In = void, Out = void>(
    name: string,
    run: (state: Readonly<State>, input: In) => Out & Synchronous<Out>,
  ): ObjectMethod<In, Out>
}
