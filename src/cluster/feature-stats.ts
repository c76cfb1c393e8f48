/** The layers' share of `stats()`, by the name of the layer. */
export interface FeatureStats {
  readonly messaging: MessagingStats & { readonly broadcasts: BroadcastStats }
  readonly streams: StreamStats
}

/** Direct messages: `send()`, `ask()` and replies. */
export interface MessagingStats {
  /** Messages and requests that were queued, each counted once however many datagrams it took. */
  readonly sent?: number
  /** Messages and requests that arrived. */
  readonly received?: number
  /** Replies that were queued, including those to `askAll()`. */
  readonly repliesSent?: number
  /** Replies that arrived for an open `ask()` or `askAll()`. */
  readonly repliesReceived?: number
  /** Calls of `send()` that returned false because of a full queue or a rate limit. */
  readonly rejected: number
  /** Messages that `send()` accepted and the peer never acknowledged, and replies dropped at a full queue. */
  readonly lost: number
  /** Messages that arrived here and were dropped before a handler or a reader of `events()` got them. */
  readonly unhandled: number
}

/** `broadcast()` and `askAll()`. */
export interface BroadcastStats {
  /** This member's broadcasts and requests that wait to be sent. */
  readonly queued: number
  /** Received broadcasts that wait for a slow handler, or for their sender to be identified. */
  readonly undelivered: number
  /** Memory held for repairing what other members missed. */
  readonly retainedBytes: number
  /** This member's broadcasts and requests that were given up: on overflow, on timeout, or when it ended. */
  readonly dropped: number
  /** Broadcasts of others that are known never to reach this member's handlers. */
  readonly missed: number
  /** Retained broadcasts that were discarded early for lack of room. */
  readonly evicted: number
}

/** The reliable streams that carry direct messages and topics. */
export interface StreamStats {
  /** Bytes that peers have not acknowledged yet. */
  readonly queuedBytes: number
  /** Memory held for messages that have arrived in part or out of order. */
  readonly reassemblyBytes: number
  /** Datagrams that were sent again. */
  readonly retransmissions: number
  /** Streams that were abandoned because the receiver no longer followed them. */
  readonly resets: number
}
