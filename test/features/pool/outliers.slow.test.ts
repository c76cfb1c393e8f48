/** A peer that fails more often than the others, or is slower. */
import { describe, expect, it } from 'vitest'
import { byIndex, fail, never, PEERS, trafficWorld } from './world.ts'

const [A, B, C] = PEERS

/** Fails every `period`th call of that peer, so that no run of failures sets it aside. */
function flaky(name, period) {
  let calls = 0
  return (peer) => Number(peer === name && ++calls % period === 0)
}

describe('A peer that fails a third of its calls', () => {
  it.each([
    ['among three', 3, 5, undefined, 0.015],
    ['with keys', 4, 5, byIndex, 0.015],
    // Each return then risks many calls. A pool that avoids no peer loses 0.083.
    ['with many open calls', 4, 1500, undefined, 0.04],
  ])('is avoided, with a warning: %s', async (_, peers, ms, optionsOf, most) => {
    const { play, reply, warnings } = await trafficWorld(peers)
    const serve = (peer) => reply(ms, peer === A ? 1 / 3 : 0)
    const all = await play({ perSecond: 20, forMs: 60_000 }, serve, optionsOf)
    expect(all.between(25_000).lost).toBeLessThan(most)
    expect(warnings[0]).toMatchObject({ code: 'ROLLCALL_SEND', message: expect.stringContaining(A) })
  })

  it('is avoided if they hang, although there are few keys', async () => {
    const { play, reply, random, keyOf } = await trafficWorld(4, { timeoutMs: 500 })
    const keys = PEERS.slice(0, 4).map(keyOf)
    const serve = (peer) => (peer === A && random() < 1 / 3 ? never() : reply(5))
    const all = await play({ perSecond: 20, forMs: 60_000 }, serve, (index) => ({ key: keys[index % 4] }))
    expect(all.between(25_000).lost).toBeLessThan(1 / 24)
  })

  it('stays in use in a pool of two', async () => {
    const { play, reply } = await trafficWorld(2)
    const failureShare = flaky(A, 3)
    const { shares } = await play({ perSecond: 20, forMs: 10_000 }, (peer) => reply(5, failureShare(peer)))
    expect(shares()).toEqual([0.5, 0.5])
  })

  it('is set aside in a pool of two if they hang', async () => {
    const { play, reply, keyOf } = await trafficWorld(2, { timeoutMs: 1000 })
    const keys = [A, B].map(keyOf)
    const hangs = flaky(A, 3)
    const serve = (peer) => (hangs(peer) ? never() : reply(5))
    const all = await play({ perSecond: 20, forMs: 20_000 }, serve, (index) => ({ key: keys[index % 2] }))
    expect(all.lost).toBeLessThan(0.12)
  })

  it('is avoided although all peers are slow for a moment now and then', async () => {
    const { play, reply } = await trafficWorld(5)
    const failureShare = flaky(A, 3)
    const serve = (peer, { atMs }) => reply(atMs % 5000 > 4400 ? 200 : 5, failureShare(peer))
    const all = await play({ perSecond: 100, forMs: 20_000 }, serve)
    expect(all.between(6000).lost).toBeLessThan(0.02)
  })

  it('starts with a short backoff, although an earlier fault had a long one', async () => {
    const { sim, play, reply, stats } = await trafficWorld(3)
    await play({ perSecond: 10, forMs: 33_000 }, (peer) => reply(5, Number(peer === A)))
    await sim.run(30_000)
    await play({ perSecond: 50, forMs: 3000 }, () => reply(5))
    const failureShare = flaky(A, 3)
    const serve = (peer) => reply(5, failureShare(peer))
    while (stats().setAside === 0) await play({ perSecond: 50, forMs: 60 }, serve)
    const all = await play({ perSecond: 50, forMs: 3000 }, () => reply(5))
    expect(all.between(2100).shares()[0]).toBeGreaterThan(0.3)
  })
})

