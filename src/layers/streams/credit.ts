/**
 * Flow control. Node reads at most 32 datagrams per loop iteration, so a slow loop must grant less credit or probes
 * queue behind data.
 */
import type { Task } from '../../protocol/schedule.ts'
import { type Instant, later } from '../../protocol/types.ts'
import { CREDIT_LIFETIME_MS, INITIAL_CREDIT, MAX_ACK_DELAY_MS, MAX_CREDIT } from './limits.ts'

const READS_PER_ITERATION = 32

/** However slow the loop is, this leaves half of each iteration's reads for everything else. */
const MIN_CREDIT = READS_PER_ITERATION / 2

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
  #current = new Period()
  #previous = new Period()
  #periodEndsAt = -Infinity
  /** While data arrives, the lateness of this deadline samples the length of a loop iteration. */
  #sampleAt: Instant | undefined

  /** `maxQueueingMs`: how long a probe may wait behind data. */
  constructor(maxQueueingMs: number) {
    this.#maxQueueingMs = maxQueueingMs
  }

  /** With little credit every segment is urgent, but only a sender with a backlog fills one after the other. */
  onSegment(name: string, urgent: boolean, isFull: boolean, now: Instant): void {
    this.#rotate(now)
    const run = isFull ? (this.#current.senders.get(name) ?? this.#previous.senders.get(name) ?? 0) + 1 : 0
    this.#current.senders.set(name, run)
    if (urgent && run >= INITIAL_CREDIT) this.#current.busy.add(name)
    this.#sampleAt ??= later(now, MAX_ACK_DELAY_MS)
  }

  creditFor(name: string): number {
    const [current, previous] = [this.#current, this.#previous]
    const drainedPerMs = READS_PER_ITERATION / Math.max(current.slowestIterationMs, previous.slowestIterationMs)
    const total = Math.min(MAX_CREDIT, Math.max(MIN_CREDIT, drainedPerMs * this.#maxQueueingMs))
    const share =
      current.busy.has(name) || previous.busy.has(name)
        ? total / Math.max(current.busy.size, previous.busy.size)
        : Math.min(INITIAL_CREDIT, total / Math.max(current.senders.size, previous.senders.size))
    return Math.max(1, Math.floor(share))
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

  #rotate(now: Instant): void {
    if (now < this.#periodEndsAt) return
    this.#previous = this.#current
    this.#current = new Period()
    this.#periodEndsAt = now + CREDIT_LIFETIME_MS
  }
}
