/** Types for `once()` and `on()` of `node:events`, whose own declarations take only Node's emitters. This module has no code. */
import type { Lease, LeaseEvents } from '../features/lease/lease.ts'
import type { ClusterPresence, PresenceChange } from '../features/presence/presence.ts'
import type { Topic, TopicGap } from '../features/topics/topic.ts'
import type { Cluster } from './cluster.ts'
import type { ClusterEvents } from '../cluster/listeners.ts'

/** Without the watermarks, which need an emitter that can pause. */
export interface IterationOptions {
  /** When aborted, the iteration throws. Default: none. */
  readonly signal?: AbortSignal | undefined
  /** The events that end the iteration. Default: none. */
  readonly close?: readonly string[] | undefined
}

/** What Node declares for the arguments of an event of its own emitters. */
export type Untyped = Parameters<NodeJS.EventEmitter['emit']> extends [unknown, ...infer Rest] ? Rest : never

// Node's own overloads are repeated, so that other uses keep their types: an emitter of type `any` takes the first, and
// `Parameters<typeof once>` the last. No name has a literal type, since the compiler would try that overload first.
declare module 'node:events' {
  function once(emitter: NodeJS.EventEmitter, eventName: string | symbol, options?: OnceOptions): Promise<Untyped>
  /** Resolves with the arguments of the cluster's next event of that name. Rejects if an error ends the cluster. */
  function once<M, D, P, Name extends keyof ClusterEvents<M, D>>(
    emitter: Cluster<M, D, P>,
    eventName: Name,
    options?: OnceOptions,
  ): Promise<Parameters<ClusterEvents<M, D>[Name]>>
  /** Resolves with the argument of the lease's next event of that name. */
  function once<Name extends keyof LeaseEvents>(
    emitter: Lease,
    eventName: Name,
    options?: OnceOptions,
  ): Promise<[LeaseEvents[Name]]>
  /** Resolves with the topic's next gap. */
  function once<T, M, Name extends 'gap'>(
    emitter: Topic<T, M>,
    eventName: Name,
    options?: OnceOptions,
  ): Promise<[TopicGap<M>]>
  /** Resolves with the next change of presence. */
  function once<P, M, Name extends 'change'>(
    emitter: ClusterPresence<P, M>,
    eventName: Name,
    options?: OnceOptions,
  ): Promise<[PresenceChange<M>]>
  function once(emitter: EventTarget, eventName: string, options?: OnceOptions): Promise<Untyped>

  function on(
    emitter: NodeJS.EventEmitter,
    eventName: string | symbol,
    options?: OnOptions,
  ): NodeJS.AsyncIterator<Untyped>
  /** Yields the arguments of each event of that name. Pass `{ close: ['close'] }` to end with the cluster. */
  function on<M, D, P, Name extends keyof ClusterEvents<M, D>>(
    emitter: Cluster<M, D, P>,
    eventName: Name,
    options?: IterationOptions,
  ): NodeJS.AsyncIterator<Parameters<ClusterEvents<M, D>[Name]>>
  /** Yields the argument of each of the lease's events of that name. */
  function on<Name extends keyof LeaseEvents>(
    emitter: Lease,
    eventName: Name,
    options?: IterationOptions,
  ): NodeJS.AsyncIterator<[LeaseEvents[Name]]>
  /** Yields each gap of the topic. */
  function on<T, M, Name extends 'gap'>(
    emitter: Topic<T, M>,
    eventName: Name,
    options?: IterationOptions,
  ): NodeJS.AsyncIterator<[TopicGap<M>]>
  /** Yields each change of presence. */
  function on<P, M, Name extends 'change'>(
    emitter: ClusterPresence<P, M>,
    eventName: Name,
    options?: IterationOptions,
  ): NodeJS.AsyncIterator<[PresenceChange<M>]>
  function on(emitter: EventTarget, eventName: string, options?: OnOptions): NodeJS.AsyncIterator<Untyped>
}