describe('An outlier returns if the others', () => {
  /** Each of four peers does one call of 40 ms at a time, and has room for `queueMs` of work. They run at 85 %. */
  async function busyPeers(queueMs) {
    const { sim, play, sleep } = await trafficWorld(4)
    const isFailure = flaky(A, 5)
    const idleAt = new Map()
    let longestMs = 0
    const all = await play({ perSecond: 85, forMs: 20_000 }, (peer) => {
      const waitMs = Math.max(0, (idleAt.get(peer) ?? 0) - sim.now)
      if (isFailure(peer) || waitMs > queueMs) return fail()
      idleAt.set(peer, sim.now + waitMs + 40)
      longestMs = Math.max(longestMs, waitMs)
      return sleep(waitMs + 40)
    })
    return { ...all.between(10_000), longestMs }
  }

  it.each([
    ['queue', Infinity],
    ['shed load', 30],
  ])('%s without it', async (_, queueMs) => {
    const { lost, longestMs } = await busyPeers(queueMs)
    expect(lost).toBeLessThan(0.06)
    expect(longestMs).toBeLessThan(400)
  })
})

describe('Bursts that need every peer overload none, although one', () => {
  /** Each of three peers rejects calls beyond 12. Resolves with the number of such calls in 12 bursts of 30. */
  async function rejectedInBursts(serveAtA) {
    const { sim, pool, reply } = await trafficWorld(3)
    const open = { [A]: 0, [B]: 0, [C]: 0 }
    let rejected = 0
    function serve(peer) {
      if (open[peer] === 12) return (rejected++, reply(2, 1))
      open[peer]++
      return (peer === A ? serveAtA(reply) : reply(10)).finally(() => open[peer]--)
    }
    for (let burst = 0; burst < 12; burst++) {
      for (let call = 0; call < 30; call++) pool.run(serve).catch(() => {})
      await sim.run(4013)
    }
    return rejected
  }

  // Finding the limit of the other two costs a call at each.
  it('fails more often', async () => {
    const failureShare = flaky(A, 4)
    expect(await rejectedInBursts((reply) => reply(10, failureShare(A)))).toBeLessThanOrEqual(2)
  })

  it('is slow', async () => {
    expect(await rejectedInBursts((reply) => reply(150))).toBeLessThanOrEqual(2)
  })
})

it('An outlier takes its own keys back if bursts overload the others, and no other key moves', async () => {
  const { sim, pool, play, reply, ownerOf, keyOf } = await trafficWorld(3)
  const keys = [A, B, C].map(keyOf)
  const failureShare = flaky(A, 3)
  await play({ perSecond: 20, forMs: 5000 }, (peer) => reply(5, failureShare(peer)))
  const open = { [A]: 0, [B]: 0, [C]: 0 }
  const rejectedIn = []
  const strays = []
  function serve(peer, key, burst) {
    if (peer !== ownerOf(key) && ownerOf(key) !== A) strays.push(key)
    if (open[peer] === 12) return (rejectedIn.push(burst), reply(2, 1))
    open[peer]++
    return reply(10, failureShare(peer)).finally(() => open[peer]--)
  }
  for (let burst = 0; burst < 10; burst++) {
    for (let call = 0; call < 30; call++) {
      const key = keys[call % 3]
      pool.run((peer) => serve(peer, key, burst), { key }).catch(() => {})
    }
    await sim.run(1013)
  }
  // Finding the limit costs a part of one burst.
  expect(new Set(rejectedIn).size).toBeLessThanOrEqual(1)
  expect(strays).toEqual([])
})

it('An outlier that has broken wholly gets no part of a burst', async () => {
  const { sim, pool, play, reply } = await trafficWorld(3)
  const failureShare = flaky(A, 3)
  await play({ perSecond: 20, forMs: 20_000 }, (peer, { atMs }) =>
    reply(5, atMs < 5000 ? failureShare(peer) : Number(peer === A)),
  )
  const burst = Array.from({ length: 30 }, () => pool.run((peer) => reply(5).then(() => peer)))
  expect((await sim.settle(Promise.all(burst))).filter((peer) => peer === A).length).toBeLessThanOrEqual(1)
})

it('A bad release on three peers of five is avoided', async () => {
  const { play, reply } = await trafficWorld(5)
  const serve = (peer) => reply(5, [A, B, C].includes(peer) ? 0.5 : 0)
  expect((await play({ perSecond: 100, forMs: 15_000 }, serve)).lost).toBeLessThan(0.1)
})

it('Two peers of three at which some calls hang are set aside, although later calls succeed there', async () => {
  const { play, reply, keyOf } = await trafficWorld(3, { timeoutMs: 1000 })
  const keys = [A, B, C].map(keyOf)
  const hangs = [flaky(A, 3), flaky(B, 3)]
  const serve = (peer) => (hangs.some((hangsAt) => hangsAt(peer)) ? never() : reply(5))
  const all = await play({ perSecond: 20, forMs: 20_000 }, serve, (index) => ({ key: keys[index % 3] }))
  // A pool that avoids no peer loses 0.22.
  expect(all.between(5000).lost).toBeLessThan(0.17)
})

