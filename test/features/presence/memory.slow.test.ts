/** Presence in a process with little memory. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterEach, expect, it, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { Entries } from '../../../src/features/presence/entries.ts'
import { decodeRecords, encodeFrame } from '../../../src/features/presence/frames.ts'
import { ownEntry, readEntry } from '../../../src/features/presence/values.ts'
import { ORDINARY_KEY, podName } from '../../ordinary.ts'
import { MIB } from '../topics/support.ts'
import { warningsOf } from './support.ts'

afterEach(() => vi.restoreAllMocks())

const list = (length, item) => Array.from({ length }, (_, index) => item(index))
let serial = 0
const id = () => `k${(serial++).toString(36)}`

function usedBytes() {
  setFlagsFromString('--expose-gc')
  runInNewContext('gc(), gc()')
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics()
  return heap + external
}

it.each([
  ['numbers', () => 1],
  ['users', () => ({ room: 7, name: id(), since: 1.7e12, tags: ['a', 'b'] })],
  ['pairs', () => list(2000, (index) => [index % 100, 1])],
  ['rows', () => list(2000, (index) => ({ x: 1, y: 2, index }))],
  ['text beyond Latin-1', () => `${'x'.repeat(60_000)}€`],
  ['a dictionary', () => Object.fromEntries(list(4000, () => [id(), 1]))],
  ['small dictionaries', () => list(2000, () => ({ [id()]: 1 }))],
  ['whole numbers as keys', () => ({ 900: true })],
  ['bytes', () => list(2000, () => new Uint8Array(1))],
])('The estimate is near the real memory of %s', (_, create) => {
  const before = usedBytes()
  const entries = new Entries()
  while (entries.footprint < 12 * MIB) {
    const [record] = decodeRecords(encodeFrame('part', [ownEntry(id(), create(), undefined).record]))
    entries.write(record.key, readEntry(record, undefined))
  }
  const ratio = (usedBytes() - before) / entries.footprint
  expect(ratio).toBeGreaterThan(0.5)
  expect(ratio).toBeLessThan(1.3)
})

it.each([false, true])(
  'A reader drops the entries that exceed its budget, and synced() rejects (thread: %s)',
  async (thread) => {
    const options = { host: '127.0.0.1', port: 0, keys: ORDINARY_KEY, suspicionFactor: 20 }
    await using large = new Cluster({ ...options, name: podName(0) })
    await large.start()
    await using small = new Cluster({ ...options, name: podName(1), seeds: large.self.address })
    await small.start()
    // 68 MB when decoded
    for (let index = 0; index < 6000; index++) large.presence.set(`room/${index}`, { 900: true })
    small.presence.set('online/ada', true)

    vi.spyOn(process, 'constrainedMemory').mockReturnValue(256 * MIB)
    await using reader = new Cluster({ ...options, thread, name: podName(2), seeds: large.self.address })
    const warnings = warningsOf(reader)
    await reader.start()
    const error = {
      code: 'ROLLCALL_LIMIT',
      message: expect.stringMatching(`${podName(0)}.*over 48 of this process's 256 MiB`),
    }
    await expect(reader.presence.synced()).rejects.toMatchObject(error)
    await expect(reader.presence.synced()).rejects.toMatchObject(error)
    expect([warnings, reader.presence.of(podName(0)).size]).toEqual([['ROLLCALL_LIMIT'], 0])

    await large.leave()
    await reader.waitFor(() => reader.size === 2)
    await reader.presence.synced()
    expect(reader.presence.find().map(({ key }) => key)).toEqual(['online/ada'])
  },
)
