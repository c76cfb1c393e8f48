/**
 * The connection between the service's thread (port.ts) and the protocol thread (host.ts). src/net implements it with
 * a worker thread, and the simulator with its scheduler.
 */
import type { RoundTrip } from '../../protocol/detection/round-trip.ts'
import type { Command, Gone, RuntimeEvent, RuntimeOptions } from '../port.ts'
import type { RuntimeStats } from '../traffic.ts'

export interface ThreadSetup {
  readonly options: RuntimeOptions
  readonly hungAfterMs: number
}

/** `ack`: the service has handled the oldest batch in flight. */
export type ToHost = Command | { readonly type: 'ack' }

export interface Batch {
  readonly events: readonly RuntimeEvent[]
  /** Comes with `closed`, for reads after the thread has ended. */
  readonly final?: Pick<Replies, 'stats' | 'gone'> & { readonly roundTrips: ReadonlyMap<string, RoundTrip | undefined> }
}

export type Query =
  | { readonly type: 'joined' | 'stats' | 'gone' | 'usage' }
  | { readonly type: 'roundTrip'; readonly name: string }
  | Extract<Command, { type: 'exit' }>

export interface Replies {
  readonly joined: boolean
  readonly stats: RuntimeStats
  /** `now` is by the protocol thread's clock, whose origin differs from the service's. */
  readonly gone: { readonly members: readonly Gone[]; readonly now: number }
  readonly roundTrip: RoundTrip | undefined
  /** The latest report of the memory that waiting messages take, and how many there have been. Batches have them all too. */
  readonly usage: { readonly latest: RuntimeEvent | undefined; readonly count: number }
  /** The events that the exit has caused. */
  readonly exit: readonly RuntimeEvent[]
}

/** The service's end. */
export interface ServiceLink {
  /** Arrives later and in order, even if the caller blocks from now on. */
  post(message: ToHost): void
  /** Blocks until the host has handled all earlier messages and this query. Undefined if that takes too long. */
  call(query: Query, timeoutMs: number): { readonly value: unknown } | undefined
  /** Increments the heartbeat counter. */
  beat(): void
  /** Ends the thread. No handler is called afterwards. */
  close(): void
}

/** Called on the service's event loop, and never from within a method of the link. */
export interface ServiceHandlers {
  receive(batch: Batch): void
  /** The thread could not start or has died, and its sockets are closed. */
  failed(cause: unknown): void
}

/** The protocol thread's end. */
export interface HostLink {
  post(batch: Batch): void
  /** Reads the heartbeat counter. */
  beats(): number
  /** Calls back at the end of this iteration of the thread's event loop. */
  defer(callback: () => void): void
}

/** Starts a thread that runs a `ThreadHost`. May throw. */
export type StartThread = (setup: ThreadSetup, handlers: ServiceHandlers) => ServiceLink

/** What `Surroundings` must offer in addition for `thread: true`. */
export interface Threads {
  readonly startThread?: StartThread | undefined
}