describe('A peer that is many times slower', () => {
  it('gets few calls of a quiet caller, but some, and its share after the repair', async () => {
    const { play, reply } = await trafficWorld(5)
    const usualMs = (peer, index) => (index % 23 === 0 ? 250 : [4, 12, 30][PEERS.indexOf(peer) % 3])
    const serve = (peer, { atMs, index }) =>
      reply(peer === A && atMs > 30_000 && atMs < 120_000 ? 900 : usualMs(peer, index))
    const all = await play({ perSecond: 3.3, forMs: 180_000 }, serve)
    const even = Array(5).fill(expect.closeTo(0.2, 1.5))
    expect(all.between(0, 30_000).shares()).toEqual(even)
    expect(all.between(45_000, 120_000).shares()[0]).toSatisfy((share) => share > 0 && share < 0.06)
    expect(all.between(155_000).shares()).toEqual(even)
  })

  it.each([
    ['has left', 'leave', undefined],
    ['is suspected', 'vanish', 'suspect'],
  ])('gets no part of a burst once it %s', async (_, how, state) => {
    const { sim, cluster, pool, play, reply, sleep } = await trafficWorld(4, {}, () => ({}))
    await play({ perSecond: 5, forMs: 10_000 }, (peer) => reply(peer === A ? 150 : 5))
    sim[how](A)
    await sim.runUntil(() => cluster.member(A)?.state === state)
    const burst = Array.from({ length: 30 }, () => pool.run((peer) => sleep(5, peer)))
    expect(new Set(await sim.settle(Promise.all(burst)))).toEqual(new Set(PEERS.slice(1, 4)))
  })

  it('keeps its keys', async () => {
    const { play, reply } = await trafficWorld(4)
    const serve = (peer) => reply(peer === A ? 400 : 5)
    const all = await play({ perSecond: 10, forMs: 25_000 }, serve, (index) => (index % 2 ? { key: index } : {}))
    expect(all.where(({ key }) => key !== undefined).moved()).toBe(0)
    expect(all.where(({ key, atMs }) => key === undefined && atMs > 15_000).shares()[0]).toBeLessThan(0.06)
  })

  it('keeps its share while the others fail, since they may be shedding load', async () => {
    const { play, reply } = await trafficWorld(3)
    const serve = (peer, { index }) => (peer === A ? reply(190) : reply(5, Number(index % 10 === 0)))
    const all = await play({ perSecond: 5, forMs: 30_000 }, serve)
    expect(all.between(15_000).shares()[0]).toBeGreaterThan(0.3)
  })

  it('keeps the weight that the service gives it, so that it can warm up', async () => {
    const { play, reply } = await trafficWorld(4, { weight: ({ name }) => (name === A ? 1 : 3) })
    const { shares } = await play({ perSecond: 10, forMs: 30_000 }, (peer) => reply(peer === A ? 400 : 10))
    expect(shares()[0]).toBeCloseTo(0.1, 2)
  })
})

describe('Peers get their shares', () => {
  it('with short and long calls mixed', async () => {
    const { run, reply, random } = await trafficWorld(3, { weight: ({ name }) => ({ [A]: 6, [B]: 3, [C]: 1 })[name] })
    const counts = [0, 0, 0]
    for (let call = 0; call < 200; call++)
      await run((peer) => (counts[PEERS.indexOf(peer)]++, reply(random() < 0.2 ? 300 : 3)))
    expect(counts).toEqual([120, 60, 20].map((count) => expect.closeTo(count, -0.5)))
  })

  it('although their weights change more often than they are called', async () => {
    const members = () => ({ metadata: { weight: 100 } })
    const { sim, play } = await trafficWorld(6, { weight: ({ metadata }) => metadata.weight }, members)
    for (let step = 0; step < 6 * 20; step++) {
      const weight = 99 + (Math.floor(step / 6) % 3)
      sim.at(sim.now + 1 + 167 * step, () => void sim.cluster(PEERS[step % 6]).setMetadata({ weight }))
    }
    const { shares } = await play({ perSecond: 3, forMs: 20_000 }, () => {})
    expect(shares()).toEqual(Array(6).fill(expect.closeTo(1 / 6, 1)))
  })
})
