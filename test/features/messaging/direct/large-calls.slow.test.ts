/** The memory of large calls and replies is reused, which no service may notice. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../../../src/index.ts'
import { borrowBytes, recycleBytes } from '../../../../src/wire/spare-buffers.ts'
import { ORDINARY_KEY } from '../../../ordinary.ts'
import { startMembers } from '../../../support/members.ts'

const BYTES = 20_000
const PATIENT = { timeoutMs: 120_000 }
const range = (length) => Array.from({ length }, (_, index) => index)
const dataOf = (index) => Buffer.alloc(BYTES, `${index},`)
const isData = (data, index) => data.equals(dataOf(index))

/** Overwrites the spares as the next message could. */
function overwriteSpares(value) {
  for (const bytes of range(4).map(() => borrowBytes(BYTES).fill(0))) recycleBytes(bytes)
  return value
}

async function start(members = 2) {
  const { sim, members: clusters } = await startMembers({ members })
  return { sim, clusters, caller: clusters[0], callee: clusters[1] }
}

afterEach(() => vi.restoreAllMocks())

describe('Large calls', () => {
  it('allocate only the data that the service gets', async () => {
    // On real sockets, since a simulation reassembles each message once more.
    const options = { host: '127.0.0.1', port: 0, keys: ORDINARY_KEY }
    await using caller = new Cluster({ ...options, name: 'a' })
    await caller.start()
    await using callee = new Cluster({ ...options, name: 'b', seeds: [caller.self.address] })
    await callee.start()
    await caller.waitFor('b')
    const [data, method] = [dataOf(1), caller.method('echo')]
    callee.method('echo').handle((bytes) => bytes)
    const call = () => method.call('b', data, PATIENT)
    for (const _ of range(3)) await call()
    const allocate = vi.spyOn(Buffer, 'allocUnsafeSlow')
    for (const _ of range(50)) await call()
    const others = allocate.mock.calls.filter(([length]) => length > BYTES)
    expect(allocate.mock.calls.filter(([length]) => length === BYTES)).toHaveLength(100)
    // Without reuse there are 200. A full garbage collection frees the spares, and costs up to four.
    expect(others.length).toBeLessThan(25)
  })

  it('stay intact under loss, and keep their memory if a reply overtakes the acknowledgement', async () => {
    const { sim, caller, callee } = await start()
    // Fresh memory could hold a request that was freed.
    vi.spyOn(Buffer, 'allocUnsafeSlow').mockImplementation((length) => Buffer.alloc(length))
    const isRecycled = (reply) => range(4).some(() => Buffer.from(borrowBytes(BYTES).buffer).includes(reply))
    const outcomes = new Set()
    const readReply = (reply) => {
      outcomes.add(
        `${caller.stats().streams.queuedBytes > 0 ? 'queued' : 'acknowledged'}, ${isRecycled(reply) ? 'recycled' : 'kept'}`,
      )
      return reply
    }
    callee.method('echo', { read: overwriteSpares }).handle((bytes) => bytes.subarray(0, 1200))
    const method = caller.method('echo', { readReply })
    sim.network({ loss: 0.1, duplication: 0.05, reordering: { chance: 0.3, byMs: 10 } })
    for (const index of range(100)) {
      const reply = await sim.settle(method.call(callee.self.name, dataOf(index), PATIENT))
      expect(reply.equals(dataOf(index).subarray(0, 1200))).toBe(true)
    }
    expect([...outcomes]).toEqual(expect.arrayContaining(['acknowledged, recycled', 'queued, kept']))
    expect(outcomes).not.toContain('queued, recycled')
  })

  it('stay intact if their callers give up while they are sent', async () => {
    const { sim, caller, callee } = await start()
    const received = []
    callee.method('save', { read: overwriteSpares }).handle((call) => void received.push(call))
    const method = caller.method('save')
    sim.network({ latencyMs: 20 })
    for (const index of range(60)) {
      const options = index % 2 === 0 ? { timeoutMs: 1 } : PATIENT
      await sim.settle(method.call(callee.self.name, [index, dataOf(index)], options).catch(overwriteSpares))
    }
    expect(received.length).toBeGreaterThan(30)
    expect(received.filter(([index, data]) => !isData(data, index))).toEqual([])
  })

  it('stay intact among 50 members with async handlers', async () => {
    const { sim, clusters, callee } = await start(50)
    callee.method('echo').handle(async (bytes) => overwriteSpares(await bytes))
    const calls = clusters.map((cluster, index) =>
      cluster.method('echo').call(callee.self.name, dataOf(index), PATIENT),
    )
    expect((await sim.settle(Promise.all(calls))).map(isData)).toEqual(clusters.map(() => true))
  })
})
