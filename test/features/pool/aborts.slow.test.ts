/** Callers that give up before the timeout, or are busy. */
import { describe, expect, it } from 'vitest'
import { CALLER, fail, never, PEERS, trafficWorld } from './world.ts'

const [A] = PEERS

describe('A hung peer is noticed although callers abort first', () => {
  it.each([
    ['from the start, with keys', 4, 0, 5, true],
    ['among two', 2, 0, 5, true],
    ['after slow replies', 4, 3013, 200, true],
    ['without keys', 4, 3013, 5, false],
  ])('%s', async (_, peers, hangsAtMs, usualMs, hasKeys) => {
    const { play, reply, abortAfter, warnings } = await trafficWorld(peers, { timeoutMs: 3000 })
    const serve = (peer, { atMs }) => (peer === A && atMs >= hangsAtMs ? never() : reply(usualMs))
    const optionsOf = (index) => ({ key: hasKeys ? index : undefined, signal: abortAfter(1000) })
    const all = await play({ perSecond: 10, forMs: 45_000 }, serve, optionsOf)
    expect(all.between(20_000).lost).toBeLessThan(0.02)
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_SEND', message: expect.stringContaining(A) }])
  })

  it('after one timeout, if its calls pile up', async () => {
    const { play, reply, abortAfter, keyOf } = await trafficWorld(2, { timeoutMs: 3000 })
    const keys = PEERS.slice(0, 2).map(keyOf)
    const optionsOf = (index) => ({ key: keys[index % 2], signal: abortAfter(1013) })
    const all = await play({ perSecond: 10, forMs: 4000 }, (peer) => (peer === A ? never() : reply(5)), optionsOf)
    expect(all.between(3400).lost).toBe(0)
  })
})

describe('Aborts on purpose blame no peer', () => {
  it('in type-ahead', async () => {
    const { play, reply, abortAfter, random, stats } = await trafficWorld(4, { timeoutMs: 2000 })
    const optionsOf = (index) => ({
      key: `user-${Math.floor(index / 6)}`,
      signal: index % 6 < 5 || random() < 0.2 ? abortAfter(120) : undefined,
    })
    const { moved } = await play({ perSecond: 6, forMs: 60_000 }, () => reply(200), optionsOf)
    expect([moved(), stats().failures]).toEqual([0, 0])
  })

  it('in hedging, which one peer always loses', async () => {
    const { play, reply, abortAfter, stats } = await trafficWorld(4, { timeoutMs: 500 })
    const serve = (peer) => reply(peer === A ? 90 : 20)
    const { lost } = await play({ perSecond: 10, forMs: 20_000 }, serve, () => ({ signal: abortAfter(70) }))
    expect([lost, stats().failures]).toEqual([0.25, 0])
  })

  it("in long polls, although one peer's keys are quiet", async () => {
    const { play, reply, abortAfter, random, stats } = await trafficWorld(4, { timeoutMs: 30_000 })
    const optionsOf = (index) => ({ key: `room-${index % 40}`, signal: abortAfter(-Math.log(random()) * 10_000) })
    const serve = (peer) => reply(peer === A ? 25_000 : 3000)
    const { moved } = await play({ perSecond: 1, forMs: 150_000 }, serve, optionsOf)
    expect([moved(), stats().failures]).toEqual([0, 0])
  })

  it('while no peer answers', async () => {
    const { play, reply, abortAfter, stats } = await trafficWorld(3, { timeoutMs: 2000 })
    const serve = (_, { atMs }) => (atMs < 2000 ? reply(5) : never())
    await play({ perSecond: 5, forMs: 12_000 }, serve, () => ({ signal: abortAfter(1000) }))
    expect(stats().failures).toBe(0)
  })
})

it('A trial that its caller aborts is followed by another at once', async () => {
  const { sim, run, abortAfter, keyOf } = await trafficWorld(2)
  const key = keyOf(A)
  for (let call = 0; call < 3; call++) await run(fail, { key })
  await sim.run(1001)
  await run(never, { key, signal: abortAfter(3) })
  expect(await run((peer) => peer, { key })).toBe(A)
})

it('A caller that stalls during every call sets a refusing peer aside', async () => {
  const { sim, pool, reply, stats } = await trafficWorld(2)
  let failed = 0
  for (let item = 0; item < 60; item++) {
    const sent = pool.run((peer) => reply(121, Number(peer === A))).catch(() => failed++)
    sim.pause(CALLER, 120)
    await sim.settle(sent)
  }
  expect([failed <= 8, stats().failures]).toEqual([true, failed - 1])
})
