import { totalmem } from 'node:os'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { costOf } from '../../../src/features/messaging/broadcast/kept.ts'
import { Packer } from '../../../src/features/shared/payload/packer.ts'
import { memoryLimits } from '../../../src/net/memory.ts'
import { budgetFor, keptBroadcastBytes } from '../../../src/protocol/tools/memory.ts'

const MIB = 1024 * 1024

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

describe('The memory budget', () => {
  it.each([
    [128, Infinity, 48, 'heap'],
    [4096, 256, 48, 'container'],
    [4096, 512, 176, 'container'],
    [200, 1024, 120, 'heap'],
    [336, 672, 256, 'maximum'],
    [4096, Infinity, 256, 'maximum'],
    [64, 128, 32, 'heap'],
  ])('for a heap of %i MiB in a container of %d is %i', (heap, container, budget, source) => {
    expect(budgetFor({ heapBytes: heap * MIB, containerBytes: container * MIB })).toMatchObject({
      bytes: budget * MIB,
      source,
    })
  })

  it.each([0, 2 ** 64])("follows the machine's memory if Node reports %s for its container", (bytes) => {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(bytes)
    expect(memoryLimits().containerBytes).toBe(totalmem())
  })

  it("follows the heap's last flag", () => {
    vi.stubEnv('NODE_OPTIONS', '--max-old-space-size=100 --max_old_space_size=128')
    expect(memoryLimits().heapBytes).toBe(128 * MIB)
  })

  it('keeps two minutes of 200 broadcasts a second, however small it is', () => {
    const least = budgetFor({ heapBytes: 64 * MIB, containerBytes: Infinity })
    expect(keptBroadcastBytes(least)).toBeGreaterThan(120 * 200 * costOf({ data: new Uint8Array(50) }))
  })

  it('is in stats(), with its source', async () => {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(256 * MIB)
    await using cluster = new Cluster({ host: '127.0.0.1', port: 0 })
    expect(cluster.stats().memory).toEqual({
      budgetBytes: 48 * MIB,
      budgetSource: { heap: 0, container: 1, maximum: 0 },
      sendingBytes: 0,
      receivedBytes: 0,
    })
  })
})

describe('A queue', () => {
  function store(count, length) {
    const packer = new Packer()
    const stored = Array.from({ length: count }, (_, index) =>
      packer.store(Buffer.alloc(length, index), index * length),
    )
    expect(stored.map((bytes) => [bytes.length, bytes[0], bytes.at(-1)])).toEqual(
      stored.map((_, index) => [length, index % 256, index % 256]),
    )
    return new Set(stored.map(({ buffer }) => buffer))
  }

  it('packs the small messages of a backlog', () => {
    // 164 before the queue holds 16 KiB, and then 163 in each slab.
    expect(store(164 + 10 * 163, 100).size).toBe(164 + 10)
  })

  it.each([
    ['is short', 100, 100],
    ['has large messages', 100, 2049],
  ])('that %s holds no more than their bytes', (_title, count, length) => {
    expect([...store(count, length)].map(({ byteLength }) => byteLength)).toEqual(Array(count).fill(length))
  })
})
