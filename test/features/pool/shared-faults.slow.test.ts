/** What all peers share blames none of them. */
import { describe, expect, it } from 'vitest'
import { byIndex, fail, never, PEERS, trafficWorld } from './world.ts'

const [A, B, C] = PEERS

describe('After an outage of all peers, all are in use again at once', () => {
  it.each([
    ['refused', 6, 35_113, {}],
    ['refused, among two', 2, 35_113, {}],
    ['refused, among 50', 50, 8113, {}],
    ['refused, with a check that passes', 6, 17_113, { check: () => true }],
  ])('if calls were %s', async (_, peers, outageMs, options) => {
    const { play, reply } = await trafficWorld(peers, options)
    const perSecond = 10 + 2 * peers
    const all = await play({ perSecond, forMs: outageMs + 4000 }, (_, { atMs }) =>
      atMs < outageMs ? fail() : reply(5),
    )
    const after = all.between(outageMs + 1000)
    expect(after.lost).toBe(0)
    expect(Math.min(...after.shares())).toBeGreaterThan(0.7 / peers)
  })

  // Their hung calls are still open, so the shares are less even.
  it('if calls hung, and the first trials still do', async () => {
    const { play, reply } = await trafficWorld(6)
    const all = await play({ perSecond: 22, forMs: 19_000 }, (_, { atMs }) => (atMs < 15_113 ? never() : reply(5)))
    expect(Math.max(...all.between(16_000).shares())).toBeLessThan(0.5)
  })
})

describe('No key moves for', () => {
  it('one request in 100 that is too slow for any peer', async () => {
    const { play, reply, warnings } = await trafficWorld(4, { timeoutMs: 2000 })
    const serve = (_, { index }) => (index % 100 === 37 ? never() : reply(5))
    const { moved } = await play({ perSecond: 100, forMs: 8000 }, serve, byIndex)
    expect([moved(), warnings]).toEqual([0, []])
  })

  it('resets that fail all open calls of one peer', async () => {
    const { sim, play, sleep } = await trafficWorld(4)
    const startedAt = sim.now
    function serve(peer, { atMs }) {
      const resetAtMs = 5003 * Math.ceil((atMs + 1) / 5003)
      return peer === A && resetAtMs - atMs < 2000 ? sleep(startedAt + resetAtMs - sim.now).then(fail) : sleep(2000)
    }
    const { moved, lost } = await play({ perSecond: 50, forMs: 16_000 }, serve, byIndex)
    expect([moved(), lost > 0.05]).toEqual([0, true])
  })

  it('one popular key that always fails', async () => {
    const { play, reply, keyOf } = await trafficWorld(4)
    const keys = ['bad', ...PEERS.slice(0, 4).map(keyOf)]
    const serve = (_, { key }) => reply(5, Number(key === 'bad'))
    const { moved } = await play({ perSecond: 50, forMs: 6000 }, serve, (index) => ({ key: keys[index % 5] }))
    expect(moved()).toBe(0)
  })

  it('errors in a fifth of the calls, although most peers get no calls', async () => {
    const { play, reply } = await trafficWorld(9)
    const serve = (_, { index }) => reply(5, Number(index % 5 === 4))
    const { moved } = await play({ perSecond: 50, forMs: 6000 }, serve, (index) => ({ key: index % 3 }))
    expect(moved()).toBe(0)
  })

  it('three failures in a row, if all peers often have them', async () => {
    const { play, reply } = await trafficWorld(3)
    const served = new Map()
    function serve(peer) {
      const count = served.set(peer, (served.get(peer) ?? 0) + 1).get(peer)
      return reply(5, Number(count % 10 < (count < 100 ? 2 : 3)))
    }
    expect((await play({ perSecond: 50, forMs: 12_000 }, serve, byIndex)).moved()).toBe(0)
  })
})

describe('A peer that has recovered', () => {
  it('keeps its keys, although some calls fail everywhere', async () => {
    const { play, reply } = await trafficWorld(4, { timeoutMs: 2000 })
    const serve = (peer, { atMs, index }) =>
      peer === A && atMs > 1000 && atMs < 9000 ? never() : reply(5, Number(index % 33 === 7))
    const all = await play({ perSecond: 40, forMs: 30_000 }, serve, byIndex)
    expect(all.between(20_000).moved()).toBe(0)
  })

  it('is not set aside again by the timeout of an older call', async () => {
    const { sim, pool, run, stats } = await trafficWorld(1, { timeoutMs: 5000 })
    for (let call = 0; call < 3; call++) await run(fail)
    const recovery = pool.run(() => {})
    const older = pool.run(never).catch(() => {})
    await sim.settle(Promise.all([recovery, older]))
    expect(stats()).toMatchObject({ failures: 4, setAside: 0 })
  })

  it('gets the next call of a quiet caller', async () => {
    const { play, reply, keyOf } = await trafficWorld(3)
    const key = keyOf(A)
    const serve = (peer, { index }) => reply(5, Number(peer === A && index < 8))
    const { calls } = await play({ perSecond: 1 / 31, forMs: 300_000 }, serve, () => ({ key, retry: true }))
    expect(calls[8]).toMatchObject({ peer: A, isLost: false })
  })

  it('ends no backoff of hung peers, unless it had failed a trial too', async () => {
    const { play, reply } = await trafficWorld(4, { timeoutMs: 200 })
    // Two in a row, so that all four are set aside for a moment.
    const isTooSlow = ({ index }) => index % 20 >= 18
    const serve = (peer, call) => (peer === B || peer === C || isTooSlow(call) ? never() : reply(5))
    const all = await play({ perSecond: 4, forMs: 120_000 }, serve)
    expect(all.between(30_000).where((call) => !isTooSlow(call)).lost).toBeLessThan(0.06)
  })
})
