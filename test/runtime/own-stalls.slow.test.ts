/** Timeouts do not blame others for this process's own stall. */
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { formatPeers } from '../../src/runtime/saved-peers/format.ts'
import { Town } from '../cluster/virtual-clusters.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')

describe.each([{}, { keys: KEY }, { keys: KEY, thread: true }])('With %j, a stall', (shared) => {
  async function setUp(options = {}) {
    const town = new Town()
    const [seed] = await town.members(1, shared)
    await town.run(317.3)
    const process = town.process('new')
    const cluster = new Cluster({ name: 'new', cluster: 'test', seeds: 'm0', ...shared, ...options }, process)
    const stall = (forMs) => process.standstill.begin(town.world.scheduler.nowMs + forMs)
    return { town, seed, process, cluster, stall }
  }

  it.each([
    [0, 5000, 'm0'],
    [0.7, 5000, 'm0'],
    [1.9, 5000, 'm0'],
    [0.7, 73, 'm0'],
    [0, 5000, () => ['m0']],
  ])('%d ms into start() does not use up its %d ms', async (afterMs, joinTimeoutMs, seeds) => {
    const { town, cluster, stall } = await setUp({ seeds })
    const starting = cluster.start({ required: true, joinTimeoutMs })
    if (afterMs > 0) await town.run(afterMs)
    stall(6137)
    expect(await town.settled(starting)).toEqual({ joined: true, size: 2 })
  })

  it('does not keep a member that is its own seed from founding the cluster without its saved peers', async () => {
    const { town, process, cluster, stall } = await setUp({ seeds: 'new', seedsFile: 'peers.json' })
    const peers = [{ address: { host: '10.9.9.9', port: 7390 }, seenAtMs: process.wallClock() }]
    await town.settled(process.storedFile('peers.json').replace(formatPeers('test', peers)))
    const starting = cluster.start({ required: true })
    await town.run(4937)
    stall(2137)
    expect(await town.settled(starting)).toEqual({ joined: true, size: 1 })
  })

  it('that repeats for ever delays the timeout only ten times', async () => {
    const { town, cluster, stall } = await setUp({ seeds: '10.9.9.9' })
    let outcome
    void cluster.start({ joinTimeoutMs: 1370 }).then((started) => (outcome = started))
    for (let slice = 0; slice < 16; slice++) {
      stall(311)
      await town.run(311.1)
    }
    expect(outcome).toEqual({ joined: false, size: 1 })
  })

  it('does not delay the signal', async () => {
    const { town, process, cluster, stall } = await setUp({ seeds: '10.9.9.9' })
    const abort = new AbortController()
    process.timer(1370, () => abort.abort('deadline'))
    const starting = cluster.start({ signal: abort.signal }).catch((reason) => reason)
    stall(2137)
    expect(await town.settled(starting, 2150)).toBe('deadline')
  })

  it('does not fail waitFor() or presence.synced()', async () => {
    const { town, seed, cluster, stall } = await setUp()
    seed.presence.set('user', 1)
    const waits = [
      cluster.start(),
      cluster.waitFor('m0', { timeoutMs: 730 }),
      cluster.presence.synced({ timeoutMs: 730 }),
    ]
    stall(2137)
    await town.settled(Promise.all(waits))
    expect(cluster.presence.get('user')).toHaveLength(1)
  })

  it.each([
    [99.7, 0],
    [100.3, 73],
  ])('is left out from 100 ms up: a timeout that is %d ms late gets another %d ms', async (lateMs, moreMs) => {
    const { town, process, cluster, stall } = await setUp()
    await town.settled(cluster.start())
    const resumesAt = process.now() + 73 + lateMs
    const waiting = cluster.waitFor('nobody', { timeoutMs: 73 })
    stall(73 + lateMs)
    await expect(town.settled(waiting)).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    expect(process.now() - resumesAt).toBeCloseTo(moreMs, 0)
  })

  it('does not fail the first read of a keys function', async () => {
    const keys = () => new Promise((resolve) => process.timer(7, () => process.timer(7, () => resolve(KEY))))
    const { town, process, cluster, stall } = await setUp({ keys, seeds: [] })
    const starting = cluster.start()
    stall(11_370)
    expect(await town.settled(starting)).toEqual({ joined: true, size: 1 })
  })
})
