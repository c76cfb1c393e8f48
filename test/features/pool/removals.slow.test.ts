/** What becomes of a peer and its calls when the member list removes it. */
import { describe, expect, it } from 'vitest'
import { CALLER, coded, fail, never, PEERS, trafficWorld } from './world.ts'

const [A, B, C] = PEERS
const KEEP = { keepFailedMs: 300_000, timeoutMs: 2000 }
const EMPTY = { code: 'ROLLCALL_NO_MEMBER' }

async function removalWorld(peers, options = {}) {
  const clients = { opened: 0, closed: 0 }
  const world = await trafficWorld(
    peers,
    {
      endpoint: ({ name, metadata }) => (metadata.draining ? undefined : name),
      open: (name) => (clients.opened++, name),
      close: () => clients.closed++,
      ...options,
    },
    () => ({}),
  )
  const { sim, cluster } = world
  return {
    ...world,
    clients,
    blockGossip: () => sim.cut([CALLER], PEERS.slice(0, peers), { both: true, protocol: 'udp' }),
    untilListed: (count) => sim.runUntil(() => cluster.peers().length === count),
  }
}

describe('A call that may be repeated', () => {
  const hangsAtA = (peer) => (peer === A ? never() : peer)

  it.each([
    ['is draining', {}, true],
    ['is kept', KEEP, false],
  ])('moves on at the removal of a peer that %s', async (_, options, draining) => {
    const { sim, pool, keyOf } = await removalWorld(2, options)
    const call = pool.run(hangsAtA, { key: keyOf(A), retry: true, timeoutMs: Infinity })
    await sim.settle(sim.cluster(A).setMetadata({ draining }))
    await sim.run(1013)
    sim.vanish(A)
    expect(await sim.settle(call, { withinMs: 15_000 })).toBe(B)
  })

  it('goes on at a removed peer if there is no other, even when that is listed again', async () => {
    const { sim, run, sleep, stats, cluster } = await removalWorld(1, { timeoutMs: 60_000 })
    const events = []
    for (const event of ['leave', 'join']) cluster.on(event, () => events.push(event))
    sim.pause(A, 12_013)
    expect(await run(() => sleep(20_000, 'reply'), { retry: true })).toBe('reply')
    expect([events, stats().retries]).toEqual([['leave', 'join'], 0])
  })

  it.each([
    ['another peer joins', (sim) => sim.add(B), B, {}],
    ['another peer joins, although its own is kept', (sim) => sim.add(B), B, KEEP],
    ['its peer restarts', (sim) => sim.restart(A), A, {}],
  ])('that had nowhere to go moves on once %s', async (_, act, next, options) => {
    const { sim, pool, untilListed } = await removalWorld(1, { ...options, timeoutMs: 60_000 })
    let tries = 0
    const call = pool.run((peer) => (tries++ === 0 ? never() : peer), { retry: true })
    sim.crash(A)
    await untilListed(0)
    act(sim)
    expect(await sim.settle(call, { withinMs: 15_000 })).toBe(next)
  })

  it('ends at the removal of the only peer if it has no timeout, so that the pool can close', async () => {
    const { sim, pool, clients } = await removalWorld(1, { timeoutMs: Infinity })
    const call = pool.run(never, { retry: true }).catch((error) => error)
    await sim.run(13)
    sim.crash(A)
    expect(await sim.settle(call, { withinMs: 15_000 })).toMatchObject(EMPTY)
    await sim.settle(pool.close(), { withinMs: 1001 })
    expect(clients.closed).toBe(1)
  })

  const TIMEOUT = { code: 'ROLLCALL_TIMEOUT' }
  it.each([
    ["at the pool's timeout, for the fallback", true, undefined, { ...EMPTY, cause: TIMEOUT }],
    ["at its client's timeout, for the fallback", true, 'ECONNABORTED', { ...EMPTY, cause: { code: 'ECONNABORTED' } }],
    ['with an error that retry refuses', ({ code }) => code !== 'status 409', 'status 409', { code: 'status 409' }],
    ['with a timeout if retry refuses the removal', ({ code }) => code !== EMPTY.code, undefined, TIMEOUT],
  ])('and has waited at a removed peer ends %s', async (_, retry, code, expected) => {
    const { sim, run, sleep } = await removalWorld(1, { timeoutMs: 30_013 })
    sim.vanish(A)
    const call = code === undefined ? never : () => sleep(20_013).then(() => Promise.reject(coded(code)))
    expect(await run(call, { retry })).toMatchObject(expected)
  })

  it('goes on without a timeout at the only peer, if that stalls while it drains', async () => {
    const { sim, pool, sleep, untilListed } = await removalWorld(1, { timeoutMs: Infinity })
    const call = pool.run(() => sleep(25_000, 'reply'), { retry: true }).catch((error) => error)
    await sim.settle(sim.cluster(A).setMetadata({ draining: true }))
    await sim.run(1013)
    sim.pause(A, 15_013)
    await untilListed(0)
    expect(await sim.settle(call)).toBe('reply')
  })

  it.each([
    ['draining', {}, true],
    ['kept', KEEP, false],
  ])('ends at a dead %s peer when the pool closes, if it has no timeout', async (_, options, draining) => {
    const { sim, pool, clients, untilListed } = await removalWorld(1, { ...options, timeoutMs: Infinity })
    const call = pool.run(never, { retry: true }).catch((error) => error)
    await sim.settle(sim.cluster(A).setMetadata({ draining }))
    await sim.run(1013)
    sim.crash(A)
    await untilListed(0)
    await sim.settle(pool.close(), { withinMs: 1001 })
    expect([await call, clients.closed]).toMatchObject([EMPTY, 1])
  })

  it('goes on without a timeout while the only peer is kept', async () => {
    const { run, sleep, cluster, blockGossip } = await removalWorld(1, { ...KEEP, timeoutMs: Infinity })
    blockGossip()
    expect([await run(() => sleep(25_000, 'reply'), { retry: true }), cluster.peers()]).toEqual(['reply', []])
  })
})

