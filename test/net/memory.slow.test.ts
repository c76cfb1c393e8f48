/** The limits that real processes and workers report, however they were set. */
import { execFile } from 'node:child_process'
import { totalmem } from 'node:os'
import { promisify } from 'node:util'
import { getHeapStatistics } from 'node:v8'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { heapMeter } from '../../src/net/memory.ts'

const MIB = 1024 * 1024
const MODULE = JSON.stringify(new URL('../../src/net/memory.ts', import.meta.url).href)
const PRINT = `import(${MODULE}).then(({ memoryLimits }) => console.log(memoryLimits().heapBytes / ${MIB}))`

async function heapMibOf(flags, NODE_OPTIONS = '', code = PRINT) {
  const env = { ...process.env, NODE_OPTIONS, FORCE_COLOR: '0' }
  return Number((await promisify(execFile)(process.execPath, [...flags, '-e', code], { env })).stdout)
}

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

describe("The old generation's limit", () => {
  it.each([
    [['--max-old-space-size=128'], '', 128],
    [[], '--max-old-space-size="128"', 128],
    [[], '"--max_old_space_size=128" --max-semi-space-size=5', 128],
    [['--max-old-space-size=300'], '--max-old-space-size=128', 300],
    [['--max-heap-size=256'], '', 232],
    [['--optimize-for-size', '--max-old-space-size=128'], '', 128],
    [['--optimize_for_size'], '--max-semi-space-size=16 --max-old-space-size=64', 64],
    [['--optimize-for-size', '--max-heap-size=256'], '', 253],
    [['--optimize-for-size', '--no-optimize-for-size', '--max-heap-size=256'], '', 232],
  ])('follows the flags %j and NODE_OPTIONS=%s', async (flags, options, mib) => {
    expect(await heapMibOf(flags, options)).toBe(mib)
  })

  it('follows a percentage, which overrides a size', async () => {
    const memoryMib = Math.floor(Math.min(totalmem(), process.constrainedMemory() || Infinity) / MIB)
    const mib = await heapMibOf(['--max-old-space-size=64'], '--max-old-space-size-percentage=25')
    expect(Math.abs(mib - memoryMib / 4)).toBeLessThanOrEqual(1)
  })

  it.each([{}, { maxYoungGenerationSizeMb: 20 }])("follows a worker's resourceLimits, with %j", async (young) => {
    const options = JSON.stringify({ eval: true, resourceLimits: { maxOldGenerationSizeMb: 128, ...young } })
    expect(await heapMibOf([], '', `new worker_threads.Worker(${JSON.stringify(PRINT)}, ${options})`)).toBe(128)
  })
})

describe('heap()', () => {
  it('counts Buffers against the container', () => {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(256 * MIB)
    const kept = Buffer.alloc(64 * MIB)
    const { usedBytes, limitBytes } = heapMeter()()
    expect(limitBytes).toBe(128 * MIB)
    expect(usedBytes).toBeGreaterThan(kept.length + getHeapStatistics().used_heap_size / 2)
  })

  it('reports the heap where that is the fuller', () => {
    vi.stubEnv('NODE_OPTIONS', '--max-old-space-size=16')
    expect(heapMeter()().limitBytes).toBe(16 * MIB)
  })
})
