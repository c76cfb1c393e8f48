/** The memory for messages that wait. It follows the limits of the process, so that no slow peer can end it. */
import { HOLD_BYTES } from './queue-limits.ts'

const MIB = 1024 * 1024

/** What the process needs for itself and for a service of moderate size. */
const RESERVED_BYTES = 80 * MIB
const LEAST_BYTES = 32 * MIB
const MOST_BYTES = 256 * MIB

export interface MemoryLimits {
  /** Of the old generation. */
  readonly heapBytes: number
  /** Infinite if there is none. */
  readonly containerBytes: number
}

export interface MemoryBudget {
  /** The size of each account. */
  readonly bytes: number
  /** The same without its maximum, for what only the service's own calls can fill. */
  readonly spareBytes: number
  /** What has decided on `bytes`. */
  readonly source: 'heap' | 'container' | 'maximum'
  /** The limit of the heap or of the container, whichever leaves less. */
  readonly limitBytes: number
}

export function budgetFor({ heapBytes, containerBytes }: MemoryLimits): MemoryBudget {
  // Buffers lie outside the heap, so a container must hold both.
  const isContainer = containerBytes / 2 < heapBytes
  const spareBytes = Math.floor(Math.max(LEAST_BYTES, Math.min(heapBytes, containerBytes / 2) - RESERVED_BYTES))
  const source = spareBytes >= MOST_BYTES ? 'maximum' : isContainer ? 'container' : 'heap'
  const limitBytes = isContainer ? containerBytes : heapBytes
  return { bytes: Math.min(MOST_BYTES, spareBytes), spareBytes, source, limitBytes }
}

/** That of the simulator, whose runs are the same on every machine. */
export const AMPLE_BUDGET: MemoryBudget = budgetFor({ heapBytes: 4096 * MIB, containerBytes: Infinity })

/** The shares of a budget that the buffers outside the accounts may take. */
const SHARES: Readonly<Record<'burst' | 'receivedBroadcasts' | 'waitingBroadcasts', number>> = {
  /** What waits to enter a queue. An empty one then takes all of it. */
  burst: 5 / 16,
  /** Broadcasts that are kept for repairs, and as much for those that wait for a handler. */
  receivedBroadcasts: 1 / 8,
  /** Broadcasts that wait to be sent, and as much for those whose author is unknown. */
  waitingBroadcasts: 1 / 16,
}

export function shareOf({ bytes }: MemoryBudget, use: keyof typeof SHARES): number {
  return Math.floor(SHARES[use] * bytes)
}

/** Broadcasts are kept for two minutes. At the rate that the manual promises, those take 11 MiB. */
export function keptBroadcastBytes(budget: MemoryBudget): number {
  return Math.max(12 * MIB, shareOf(budget, 'receivedBroadcasts'))
}

/** A sentence for the warning about a full queue. */
export function budgetText({ bytes, source, limitBytes }: MemoryBudget): string {
  const cause =
    source === 'maximum'
      ? 'which is the maximum'
      : `because its ${source} is limited to ${Math.round(limitBytes / MIB)} MiB; more memory raises it`
  return `This member's budget for waiting messages is ${Math.round(bytes / MIB)} MiB, ${cause}`
}

/** The memory that a number of queues share. */
export class Account {
  readonly bytes: number
  used = 0

  constructor(bytes: number) {
    this.bytes = bytes
  }

  /**
   * Whether one peer's queue may grow by `addedBytes`, to `queueBytes`. It may hold half of what then stays free, so
   * however many queues are full, they leave room for another.
   */
  allows(queueBytes: number, addedBytes: number): boolean {
    return 2 * queueBytes <= this.bytes - this.used - addedBytes
  }

  /** Whether a queue holds over a quarter of what is free. That is half of its limit, so what is in transit still fits. */
  isNearlyFull(queueBytes: number): boolean {
    return queueBytes > HOLD_BYTES && !this.allows(2 * queueBytes, 0)
  }

  /** As {@link allows}, for a queue with the messages of all peers, which may hold twice as much. */
  allowsCommon(queueBytes: number, addedBytes: number): boolean {
    return this.allows(queueBytes / 2, addedBytes)
  }

  /** Whether a queue that has stopped its senders must also stop those that leave. Alone, it holds three quarters then. */
  isFull(queueBytes: number, addedBytes: number = 0): boolean {
    return !this.allowsCommon(queueBytes / 3, addedBytes)
  }

  /** Whether a common queue may keep so much. If it has stopped its senders, it has nearly all the rest for what is in transit. */
  keepsCommon(queueBytes: number, isStopping: boolean): boolean {
    return this.allowsCommon(isStopping ? queueBytes / 32 : queueBytes, 0)
  }
}
