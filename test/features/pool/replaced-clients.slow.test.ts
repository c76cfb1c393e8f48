/** A peer that stays aside gets a new client. */
import { describe, expect, it } from 'vitest'
import { CALLER, fail, never, PEERS, trafficWorld, withRetry } from './world.ts'

const [A, B, C] = PEERS

/** Each client is one connection, which records when it was opened and closed. */
async function connectionWorld(peers, options = {}, members?) {
  const clients = []
  const world = await trafficWorld(
    peers,
    {
      open: (peer) => clients[clients.push({ peer, openedAt: world.sim.now, closedAt: [] }) - 1],
      close: (client) => client.closedAt.push(world.sim.now),
      timeoutMs: 500,
      ...options,
    },
    members,
  )
  function breakAll() {
    for (const client of clients) client.isBroken = true
  }
  async function closeAndCount() {
    await world.sim.settle(world.pool.close(), { withinMs: 1001 })
    return new Set(clients.map(({ closedAt }) => closedAt.length))
  }
  return { ...world, clients, breakAll, closeAndCount }
}

describe('Connections that break are replaced, and closed once,', () => {
  it.each([
    ['if they fail', 3, fail, {}],
    ['if they hang, and so are never idle', 3, never, {}],
    ['at the only peer', 1, never, {}],
    ['if the check fails on them', 3, fail, { check: ({ isBroken }) => !isBroken }],
    ['if the check passes without them', 3, fail, { check: () => true }],
  ])('%s', async (_, peers, broken, options) => {
    const { sim, play, reply, clients, breakAll, closeAndCount } = await connectionWorld(peers, options)
    sim.at(sim.now + 3013, breakAll)
    const all = await play({ perSecond: 15, forMs: 12_000 }, ({ isBroken }) => (isBroken ? broken() : reply(5)))
    // A trial that hangs takes a timeout longer to fail.
    expect(all.between(broken === never ? 5500 : 5000).lost).toBe(0)
    expect(all.between(9000).shares()).toEqual(Array(peers).fill(expect.closeTo(1 / peers, 1)))
    expect([clients.length, await closeAndCount()]).toEqual([2 * peers, new Set([1])])
  })
})

it('A peer that keepFailedMs keeps gets a new client before its only trial', async () => {
  const { sim, cluster, play, reply, breakAll } = await connectionWorld(3, { keepFailedMs: 300_000 }, () => ({}))
  sim.partition([CALLER])
  await sim.runUntil(() => cluster.peers().length === 0)
  sim.at(sim.now + 3013, breakAll)
  const all = await play({ perSecond: 15, forMs: 9000 }, ({ isBroken }) => (isBroken ? fail() : reply(5)))
  expect(all.between(5000).lost).toBe(0)
})

describe('A client stays', () => {
  it('after a single timeout', async () => {
    const { play, reply, clients, stats } = await connectionWorld(1)
    await play({ perSecond: 1, forMs: 8000 }, (_, { index }) => (index === 5 ? never() : reply(5)))
    expect([stats().failures, clients.length]).toEqual([1, 1])
  })

  it('through a short stall of all peers', async () => {
    const { play, reply, clients, stats } = await connectionWorld(3)
    await play({ perSecond: 20, forMs: 7000 }, (_, { atMs }) => reply(atMs >= 3013 && atMs < 4413 ? 4413 - atMs : 5))
    expect([stats().failures > 10, clients.length]).toEqual([true, 3])
  })

  it('through a short run of errors at all peers', async () => {
    const { play, reply, clients, stats } = await connectionWorld(3)
    await play({ perSecond: 20, forMs: 6000 }, (_, { atMs }) => reply(5, Number(atMs >= 3013 && atMs < 4013)))
    expect([stats().failures, clients.length]).toEqual([20, 3])
  })

  it('while it connects in the background', async () => {
    const { sim, play, reply, clients } = await connectionWorld(2)
    const all = await play({ perSecond: 10, forMs: 9000 }, ({ openedAt }) =>
      reply(Math.max(5, openedAt + 7013 - sim.now)),
    )
    expect([all.between(7200).lost, clients.length]).toEqual([0, 2])
  })

  it('if there is no open()', async () => {
    const closed = []
    const { play } = await trafficWorld(1, { close: (endpoint) => closed.push(endpoint) })
    await play({ perSecond: 2, forMs: 8000 }, fail)
    expect(closed).toEqual([])
  })

  it('while a call outlives its timeout, although it has been replaced', async () => {
    const { sim, run, play, sleep, clients } = await connectionWorld(1)
    await run(() => {})
    const endsAt = sim.now + 61_013
    await run(() => sleep(endsAt - sim.now))
    await play({ perSecond: 2, forMs: 4000 }, fail)
    expect(clients).toHaveLength(2)
    await sim.run(60_000)
    expect(clients[0].closedAt).toEqual([expect.closeTo(endsAt)])
  })
})

