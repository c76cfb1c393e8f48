/** When a pool opens and closes its clients, and how it fits into its cluster. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { CALLER, coded, never, PEERS, poolWorld } from './world.ts'

const [A, B, C, D] = PEERS

/** Its clients count their calls and closes. `delay` may make `open` slow. */
async function clientWorld(peers, { delay = (_world, _count): unknown => undefined, ...options } = {}) {
  const clients: { endpoint: string; calls: number; closes: number }[] = []
  const wrong = []
  const world = await poolWorld(
    peers,
    {
      endpoint: ({ name, metadata }) => (metadata.draining ? undefined : `${name}:${metadata.port}`),
      async open(endpoint) {
        const client = { endpoint, calls: 0, closes: 0 }
        await delay(world, clients.push(client))
        return client
      },
      close(client) {
        if (client.calls > 0) wrong.push(`${client.endpoint} is closed during a call`)
        client.closes++
      },
      ...options,
    },
    () => ({ metadata: { port: 80 } }),
  )
  async function call(client, ms = 300) {
    if (client.closes > 0) wrong.push(`${client.endpoint} is used after its close`)
    client.calls++
    await world.sleep(ms)
    client.calls--
    return client.endpoint
  }
  return { ...world, clients, wrong, call, closes: () => clients.map(({ closes }) => closes) }
}

describe('A client', () => {
  it('exists once for each process and endpoint, and is closed once, after its calls', async () => {
    const { sim, pool, load, clients, wrong, call, closes } = await clientWorld(4)
    const steps: (() => unknown)[] = [
      () => sim.cluster(A).setMetadata({ port: 80, load: 7 }),
      () => sim.cluster(B).setMetadata({ port: 81 }),
      () => sim.cluster(C).setMetadata({ port: 80, draining: true }),
      () => sim.restart(D),
      () => sim.partition([A]),
      () => {},
      () => sim.heal(),
    ]
    for (const [index, step] of steps.entries()) sim.at(sim.now + 1013 + 5003 * index, () => void step())
    await load({ perSecond: 50, forMs: 40_000 }, (client) => call(client))
    await sim.settle(pool.close())
    const endpoints = [`${A}:80`, `${A}:80`, `${B}:80`, `${B}:81`, `${C}:80`, `${D}:80`, `${D}:80`]
    expect(clients.map(({ endpoint }) => endpoint).toSorted()).toEqual(endpoints.toSorted())
    expect([closes(), wrong]).toEqual([Array(7).fill(1), []])
  })

  it('is opened at its first use, so an unused pool costs no client and no timer', async () => {
    const eventsOf = async ({ sim }) => (await sim.run(10_000), sim.stats().events)
    const [world, without] = [await clientWorld(50), await poolWorld(50, {}, () => ({ metadata: { port: 80 } }))]
    await without.pool.close()
    expect([await eventsOf(world), world.clients.length]).toEqual([await eventsOf(without), 0])
    await world.run(() => {})
    expect(world.clients).toHaveLength(1)
  })

  it.each([
    ['the pool', ({ pool }) => pool[Symbol.asyncDispose]()],
    ['the cluster', ({ cluster }) => cluster.close()],
    ['the cluster gracefully', ({ cluster }) => cluster.leave()],
  ])('finishes its call, and is closed, when the service closes %s', async (_, close) => {
    const world = await clientWorld(1)
    const { sim, pool, call, wrong, closes } = world
    const open = pool.run((client) => call(client, 5000), { retry: true })
    const closed = close(world).then(() => pool.close())
    expect([await sim.settle(open), await sim.settle(closed), closes(), wrong]).toEqual([`${A}:80`, undefined, [1], []])
    await expect(pool.run(never)).rejects.toMatchObject({ code: 'ROLLCALL_STATE' })
  })

  it.each([
    ['winds down after its abort', 300, []],
    ['ignores its signal', 600_000, [`${A}:80 is closed during a call`]],
  ])('is closed although a call %s', async (_, ms, expected) => {
    const { sim, pool, run, call, wrong, closes } = await clientWorld(1)
    expect(await run((client) => call(client, ms), { timeoutMs: 100 })).toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    await sim.settle(pool.close(), { withinMs: 1001 })
    expect([closes(), wrong]).toEqual([[1], expected])
  })

  it('that opens slowly serves later calls, and is closed even if none comes', async () => {
    const { sim, pool, run, call, closes } = await clientWorld(1, { delay: ({ sleep }) => sleep(15_000) })
    expect([await run((client) => call(client)), await run((client) => call(client))]).toMatchObject([
      { code: 'ROLLCALL_TIMEOUT', message: expect.stringMatching(/^open\(\) for/) },
      `${A}:80`,
    ])
    sim.restart(A)
    await sim.run(5000)
    await run(never, { timeoutMs: 100 })
    await sim.settle(pool.close(), { withinMs: 1001 })
    await sim.run(15_000)
    expect(closes()).toEqual([1, 1])
  })

  it('whose close() hangs delays the end of its pool only for a while, with a warning', async () => {
    const { sim, pool, run, warnings } = await poolWorld(1, { close: never })
    await run(() => {})
    await sim.settle(pool.close(), { withinMs: 10_001 })
    expect(warnings).toMatchObject([{ message: expect.stringMatching(/close\(\) has failed.*not settled/) }])
  })

  it('is opened again if open() hangs', async () => {
    const { load, call } = await clientWorld(2, { delay: (_, count) => count === 1 && never() })
    expect((await load({ perSecond: 10, forMs: 70_000 }, (client) => call(client, 1))).failed).toBe(0)
    expect((await load({ perSecond: 10, forMs: 1000 }, (client) => call(client, 1))).shareOf(`${A}:80`)).toBe(0.5)
  })

  it('that is still opening when its peer leaves costs no call', async () => {
    const { sim, run, call, clients } = await clientWorld(2, { delay: (_, count) => count === 1 && never() })
    sim.at(sim.now + 100, () => sim.leave(clients[0].endpoint.split(':')[0]))
    const began = sim.now
    expect([await run((client) => call(client)), sim.now - began < 1000]).toEqual([clients[1].endpoint, true])
  })
})

