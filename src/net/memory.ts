import { getHeapStatistics } from 'node:v8'
import type { MemoryLimits } from '../protocol/tools/memory.ts'

const MIB = 1024 * 1024

/** The heap's limit includes the young generation. That takes this much, but up to 192 MiB since Node 24. */
const YOUNG_BYTES = 48 * MIB

const OLD_SPACE_FLAG = /--max[-_]old[-_]space[-_]size=(\d+)/g

export function memoryLimits(): MemoryLimits {
  // The last flag counts, and the command line follows the variable.
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
  const flagBytes = Number([...flags.matchAll(OLD_SPACE_FLAG)].at(-1)?.[1]) * MIB || Infinity
  return {
    heapBytes: Math.min(flagBytes, getHeapStatistics().heap_size_limit - YOUNG_BYTES),
    // Without a limit, Node reports undefined, 0 or 2^64, depending on its version.
    containerBytes: process.constrainedMemory() || Infinity,
  }
}
