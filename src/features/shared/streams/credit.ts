/**
 * Flow control. Node reads at most 32 datagrams per loop iteration, so a slow loop must grant less credit or probes
 * queue behind data.
 */
import type { Task } from '../../../protocol/schedule.ts'
import { type Instant, later } from '../../../protocol/types.ts'
import { CREDIT_LIFETIME_MS, INITIAL_CREDIT, MAX_ACK_DELAY_MS, MAX_CREDIT, READS_PER_ITERATION } from './limits.ts'

/** However slow the loop is, this leaves half of each iteration's reads for everything else. */
const MIN_CREDIT = READS_PER_ITERATION / 2

/** The system may charge a datagram twice its size, and half of the receive buffer stays free for probes and gossip. */
const BUFFER_SHARE = 1 / 4

/** What was observed during one {@link CREDIT_LIFETIME_MS}. Bound of both: the members. */
class Period {
  slowestIterationMs = 0
  /** Value: how many full segments it has sent in a row. */
  readonly senders = new Map<string, number>()
  /** Those that ran short of window with a backlog. */
  readonly busy = new Set<string>()
}

/** Measures how fast the socket drains, and shares that among the peers that send. */
export class CreditPool implements Task {
  readonly #maxQueueingMs: number
  readonly #bytesPerCredit: number
  #current = new Period()
  #previous = new Period()
  #periodEndsAt = -Infinity
  /** While data arrives, the lateness of this deadline samples the length of a loop iteration. */
  #sampleAt: Instant | undefined

  /** `maxQueueingMs`: how long a probe may wait behind data. */
  constructor(maxQueueingMs: number, receiveBufferBytes: number = 0) {
    this.#maxQueueingMs = maxQueueingMs
    this.#bytesPerCredit = (BUFFER_SHARE * receiveBufferBytes) / MAX_CREDIT
  }

  /** With little credit every segment is urgent, but only a sender with a backlog fills one after the other. */
  onSegment(name: string, urgent: boolean, fullSegments: number, now: Instant): void {
    this.#rotate(now)
    const before = this.#current.senders.get(name) ?? this.#previous.senders.get(name) ?? 0
    const inARow = fullSegments > 0 ? before + fullSegments : 0
    this.#current.senders.set(name, inARow)
    if (urgent && inARow >= INITIAL_CREDIT) this.#current.busy.add(name)
    this.#sampleAt ??= later(now, MAX_ACK_DELAY_MS)
  }

  /** In datagrams. `base` is the most for a peer without a backlog. */
  creditFor(name: string, base: number = INITIAL_CREDIT): number {
    const senders = Math.max(this.#current.senders.size, this.#previous.senders.size)
    return Math.max(1, Math.floor(this.#backlogShare(name) ?? Math.min(base, this.#total / senders)))
  }

  /** What a peer with a backlog may have in flight in large datagrams. Undefined for others. */
  bytesFor(name: string): number | undefined {
    const share = this.#backlogShare(name)
    return share && Math.floor(share * this.#bytesPerCredit)
  }

  earliest(): Instant | undefined {
    return this.#sampleAt
  }

  duties(now: Instant): void {
    if (this.#sampleAt === undefined || now < this.#sampleAt) return
    this.#rotate(now)
    this.#current.slowestIterationMs = Math.max(this.#current.slowestIterationMs, now - this.#sampleAt)
    this.#sampleAt = undefined
  }

  /** How long a datagram may have waited in the socket: the slowest recent loop iteration. */
  get iterationMs(): number {
    return Math.max(this.#current.slowestIterationMs, this.#previous.slowestIterationMs)
  }

  get #total(): number {
    return Math.min(MAX_CREDIT, Math.max(MIN_CREDIT, (READS_PER_ITERATION / this.iterationMs) * this.#maxQueueingMs))
  }

  #backlogShare(name: string): number | undefined {
    const [current, previous] = [this.#current.busy, this.#previous.busy]
    return current.has(name) || previous.has(name) ? this.#total / Math.max(current.size, previous.size) : undefined
  }

  #rotate(now: Instant): void {
    if (now < this.#periodEndsAt) return
    this.#previous = this.#current
    this.#current = new Period()
    this.#periodEndsAt = now + CREDIT_LIFETIME_MS
  }
}
