/** The bounds that a sender's queues and a receiver's mailboxes share. */

/** A backlog that is no burst. Requests and replies beyond it wait in the client, where they can still be withdrawn. */
export const STEADY_QUEUE_LIMIT: number = 16 * 1024 * 1024

/** A peer may queue this much even when slow peers have used up the budget. */
export const PEER_QUEUE_RESERVE: number = 64 * 1024

/** How long a receiver that makes no progress may delay a sender. */
export const STALL_TIMEOUT_MS = 5000

/** How often a handler that is behind repeats its request to wait. That expires after {@link STALL_TIMEOUT_MS}. */
export const HOLD_REFRESH_MS = 1000

/** With more than this waiting for a handler, its senders are asked to wait, until half of it is left. */
export const HOLD_BYTES: number = 128 * 1024

/** How long a receiver without progress may delay a sender in order to lose nothing. A database's failover fits into it. */
export const STOP_TIMEOUT_MS = 60_000