describe('A callback that fails for one peer', () => {
  const throwing = (name) => {
    if (name === A) throw coded('broken')
  }

  it.each([
    ['endpoint', { endpoint: ({ name }) => throwing(name) ?? name }],
    ['endpoint', { endpoint: ({ name }) => (name === A ? 8080 : name) }],
    ['weight', { weight: ({ name }) => throwing(name) ?? 1 }],
    ['weight', { weight: ({ name }) => (name === A ? Number.NaN : 1) }],
    ['open', { open: (name) => throwing(name) ?? name }],
    ['open', { open: async (name) => throwing(name) ?? name }],
  ])('gives a warning, and no call fails: %s', async (callback, options) => {
    const { sim, cluster } = await poolWorld(3)
    const warnings = []
    cluster.on('warning', (warning) => warnings.push(warning))
    const pool = cluster.pool({ endpoint: ({ name }) => name, ...options })
    const results = await sim.settle(Promise.all(Array.from({ length: 12 }, () => pool.run((peer) => peer))))
    expect(new Set(results)).toEqual(new Set([B, C]))
    expect(warnings).toMatchObject([
      { message: expect.stringContaining(`${callback}() has failed for "${A}"`), cause: expect.any(Error) },
    ])
  })

  it.each([throwing, async (name) => throwing(name)])(
    'gives a warning, and the other clients are closed: close',
    async (fails) => {
      const closed = []
      const { sim, pool, load, warnings } = await poolWorld(3, { close: (name) => (closed.push(name), fails(name)) })
      await load({ perSecond: 10, forMs: 1000 }, () => {})
      await sim.settle(pool.close())
      expect([closed.length, warnings]).toMatchObject([3, [{ cause: { code: 'broken' } }]])
    },
  )
})

describe('A pool', () => {
  it('has a peer within its join handler, and has lost it within its leave handler', async () => {
    const { sim, cluster, pool } = await poolWorld(0)
    const results: Promise<string>[] = []
    for (const event of ['join', 'leave'])
      cluster.on(event, () => results.push(pool.run((peer) => peer).catch(({ code }) => code)))
    sim.add(A)
    await sim.run(3000)
    sim.leave(A)
    await sim.run(1000)
    expect(await Promise.all(results)).toEqual([A, 'ROLLCALL_NO_MEMBER'])
  })

  it('follows the peers while its member leaves, even if it is created then', async () => {
    const { sim, cluster, pool } = await poolWorld(3)
    sim.pause(C, 900)
    sim.leave(A)
    cluster.send(C, 'last words')
    void cluster.leave({ timeoutMs: 5000 })
    await sim.run(200)
    const pools = [pool, cluster.pool({ endpoint: ({ name }) => name })]
    const chosen = await Promise.all(pools.flatMap((each) => [1, 2, 3].map(() => each.run((peer) => peer))))
    expect([cluster.state, cluster.peers().length, chosen.includes(A)]).toEqual(['leaving', 3, false])
  })

  it("runs every try in its caller's async context", async () => {
    const { sim, pool } = await poolWorld(3, { timeoutMs: 500 })
    const storage = new AsyncLocalStorage()
    const seen: string[] = []
    const call = (id) =>
      storage.run(id, () => pool.run(() => (seen.push(storage.getStore()), never()), { retry: true }))
    await sim.settle(Promise.allSettled([call('a'), call('b')]))
    expect(seen.toSorted()).toEqual(['a', 'a', 'a', 'b', 'b', 'b'])
  })

  it('has one listener on a signal that many calls share, and none afterwards', async () => {
    const { sim, pool, sleep } = await poolWorld(2)
    const { signal } = new AbortController()
    const calls = Array.from({ length: 50 }, () => pool.run(() => sleep(10), { signal }))
    expect(getEventListeners(signal, 'abort')).toHaveLength(1)
    await sim.settle(Promise.all(calls))
    expect(getEventListeners(signal, 'abort')).toHaveLength(0)
  })

  it('refuses wrong arguments with every problem, and a closed cluster', async () => {
    const { sim, cluster, pool, stats } = await poolWorld(1)
    expect(() => cluster.pool({ wieght: () => 1, timeoutMs: 0 })).toThrow(
      /did you mean weight[^]*timeoutMs[^]*endpoint/,
    )
    await expect(pool.run('GET', { retry: 3, key: null })).rejects.toThrow(/retry[^]*key[^]*first argument/)
    await expect(pool.run(never, { signal: AbortSignal.abort('early') })).rejects.toBe('early')
    expect(stats().calls).toBe(0)
    await sim.settle(sim.cluster(CALLER).close())
    expect(() => cluster.pool({ endpoint: () => '' })).toThrow(expect.objectContaining({ code: 'ROLLCALL_STATE' }))
  })
})
