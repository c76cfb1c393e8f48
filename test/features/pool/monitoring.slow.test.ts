/** What `peers()` and the metrics show of a pool. */
import { describe, expect, it } from 'vitest'
import { metricFamilies, prometheusText } from '../../../src/index.ts'
import { parseExposition } from '../../cluster/exposition.ts'
import { CALLER, coded, fail, never, PEERS, poolWorld, trafficWorld, withRetry } from './world.ts'

const [A, B] = PEERS
const endpoint = ({ name }) => name
const entryOf = (pool, name) => pool.peers().find(({ member }) => member.name === name)

function seriesOf(stats, metric, options?) {
  return prometheusText(stats, options).match(new RegExp(`(?<=^rollcall_pool_${metric})\\W.*`, 'gm')) ?? []
}

describe('peers()', () => {
  it.each([2, 50])('shows which of %i peers is avoided, since when and why, until it recovers', async (count) => {
    const { sim, pool, load, stats } = await trafficWorld(count)
    await load({ perSecond: 50, forMs: 2000 }, (peer) => peer)
    const before = pool.peers()

    const errors = []
    const failing = () => Promise.reject(errors[errors.push({ atMs: sim.now }) - 1])
    await load({ perSecond: 50, forMs: 11_300 }, (peer) => (peer === A ? failing() : peer), withRetry)
    const { calls, failures, setAside } = entryOf(pool, A)
    expect([calls, failures]).toEqual([100 / count + errors.length, errors.length])
    expect(setAside.forMs).toBe(Math.round(sim.now - errors[2].atMs))
    expect([errors.length > 3, setAside.cause === errors.at(-1)]).toEqual([true, true])
    expect(pool.peers().filter((peer) => peer.setAside)).toHaveLength(1)
    expect(pool.peers().reduce((sum, peer) => sum + peer.calls, 0)).toBe(stats().calls + stats().retries)

    await load({ perSecond: 50, forMs: 10_000 }, (peer) => peer)
    expect(entryOf(pool, A)).toMatchObject({ failures, setAside: undefined })
    expect(before.map(({ member, ...rest }) => [member.name, rest])).toEqual(
      PEERS.slice(0, count)
        .toSorted()
        .map((name) => [name, { endpoint: name, openCalls: 0, calls: 100 / count, failures: 0, setAside: undefined }]),
    )
  })

  it('counts open calls, and begins again for a new process', async () => {
    const { sim, pool } = await poolWorld(1, { timeoutMs: Infinity })
    for (let call = 0; call < 3; call++) void pool.run(never)
    expect(pool.peers()).toMatchObject([{ openCalls: 3, calls: 3 }])
    sim.restart(A)
    await sim.run(10_000)
    expect(pool.peers()).toMatchObject([{ member: { instance: sim.cluster(A).self.instance }, openCalls: 0, calls: 0 }])
  })

  it('shows a kept peer as failed', async () => {
    const { sim, pool } = await poolWorld(2, { keepFailedMs: 60_000 })
    sim.crash(A)
    await sim.run(10_000)
    expect([A, B].map((name) => entryOf(pool, name).member.state)).toEqual(['failed', 'alive'])
  })

  it.each([
    ['the pool', ({ pool }) => pool.close()],
    ['the cluster', ({ cluster }) => cluster.close()],
  ])('is empty once %s is closed', async (_, close) => {
    const world = await poolWorld(2)
    await world.sim.settle(close(world))
    expect([world.pool.peers(), seriesOf(world.cluster.stats(), 'peers')]).toEqual([[], [' 0']])
  })
})