it.each([
  ['700 ms', 700, 2, false],
  ['700 ms, at the only peer', 700, 1, false],
  ['7 s', 7000, 2, false],
  ['7 s, with a check each second', 7000, 2, true],
])('A connection that takes longer than the timeout succeeds: %s', async (_, connectMs, peers, hasCheck) => {
  const isConnected = (client) => client.peer !== A || sim.now - client.openedAt >= connectMs
  const check = hasCheck ? isConnected : undefined
  const { sim, play, reply } = await connectionWorld(peers, { timeoutMs: 400, check })
  const inUseAtMs = 6 * connectMs
  const all = await play({ perSecond: 5, forMs: inUseAtMs + 4000 }, (client) =>
    isConnected(client) ? reply(5) : never(),
  )
  expect(all.between(inUseAtMs)).toMatchObject({ lost: 0 })
  expect(all.between(inUseAtMs).shares()[0]).toBeCloseTo(1 / peers, 1)
})

it('A client that needs 40 s to connect gets that time at the second attempt', async () => {
  const { sim, play, reply, clients } = await connectionWorld(1)
  const serve = ({ openedAt }) => (sim.now - openedAt >= 40_013 ? reply(5) : never())
  const all = await play({ perSecond: 0.5, forMs: 84_000 }, serve)
  expect([all.between(76_000).lost, clients.length]).toEqual([0, 2])
})

it('A peer that stays down gets a new client only with backoff, and hung calls keep few open', async () => {
  const { play, clients, closeAndCount } = await connectionWorld(1)
  await play({ perSecond: 0.5, forMs: 420_000 }, never)
  expect(clients.length).toBeLessThan(20)
  expect(clients.filter(({ closedAt }) => closedAt.length === 0).length).toBeLessThan(12)
  expect(await closeAndCount()).toEqual(new Set([1]))
})

it('A timeout at the only peer is not repeated on a new client', async () => {
  const { play, stats } = await connectionWorld(1)
  let runs = 0
  await play({ perSecond: 2, forMs: 5000 }, () => (runs++, never()), withRetry)
  expect([runs, stats().retries]).toEqual([10, 0])
})

it.each([0, 7013])(
  'Writes run once, on open clients, through any fault, with keepFailedMs %i',
  async (keepFailedMs) => {
    const world = await connectionWorld(3, { keepFailedMs }, () => ({}))
    const { sim, play, reply, random, abortAfter, closeAndCount } = world
    const steps = [() => sim.crash(B), () => sim.restart(C), () => sim.partition([CALLER]), () => {}, () => sim.heal()]
    for (const [index, step] of steps.entries()) sim.at(sim.now + 4013 + 6007 * index, step)
    const runs = []
    const late = []
    async function write(client, { index, atMs }) {
      runs.push(index)
      const isBroken = client.peer === A && atMs % 12_000 < 6000
      await reply(random() < (isBroken ? 0.4 : 0.02) ? 900 : 40, isBroken ? 1 : 0.05).finally(() =>
        late.push(...client.closedAt),
      )
    }
    await play({ perSecond: 10, forMs: 36_000 }, write, (index) => ({
      key: index % 2 ? index : undefined,
      signal: index % 10 ? undefined : abortAfter(20),
    }))
    expect([await closeAndCount(), new Set(runs).size, late]).toEqual([new Set([1]), runs.length, []])
  },
)
