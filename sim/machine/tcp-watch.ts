/** What the TCP of a machine reports to an observer, which must not act on the run. */
import type { Address } from '../../src/protocol/types.ts'

/** Shorter waits are the ordinary cost of one lost segment, or of a busy machine. */
export const STALL_MS = 500

/** A connection as one of its ends sees it. The port is an ordinary one, from 0 to 65,535. */
export interface Ends {
  readonly remote: Address
  /** Whether the other end opened the connection; if so, this is the port that it connected to. */
  readonly listeningPort: number | undefined
}

/** An end that its process still has open, while the other end no longer exists. */
export interface HalfOpen {
  readonly host: string
  readonly peer: string
  /** That of the server. */
  readonly port: number
  readonly isClient: boolean
  /** When the other end went. */
  readonly sinceMs: number
  /** Whether all that it has sent was acknowledged. */
  readonly isIdle: boolean
  readonly keepAliveMs: number | undefined
}

export interface Stall {
  /** `connect` and `send` wait for the network, `write` and `read` for a process that is blocked or paused. */
  readonly of: 'connect' | 'send' | 'write' | 'read'
  readonly sinceMs: number
  /** The start of what waits. */
  readonly bytes: Uint8Array
}

export type StallOutcome = 'delivered' | 'abandoned'

export type EndStall = (outcome: StallOutcome, bytesBehind: number) => void

export interface TcpWatch {
  /** A connection that this machine initiated is open. */
  connected(ends: Ends): void
  /** `code` is the system's, such as `ECONNREFUSED`. `wasOpen`: it was established, and this end had not closed it. */
  failed(ends: Ends, code: string, wasOpen: boolean): void
  /** A host name has no address. */
  unresolved(name: string): void
  /** Returns a function that is called at most once, when the wait is over, with the bytes that were queued behind. */
  stalled(ends: Ends, stall: Stall): EndStall
}