describe('The metrics', () => {
  it.each([
    ['inline', {}],
    ['with the thread', { thread: true }],
  ])('count pools by name, and no counter falls when a pool closes, %s', async (_, more) => {
    const { sim, cluster, pool, sleep } = await poolWorld(2, {}, (host) => (host === CALLER ? more : {}))
    const [first, second] = [1, 2].map(() => cluster.pool({ name: 'price', endpoint }))
    const empty = cluster.pool({ name: 'stock', endpoint: () => undefined })
    await sim.settle(Promise.allSettled([pool, first, second, empty].map((each) => each.run(() => 'ok'))))
    expect(seriesOf(cluster.stats(), 'peers')).toEqual([' 2', '{pool="price"} 4', '{pool="stock"} 0'])

    const late = first.run(() => sleep(100).then(fail))
    await sim.settle(Promise.allSettled([late, first.close(), second.close()]))
    await sim.settle(cluster.pool({ name: 'price', endpoint }).run(() => 'ok'))
    // As when a worker sends them to the process that is scraped.
    const copy = JSON.parse(JSON.stringify(cluster.stats()))
    expect(['calls_total', 'rejected_total', 'peers'].map((metric) => seriesOf(copy, metric))).toEqual([
      [' 1', '{pool="price"} 4', '{pool="stock"} 1'],
      [' 0', '{pool="price"} 1', '{pool="stock"} 1'],
      [' 2', '{pool="price"} 2', '{pool="stock"} 0'],
    ])
  })

  it('have no series without a label if all pools have names', async () => {
    const { cluster, run } = await poolWorld(1, { name: 'price' })
    await run(() => 'ok')
    expect(seriesOf(cluster.stats(), 'calls_total')).toEqual(['{pool="price"} 1'])
    expect(seriesOf(cluster.stats(), 'peers')).toEqual(['{pool="price"} 1'])
  })

  it.each(['a"b\\c', 'constructor', 'a.*.b', 'préis {x}'])('carry the name %s', async (name) => {
    const { cluster } = await poolWorld(1, { name })
    const samples = [{ labels: { pool: name }, value: 1 }]
    expect(parseExposition(prometheusText(cluster.stats())).get('rollcall_pool_peers').samples).toEqual(samples)
    const family = metricFamilies().find((each) => each.name === 'rollcall_pool_peers')
    expect([family.labelNames, family.samples(cluster.stats())]).toEqual([['pool'], samples])
  })

  it("give way to a user's own label `pool`", async () => {
    const { cluster } = await poolWorld(1, { name: 'price' })
    expect(seriesOf(cluster.stats(), 'set_aside', { labels: { pool: 'blue' } })).toEqual([
      '{pool="blue",rollcall_pool="price"} 0',
    ])
  })

  it('give a sample a value for each label of its family', async () => {
    const { cluster } = await poolWorld(1)
    const stats = cluster.stats()
    for (const { labelNames, samples } of metricFamilies())
      for (const { labels } of samples(stats)) {
        expect(Object.getOwnPropertyNames(labels)).toEqual(labelNames)
        expect(Object.values(labels)).not.toContain('')
        if (labelNames.includes('pool')) expect(labels.pool).toBe('')
      }
    expect(prometheusText(stats)).toContain('\nrollcall_pool_calls_total 0\n')
  })

  it('have 256 names, and count further pools as unnamed, with a warning', async () => {
    const { sim, cluster, warnings } = await poolWorld(1)
    const once = async (name) => {
      await using pool = cluster.pool({ name, endpoint })
      await pool.run(() => 'ok')
    }
    const names = Array.from({ length: 300 }, (_, index) => `tenant-${index}`)
    await sim.settle(Promise.all([...names, 'tenant-0'].map(once)))
    const series = seriesOf(cluster.stats(), 'calls_total')
    expect([series.length, ...series.slice(0, 2)]).toEqual([257, ' 44', '{pool="tenant-0"} 2'])
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_LIMIT', message: expect.stringMatching(/"tenant-256".* 256 /) }])
  })
})

describe('A call counts as rejected', () => {
  const deadline = new DOMException('too late', 'TimeoutError')

  it.each([
    ['not if it succeeds', 0, ({ run }) => run(() => 'ok')],
    ['not if a retry succeeds', 0, ({ run, stats }) => run(() => stats().retries || fail(), { retry: true })],
    ['once if all its tries fail', 1, ({ run }) => run(fail, { retry: true })],
    ['if it times out', 1, ({ run }) => run(never)],
    ["if the caller's deadline passes", 1, ({ run, abortAfter }) => run(never, { signal: abortAfter(50, deadline) })],
    ['not if the caller cancels it', 0, ({ run, abortAfter }) => run(never, { signal: abortAfter(50) })],
    ['not if it was aborted before', 0, ({ run }) => run(never, { signal: AbortSignal.abort(deadline) })],
    ['not for wrong arguments', 0, ({ run }) => run(never, { retry: 3 })],
    ['not after close()', 0, ({ run, pool }) => (void pool.close(), run(never))],
  ])('%s', async (_, rejected, call) => {
    const world = await trafficWorld(2, { timeoutMs: 300 })
    await call(world)
    expect(seriesOf(world.cluster.stats(), 'rejected_total')).toEqual([` ${rejected}`])
  })

  it('if no client opens', async () => {
    const { cluster, run } = await poolWorld(2, { open: () => Promise.reject(coded('ECONNREFUSED')) })
    await run(never)
    expect(cluster.stats().poolsByName['']).toMatchObject({ calls: 1, rejected: 1 })
  })
})
