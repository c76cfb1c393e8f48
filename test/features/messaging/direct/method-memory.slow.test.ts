/** How much memory a method's pending calls may hold. The simulator has no heap, so this models one beside real sockets. */
import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../../../src/index.ts'
import { realSurroundings } from '../../../../src/net/surroundings.ts'
import { ordinaryOptions, podName } from '../../../ordinary.ts'

const MIB = 1024 * 1024
const PICTURE = Buffer.alloc(900_000)

/** Each call holds Buffers of `heldMib` until all have been served or refused. Returns how many were served. */
async function burst({ calls, heldMib, heapMib, containerMib = 65_536 }) {
  let [begun, refused] = [0, 0]
  const limits = { heapBytes: heapMib * MIB, containerBytes: containerMib * MIB }
  const heap = () => {
    const usedBytes = (20 + begun * heldMib) * MIB
    return { usedBytes, totalBytes: usedBytes, limitBytes: limits.containerBytes }
  }
  const name = podName(0)
  const options = { name, host: '127.0.0.1', port: 0, ...ordinaryOptions(name) }
  const cluster = new Cluster(options, { ...realSurroundings(), memoryLimits: () => limits, heap })
  onTestFinished(() => cluster.close())
  await cluster.on('warning', () => {}).start()
  const { promise, resolve } = Promise.withResolvers<void>()
  const scale = cluster.method('scale')
  scale.handle(() => (begun++, promise))
  const onRefused = (error) => {
    expect(error).toMatchObject({ mayHaveRun: false, remote: { reason: 'refused', code: 'ROLLCALL_OVERFLOW' } })
    refused++
  }
  const replies = Array.from({ length: calls }, () => scale.call(name, PICTURE, { timeoutMs: 60_000 }).catch(onRefused))
  await expect.poll(() => begun + refused, { timeout: 30_000 }).toBe(calls)
  resolve()
  await Promise.all(replies)
  return begun
}

it('A method serves a burst that grows the process by more than 128 MiB', async () => {
  expect(await burst({ calls: 60, heldMib: 4, heapMib: 2048 })).toBe(60)
})

it("It refuses calls once they have grown the process by the heap's limit", async () => {
  const heldMib = 10 * (await burst({ calls: 60, heldMib: 10, heapMib: 512 }))
  expect(heldMib).toBeGreaterThan(512)
  expect(heldMib).toBeLessThanOrEqual(540)
})

it.each([4096, Infinity])(
  'With a heap of %d MiB, it refuses them at two thirds of a smaller container',
  async (heapMib) => {
    const heldMib = 20 * (await burst({ calls: 60, heldMib: 20, heapMib, containerMib: 1024 }))
    expect(heldMib).toBeGreaterThan(600)
    expect(heldMib).toBeLessThanOrEqual(700)
  },
)