describe('By default', () => {
  it.each(['leave', 'exit', 'crash', 'vanish', 'partition'])(
    'the pool is empty with the list, after %s',
    async (how) => {
      const { sim, run, clients, untilListed } = await removalWorld(2)
      await run(fail, { retry: true })
      if (how === 'partition') sim.partition([A, B])
      else for (const peer of [A, B]) sim[how](peer)
      await untilListed(0)
      expect([await run(never), clients]).toMatchObject([EMPTY, { opened: 2, closed: 2 }])
    },
  )

  it('a removed peer gets no call although its service still works', async () => {
    const { sim, run, untilListed } = await removalWorld(1)
    await sim.settle(sim.cluster(A).close())
    await untilListed(0)
    expect(await run((peer) => peer)).toMatchObject(EMPTY)
  })
})

describe('With keepFailedMs', () => {
  it.each([2, 6])('calls go on while only gossip is blocked, with a warning, among %i', async (peers) => {
    const { sim, cluster, play, reply, warnings, clients, blockGossip, untilListed } = await removalWorld(peers, KEEP)
    blockGossip()
    const all = await play({ perSecond: 12, forMs: 30_000 }, () => reply(10))
    expect([all.lost, cluster.peers()]).toEqual([0, []])
    expect(all.between(25_000).shares()).toEqual(Array(peers).fill(expect.closeTo(1 / peers, 1)))
    expect(warnings.filter(({ message }) => message.includes('keepFailedMs'))).toMatchObject([
      { code: 'ROLLCALL_CUT_OFF' },
    ])
    sim.heal()
    await untilListed(peers)
    expect(clients).toEqual({ opened: peers, closed: 0 })
  })

  it.each([
    ['trials', {}],
    ['checks', { check: never }],
  ])('the pool is soon empty if the %s fail too', async (_, options) => {
    const { sim, run, play, clients, blockGossip, untilListed } = await removalWorld(3, { ...KEEP, ...options })
    blockGossip()
    await untilListed(0)
    await play({ perSecond: 5, forMs: 8000 }, never)
    await sim.run(1001)
    expect([await run(never), clients.closed]).toMatchObject([EMPTY, clients.opened])
  })

  it('a peer that has failed a trial is not kept', async () => {
    const { sim, run, play, untilListed } = await removalWorld(1, KEEP)
    await play({ perSecond: 5, forMs: 2500 }, fail)
    sim.crash(A)
    await untilListed(0)
    expect(await run(never)).toMatchObject(EMPTY)
  })

  it('a peer goes when that time is up, unless it is listed again', async () => {
    const { sim, run, blockGossip, untilListed } = await removalWorld(1, { keepFailedMs: '20s' })
    blockGossip()
    await untilListed(0)
    sim.heal()
    await sim.run(21_000)
    blockGossip()
    await untilListed(0)
    await sim.run(19_990)
    expect(await run((peer) => peer)).toBe(A)
    await sim.run(20)
    expect(await run((peer) => peer)).toMatchObject(EMPTY)
  })

  it('a peer goes when it leaves gracefully, or a new process has its name', async () => {
    const { sim, run, clients, untilListed } = await removalWorld(2, KEEP)
    await run(fail, { retry: true })
    sim.leave(A)
    sim.crash(B)
    await untilListed(0)
    expect(clients.closed).toBe(1)
    sim.restart(B)
    await untilListed(1)
    await sim.run(1)
    expect(clients.closed).toBe(2)
  })

  it('a peer goes when another member takes its address', async () => {
    const { sim, pool, cluster, untilListed } = await removalWorld(1, KEEP)
    const { host, address } = cluster.member(A)
    sim.vanish(A)
    await untilListed(0)
    sim.addresses(A, ['10.9.9.9'])
    sim.add(B)
    sim.addresses(B, [host])
    await untilListed(1)
    expect(pool.peers()).toMatchObject([{ member: { name: B, address } }])
  })

  it('a crashed peer gets no call beside listed ones, and does not count in the comparison', async () => {
    const { sim, play, reply, untilListed } = await removalWorld(3, KEEP)
    await play({ perSecond: 20, forMs: 1000 }, () => reply(5))
    sim.crash(C)
    await untilListed(2)
    const serve = (peer, { index }) => reply(5, Number(peer === A && index % 3 === 0))
    expect((await play({ perSecond: 20, forMs: 10_000 }, serve)).shares()).toEqual([0.5, 0.5, 0])
  })

  it.each([-1, Infinity, 'soon'])('of %s, pool() throws', async (keepFailedMs) => {
    await expect(removalWorld(0, { keepFailedMs })).rejects.toThrow(/keepFailedMs/)
  })
})
