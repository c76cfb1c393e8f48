/** The memory limits of this process, and how much of them is in use. */
import { totalmem } from 'node:os'
import { GCProfiler, getHeapStatistics } from 'node:v8'
import type { MemoryLimits } from '../protocol/tools/memory.ts'
import type { Collections, HeapUse } from '../runtime/surroundings.ts'

const MIB = 1024 * 1024

/** What a container needs besides the heap and the buffers in use: Node itself, and room for the garbage collector. */
const OVERHEAD_BYTES = 128 * MIB

/** Bun's heap has no limit. Its `getHeapStatistics()` makes one up, and walks the whole heap. */
const IS_BUN = 'bun' in process.versions

/** Under Bun, a process above this share of its container is collected each time that it has grown by that one. */
const BUN_FULL = 3 / 4
const BUN_GROWTH = 1 / 32

export function memoryLimits(): MemoryLimits {
  // Without a cgroup limit, Node reports 0 or 2^64.
  const containerBytes = Math.min(process.constrainedMemory() || Infinity, totalmem())
  if (IS_BUN) return { heapBytes: Infinity, containerBytes }
  // V8 reports only the sum of both generations. That reflects every way to set a limit.
  const oldBytes = getHeapStatistics().heap_size_limit - youngBytes(containerBytes)
  // This flag is exact even where a runtime sizes the young generation differently. A percentage overrides it.
  const flagMib = flag('max-old-space-size-percentage') === undefined ? flag('max-old-space-size') : undefined
  return { heapBytes: Math.min(oldBytes, (flagMib ?? Infinity) * MIB), containerBytes }
}

/** Reads the limits at its first call. */
export function heapMeter(): () => HeapUse {
  let limits: MemoryLimits | undefined
  return () => useOf((limits ??= memoryLimits()), currentUsage())
}

/**
 * Only the profiler tells at once what a collection has left. A `PerformanceObserver` is called after more garbage was made,
 * and minor collections clear weak references too. It records those as well, so it runs only while the heap is half full.
 */
export function followCollections(): Collections {
  const limits = memoryLimits()
  const profiler = new GCProfiler()
  // Bun's heap includes its Buffers and strings.
  const read = IS_BUN ? (): Usage => ({ ...currentUsage(), external: 0 }) : currentUsage
  return {
    refresh: IS_BUN ? bunCollector(limits) : undefined,
    current: () => useOf(limits, read()),
    take() {
      // Undefined unless it was started.
      const major = profiler.stop()?.statistics.findLast(({ gcType }) => gcType === 'MarkSweepCompact')
      const usage = read()
      const current = useOf(limits, usage)
      if (2 * current.usedBytes > current.limitBytes) profiler.start()
      if (major === undefined) return undefined
      const { usedHeapSize: heapUsed, externalMemory } = major.afterGC.heapStatistics
      // Buffers are freed a moment after their collection.
      const { usedBytes, limitBytes } = useOf(limits, { heapUsed, external: Math.min(externalMemory, usage.external) })
      // Two of its three semi-spaces.
      const headroomBytes = limitBytes === limits.heapBytes ? (2 / 3) * youngBytes(limits.containerBytes) : 0
      return { usedBytes, limitBytes, headroomBytes }
    },
    pause: () => void profiler.stop(),
  }
}

/**
 * Bun's reading is that of its latest collection, and its collector lets garbage outgrow a container. The resident size does not lag,
 * but includes that garbage. So it only tells when a collection is needed.
 */
function bunCollector({ containerBytes }: MemoryLimits): () => void {
  const bun: { gc(isSynchronous: boolean): void } = Reflect.get(globalThis, 'Bun')
  /** The lowest resident size since the latest of those collections. */
  let lowestBytes = 0
  return () => {
    const residentBytes = process.memoryUsage.rss()
    lowestBytes = Math.min(lowestBytes, residentBytes)
    if (residentBytes <= Math.max(BUN_FULL * containerBytes, lowestBytes + BUN_GROWTH * containerBytes)) return
    bun.gc(true)
    lowestBytes = process.memoryUsage.rss()
  }
}

type Usage = Pick<NodeJS.MemoryUsage, 'heapUsed' | 'external'>

function useOf({ heapBytes, containerBytes }: MemoryLimits, { heapUsed: usedBytes, external }: Usage): HeapUse {
  const roomBytes = Math.max(containerBytes / 2, containerBytes - OVERHEAD_BYTES)
  const totalBytes = usedBytes + external
  return totalBytes / roomBytes > usedBytes / heapBytes
    ? { usedBytes: totalBytes, limitBytes: roomBytes, totalBytes }
    : { usedBytes, limitBytes: heapBytes, totalBytes }
}

/** `process.memoryUsage()` would also open a file, which can fail. */
function currentUsage(): Usage {
  if (IS_BUN) return process.memoryUsage()
  const { used_heap_size: heapUsed, external_memory: external } = getHeapStatistics()
  return { heapUsed, external }
}

/** The young generation is three semi-spaces, whose size V8 rounds up to a power of two. */
function youngBytes(containerBytes: number): number {
  // Lite mode implies the other flag, which overrides every size.
  const isSmallest = isOn('optimize-for-size') || isOn('lite-mode')
  const semiMib = isSmallest ? 1 : (flag('max-semi-space-size') ?? defaultSemiMib(containerBytes))
  return 3 * 2 ** Math.ceil(Math.log2(semiMib)) * MIB
}

function defaultSemiMib(containerBytes: number): number {
  const heapMib = flag('max-heap-size')
  if (heapMib !== undefined) return Math.min(32, Math.max(2, heapMib / 32))
  const workerMib = process.getBuiltinModule('node:worker_threads').resourceLimits?.maxYoungGenerationSizeMb
  if (workerMib) return workerMib / 3
  return containerBytes <= 512 * MIB ? 2 : Math.min(32, containerBytes / MIB / 128)
}

/** Zero means the default. */
function flag(name: string): number | undefined {
  return Number(lastFlag(`${name}[= ]+([\\d.]+)`)?.[1]) || undefined
}

function isOn(name: string): boolean {
  const match = lastFlag(`(no-?)?${name}(?!\\S)`)
  return match !== undefined && match[1] === undefined
}

/** The last one counts, and the command line follows `NODE_OPTIONS`. */
function lastFlag(pattern: string): RegExpExecArray | undefined {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ').replaceAll('"', '').replaceAll('_', '-')
  return [...flags.matchAll(new RegExp(`--${pattern}`, 'g'))].at(-1)
}
