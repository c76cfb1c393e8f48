/** What only a real clock and a real heap show. */
import { setImmediate as turn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { realSurroundings } from '../../../src/net/surroundings.ts'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { urls } from './hosts.ts'
import { idle } from './start.ts'

const POLL = { timeout: 60_000 }

async function started(task) {
  const cluster = new Cluster({ host: '127.0.0.1', port: 0 })
  const tasks = createTasks(cluster, 'poll', task)
  await cluster.start()
  tasks.set(['first'])
  await expect.poll(() => tasks.running, POLL).toEqual(['first'])
  return Object.assign(cluster, { tasks })
}

it('ownerOf() knows a key right after a set() that takes many slices', async () => {
  await using cluster = await started(idle)
  const keys = urls(60_000)
  cluster.tasks.set(keys)
  expect(cluster.tasks.ownerOf(keys[7])).toBe(cluster.self)
})

it('An empty task holds at most 1 kB', async () => {
  setFlagsFromString('--expose-gc')
  const gc = runInNewContext('gc')
  const usedBytes = () => (gc(), process.memoryUsage().heapUsed + process.memoryUsage().arrayBuffers)
  const keys = urls(40_000)
  await using cluster = await started(idle)
  const before = usedBytes()
  cluster.tasks.set(keys)
  await expect.poll(() => cluster.stats().tasks.poll.running, POLL).toBe(keys.length)
  const bytes = (usedBytes() - before) / keys.length
  expect(bytes).toBeGreaterThan(100)
  expect(bytes).toBeLessThanOrEqual(1000)
})

it('Calls that wait for a host count against the memory of open requests', async () => {
  const memoryLimits = () => ({ heapBytes: 2 ** 26, containerBytes: Infinity })
  await using cluster = new Cluster({ host: '127.0.0.1', port: 0 }, { ...realSurroundings(), memoryLimits })
  const tasks = createTasks(cluster, 'poll', idle)
  await cluster.start()
  const call = () => tasks.call('k', Buffer.alloc(1e6), { timeoutMs: 100 }).catch(({ code }) => code)
  const codes = await Promise.all(Array.from({ length: 100 }, call))
  expect(new Set(codes)).toEqual(new Set(['ROLLCALL_TIMEOUT', 'ROLLCALL_OVERFLOW']))
})

it('A host whose first list takes several slices has its share in the first assignment', async () => {
  const local = { host: '127.0.0.1', port: 0, suspicionFactor: 20 }
  await using one = new Cluster({ ...local, name: 'one' })
  await one.start()
  await using other = new Cluster({ ...local, name: 'other', seeds: [one.self.address] })
  await other.start()
  await one.waitFor(2)
  const keys = urls(60_000)
  const tasks = createTasks(one, 'poll', idle)
  tasks.set(keys)
  // This finishes its own list at once.
  tasks.ownerOf(keys[0])
  createTasks(other, 'poll', idle).set(keys)
  while (tasks.ownerOf(keys[0]) === undefined) await turn()
  expect(new Set(keys.slice(0, 100).map((key) => tasks.ownerOf(key).name))).toEqual(new Set(['one', 'other']))
})
