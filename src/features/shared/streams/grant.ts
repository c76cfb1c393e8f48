/**
 * The receiver's end of flow control: what one peer may send. That is its share of the socket, unless the service's
 * backlog is a reason for less. A datagram can hold hundreds of messages and is acknowledged before they are handled.
 *
 * Every few messages a checkpoint follows them through the inbox. Its return shows that they have been handled, and
 * how long that took. Amounts are weights: see {@link MESSAGE_WEIGHT}.
 */
import type { Instant } from '../../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../../wire/limits.ts'
import type { ChannelMessage } from './chunks.ts'
import type { Ack } from './codec.ts'
import { STEADY_QUEUE_LIMIT } from '../../../protocol/tools/queue-limits.ts'
import { BACKLOG_MS, CREDIT_LIFETIME_MS, LAST_BURST_LIMIT } from './limits.ts'

/** A message weighs this much beyond its bytes, because a handler's time depends mostly on the number of calls. */
const MESSAGE_WEIGHT = 2048

/** The limit while the handlers' speed is unknown, and for the fastest. */
const INITIAL_LIMIT = 64 * MESSAGE_WEIGHT
const MAX_LIMIT = STEADY_QUEUE_LIMIT

const CHECKPOINTS_PER_LIMIT = 4

/** The segments that a pause still admits: those in flight or from a peer that is leaving, and then its last burst. */
const PAUSE_ALLOWANCE = 4 * LAST_BURST_LIMIT

export type Credit = Pick<Ack, 'credit' | 'creditBytes' | 'leaveCredit'>

export interface Checkpoint {
  /** Of the messages since the previous checkpoint. */
  readonly weight: number
  /** Of all messages that were not known to be handled when it set out. */
  readonly ahead: number
}

export class Grant {
  readonly #isBlocked: () => boolean
  /** Finite while paused. */
  #allowance = Infinity
  #hasDenied = false
  #hasDeparted = false
  /** Of unhandled messages: what the handlers drain in {@link BACKLOG_MS}. */
  #limit = INITIAL_LIMIT
  #measuredAt = -Infinity
  /** Those that a checkpoint follows, and those since. */
  #checked = 0
  #unchecked = 0
  /** What the next segment is expected to weigh. */
  #segmentWeight = DATAGRAM_LIMIT
  /** The segments of a message that is still incomplete. */
  #partial = 0

  constructor(isBlocked: () => boolean) {
    this.#isBlocked = isBlocked
  }

  /** Whether the handlers have no room until a checkpoint returns. */
  get awaitsHandlers(): boolean {
    return this.#handlerRoom === 0
  }

  /** Whether a checkpoint has yet to return. */
  get awaitsCheckpoint(): boolean {
    return this.#checked > 0
  }

  /** From now on a checkpoint follows every message, so that the member can tell when it may close. */
  onDepart(): void {
    this.#hasDeparted = true
  }

  /** Whether there is credit for a sender that has none, and would otherwise learn of it only by a probe. */
  get hasReopened(): boolean {
    return this.#hasDenied && this.#allowance === Infinity && !this.awaitsHandlers
  }

  /** The credit for an acknowledgement, given the peer's share of the socket. */
  issue(datagrams: number, bytes: number | undefined): Credit {
    const room = this.#allowance === Infinity ? this.#handlerRoom : 0
    const leaveCredit = Math.min(datagrams, this.#allowance - LAST_BURST_LIMIT)
    this.#hasDenied = room === 0
    return {
      credit: Math.min(datagrams, room),
      creditBytes: bytes && Math.min(bytes, room * DATAGRAM_LIMIT),
      leaveCredit: leaveCredit > room ? leaveCredit : undefined,
    }
  }

  setPaused(isPaused: boolean): void {
    this.#allowance = isPaused ? Math.min(this.#allowance, PAUSE_ALLOWANCE) : Infinity
  }

  /** Whether one more segment is accepted. */
  admit(): boolean {
    return this.#allowance-- > 0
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
    const leastWeight = this.#hasDeparted ? MESSAGE_WEIGHT : this.#limit / CHECKPOINTS_PER_LIMIT
    if (weight < leastWeight || this.#checked > MAX_LIMIT) return undefined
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

  /** In segments. A blocked service has no speed to follow, and the thread bounds its backlog in bytes. */
  get #handlerRoom(): number {
    if (this.#isBlocked()) return Infinity
    const room = this.#limit - this.#checked - this.#unchecked
    // A long message is a single call, so it may arrive ever faster.
    return room > 0 ? Math.ceil(room / this.#segmentWeight) + this.#partial : 0
  }

  /** The next burst may be for another handler. */
  #expire(now: Instant): void {
    this.#measuredAt = now
    this.#limit = Math.min(this.#limit, INITIAL_LIMIT)
    this.#segmentWeight = DATAGRAM_LIMIT
  }
}
