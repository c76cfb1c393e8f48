/**
 * The handlers' part of a peer's credit. A datagram can hold hundreds of messages and is acknowledged before they are
 * handled, so a count of datagrams says nothing about how long the next request will wait.
 *
 * Every few messages a checkpoint follows them through the inbox. Its return shows that they have been handled, and
 * how long that took. Amounts are weights: see {@link MESSAGE_WEIGHT}.
 */
import type { Instant } from '../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../wire/limits.ts'
import type { ChannelMessage } from './chunks.ts'
import { BACKLOG_MS, CREDIT_LIFETIME_MS, PEER_QUEUE_LIMIT } from './limits.ts'

/** A message weighs this much beyond its bytes, because a handler's time depends mostly on the number of calls. */
const MESSAGE_WEIGHT = 2048

/** The limit while the handlers' speed is unknown, and for the fastest. */
const INITIAL_LIMIT = 64 * MESSAGE_WEIGHT
const MAX_LIMIT = PEER_QUEUE_LIMIT

const CHECKPOINTS_PER_LIMIT = 4

export interface Checkpoint {
  /** Of the messages since the previous checkpoint. */
  readonly weight: number
  /** Of all messages that were not known to be handled when it set out. */
  readonly ahead: number
}

/** One peer's messages that the handlers have yet to get through, limited to what they drain in {@link BACKLOG_MS}. */
export class Unhandled {
  #limit = INITIAL_LIMIT
  #measuredAt = -Infinity
  /** Those that a checkpoint follows, and those since. */
  #checked = 0
  #unchecked = 0
  /** What the next segment is expected to weigh. */
  #segmentWeight = DATAGRAM_LIMIT
  /** The segments of a message that is still incomplete. */
  #partial = 0

  /** How many more segments fit. Zero only while a checkpoint is under way. */
  get credit(): number {
    const room = this.#limit - this.#checked - this.#unchecked
    // A long message is a single call, so it may arrive ever faster.
    return room > 0 ? Math.ceil(room / this.#segmentWeight) + this.#partial : 0
  }

  /** A datagram has completed these messages. `fullSegments` is zero if its sender had no more to send. */
  add(messages: readonly ChannelMessage[], fullSegments: number, now: Instant): void {
    if (now - this.#measuredAt > CREDIT_LIFETIME_MS) this.#expire(now)
    for (const { data } of messages) this.#unchecked += MESSAGE_WEIGHT + data.length
    this.#partial = messages.length === 0 ? this.#partial + fullSegments : 0
    const weight = DATAGRAM_LIMIT + (MESSAGE_WEIGHT * messages.length) / Math.max(1, fullSegments)
    this.#segmentWeight = fullSegments > 0 ? weight : Math.max(weight, this.#segmentWeight)
  }

  /** The checkpoint that is due, if any. A peer that ignores its credit causes only a bounded number of them. */
  takeCheckpoint(): Checkpoint | undefined {
    const weight = this.#unchecked
    if (weight < this.#limit / CHECKPOINTS_PER_LIMIT || this.#checked > MAX_LIMIT) return undefined
    this.#checked += weight
    this.#unchecked = 0
    return { weight, ahead: this.#checked }
  }

  /** `waitedMs` is the handlers' time for which the checkpoint has waited, also behind other peers' messages. */
  onHandled({ weight, ahead }: Checkpoint, waitedMs: number, now: Instant): void {
    // It may stem from the connection to an earlier instance of that name.
    this.#checked = Math.max(0, this.#checked - weight)
    this.#measuredAt = now
    const drained = Math.max(MESSAGE_WEIGHT, (ahead * BACKLOG_MS) / waitedMs)
    this.#limit = Math.min(drained, 2 * Math.max(this.#limit, weight), MAX_LIMIT)
  }

  /** The next burst may be for another handler. */
  #expire(now: Instant): void {
    this.#measuredAt = now
    this.#limit = Math.min(this.#limit, INITIAL_LIMIT)
    this.#segmentWeight = DATAGRAM_LIMIT
  }
}
