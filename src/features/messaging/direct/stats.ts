import { counter, gauge, type StatRule } from '../../../cluster/client/metrics.ts'

/** How this member's calls of one method have ended. */
export interface CallCounts {
  /** It resolved. */
  readonly ok: number
  /** The handler threw. */
  readonly threw: number
  /** The other member's `read` or `readMessage` refused the request. */
  readonly refused: number
  /** The other member had no handler. */
  readonly noHandler: number
  /** It rejected with `ROLLCALL_TIMEOUT`, or with the `TimeoutError` of its signal. */
  readonly timeout: number
  /** It rejected with `ROLLCALL_NO_MEMBER`. */
  readonly noMember: number
  /** Its signal aborted for another reason. */
  readonly aborted: number
  /** Its arguments or its reply were invalid, or this member was not running. */
  readonly other: number
}

/** How the requests for one method that this member received have ended. */
export interface HandledCounts {
  /** The handler replied. */
  readonly ok: number
  /** The handler threw. */
  readonly threw: number
  /** `read` or `readMessage` refused the request. */
  readonly refused: number
  /** There was no handler. */
  readonly noHandler: number
  /** The caller gave up or was removed, or this member closed, before the reply. */
  readonly cancelled: number
}

/** Direct messages: `send()`, `ask()`, methods and replies. */
export interface MessagingStats {
  /** Messages and requests that were queued, each counted once however many datagrams it took. */
  readonly sent: number
  /** Messages and requests that arrived. */
  readonly received: number
  /** Replies that were queued, including those to `askAll()`. */
  readonly repliesSent: number
  /** Replies that arrived for an open `call()`, `ask()` or `askAll()`. */
  readonly repliesReceived: number
  /** Calls of `send()` that returned false because of a full queue. */
  readonly rejected: number
  /** Messages that `send()` accepted and the peer never acknowledged, and replies dropped at a full queue. */
  readonly lost: number
  /** Messages that arrived here and were dropped before a handler or a reader of `events()` got them. */
  readonly unhandled: number
  /** The requests that this member made. Key: the method, `(ask)` for `ask()`, or `(other)` beyond 256 names. */
  readonly calls: Readonly<Record<string, CallCounts>>
  /** How many of its requests wait for a reply now, with the same keys. */
  readonly openCalls: Readonly<Record<string, number>>
  /** The total duration of those that have ended, with the same keys. */
  readonly callSeconds: Readonly<Record<string, number>>
  /** The requests that it received, with the same keys. A method that it has never served counts as `(other)`. */
  readonly handled: Readonly<Record<string, HandledCounts>>
}

export const DIRECT_METRICS: readonly StatRule[] = [
  counter(
    'messaging.calls.*.*',
    'calls',
    'requests made: `ok`; failed at the other member as `threw`, `refused` or `noHandler`; or `timeout`, `noMember`, `aborted` or `other`',
    'method',
    'outcome',
  ),
  gauge('messaging.openCalls.*', 'calls_open', 'requests made that wait for a reply', 'method'),
  counter(
    'messaging.callSeconds.*',
    'call_seconds',
    'the total duration of the requests made that have ended',
    'method',
  ),
  counter(
    'messaging.handled.*.*',
    'calls_handled',
    'requests received: `ok`, `threw`, `refused` by a validator, `noHandler`, or `cancelled` before the reply',
    'method',
    'outcome',
  ),
  counter('messaging.sent', 'messages_sent', 'direct messages and requests sent'),
  counter('messaging.received', 'messages_received', 'direct messages and requests received'),
  counter('messaging.repliesSent', 'replies_sent', 'replies sent'),
  counter('messaging.repliesReceived', 'replies_received', 'replies received for open requests'),
  counter('messaging.rejected', 'messages_rejected', 'calls of send() that returned false because of a full queue'),
  counter(
    'messaging.lost',
    'messages_lost',
    'sent messages that were never acknowledged, and replies dropped at a full queue',
  ),
  counter(
    'messaging.unhandled',
    'messages_unhandled',
    'received messages that were dropped before the service got them',
  ),
]
