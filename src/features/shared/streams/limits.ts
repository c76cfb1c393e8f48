/** The bounds of reliable streams. Windows and credit count datagrams, because Node's read limit does. */
import { PAYLOAD_LIMIT } from '../payload/format.ts'

const MIB = 1024 * 1024

/** Among the feature bits: this member sends and joins slices. Only members of 0.20 read it. */
export const SLICES_BIT = 0x800

/** The largest message on a stream: a payload and its feature's header. */
export const STREAM_MESSAGE_LIMIT: number = PAYLOAD_LIMIT + 4096

/** What a message costs for each recipient after the first: a pointer, in an array with spare room. */
export const RECIPIENT_OVERHEAD = 12

/** More than a round trip delivers. A leave that finds so much queued gets more time. */
export const LEAVE_BACKLOG_BYTES: number = 64 * 1024

/** What a queued message costs in memory beyond its bytes. */
export const MESSAGE_OVERHEAD = 128

/** Bytes of incomplete and out-of-order messages from all peers. The stream that exceeds it is reset. */
export const REASSEMBLY_LIMIT: number = 128 * MIB

/** How far a sender may run ahead of its oldest unacknowledged segment. */
export const WINDOW_SEGMENTS = 256

/** The most datagrams that Node reads from a socket in one loop iteration. */
export const READS_PER_ITERATION = 32

/** What a peer may have in flight on a new or idle stream, however many peers there are. */
export const INITIAL_CREDIT = 4

/**
 * The most that a receiver grants its busy peers together. A loop may turn slow at any moment with all of this in
 * flight, and a probe then waits for two iterations.
 */
export const MAX_CREDIT = 64

/** The credit of a stream without a backlog. With few peers it is larger, as long as all together stay within {@link MAX_CREDIT}. */
export function baseCredit(peers: number): number {
  return Math.max(INITIAL_CREDIT, Math.floor(MAX_CREDIT / Math.max(2, peers)))
}

/** The most datagrams that a member sends one peer as it ends. They hold 500 direct messages of 900 bytes. */
export const LAST_BURST_LIMIT = 512

/** Credit that goes unused for this long falls back to {@link baseCredit}. */
export const CREDIT_LIFETIME_MS = 1000

/**
 * How long the messages that wait at either end of a stream may take to drain. Requests queue behind both, so it is a
 * fraction of their timeout.
 */
export const BACKLOG_MS = 200

/** How long an acknowledgement waits for a reply to piggyback on, unless the sender wants it at once. */
export const MAX_ACK_DELAY_MS = 5

/** Datagrams from senders that are not listed yet, and how long each is kept. */
export const UNLISTED_LIMIT = 256
export const UNLISTED_MS = 5000

/** Departed peers whose stream position is kept, so that nothing is delivered twice if they return. */
export const DEPARTED_LIMIT = 4096

/** How long the incomplete messages of a departed peer are kept, at least. */
export const DEPARTED_REASSEMBLY_MS = 5000

/** A stream that has made no progress for this long is reported. Retries are up to 2 s apart, so that is within 10 s. */
export const NO_PATH_MS = 7000
