import { gauge, type StatRule } from '../../cluster/client/metrics.ts'
import type { Memory } from '../../cluster/client/memory.ts'

/** The memory for messages that wait. */
export interface MemoryStats {
  /** The size of each of the two accounts below. It follows the limits of the heap and of the container. */
  readonly budgetBytes: number
  /** 1 for what has decided on the budget, and 0 for the others. */
  readonly budgetSource: Readonly<Record<'heap' | 'container' | 'maximum', number>>
  /** What the messages take that peers have not acknowledged, to within 512 KiB. */
  readonly sendingBytes: number
  /** What the received messages take that wait for a handler or a reader, and open requests. */
  readonly receivedBytes: number
}

export function memoryStatsOf({ budget, sending, received }: Memory): MemoryStats {
  return {
    budgetBytes: budget.bytes,
    budgetSource: { heap: 0, container: 0, maximum: 0, [budget.source]: 1 },
    sendingBytes: sending.used,
    receivedBytes: received.used,
  }
}

export const MEMORY_METRICS: readonly StatRule[] = [
  gauge(
    'memory.budgetBytes',
    'memory_budget_bytes',
    'memory for messages that wait to be sent, and as much for received ones',
  ),
  gauge(
    'memory.budgetSource.*',
    'memory_budget_source',
    '1 for what has decided on that budget: the `heap`, the `container` or the `maximum`',
    'source',
  ),
  gauge('memory.sendingBytes', 'memory_sending_bytes', 'memory taken by messages that peers have not acknowledged'),
  gauge(
    'memory.receivedBytes',
    'memory_received_bytes',
    'memory taken by received messages that wait for a handler or a reader, and by open requests',
  ),
]
