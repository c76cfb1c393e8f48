import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { Town } from '../../cluster/virtual-clusters.ts'
import { ORDINARY_KEY, ordinaryOptions, podName } from '../../ordinary.ts'
import { record } from './support.ts'

const outcomeOf = (call) =>
  call.then(
    () => 'resolved',
    (error) => error,
  )

describe.each([false, true])('publish() during start(), with thread: %s,', (thread) => {
  /** The next worker of a reload waits for the port of the old one. */
  async function reload() {
    const town = new Town()
    const [cache, old] = await town.members(2, ordinaryOptions('cache'))
    const heard = []
    cache.topic('changes').subscribe((key) => heard.push(key))
    cache.topic('changes').on('gap', () => heard.push('gap'))
    const next = town.make('m1', { ...ordinaryOptions('m1'), seeds: cache.self.address, thread })
    const started = outcomeOf(next.start({ waitForPredecessorMs: 8000 }))
    await town.run(317)
    return { town, old, next, started, heard, topic: next.topic('changes') }
  }

  it('waits for the port, and sends what it was given, in order', async () => {
    const { town, old, next, started, heard, topic } = await reload()
    const own = []
    topic.subscribe((key) => own.push(key), { local: true })
    const data = { key: 1 }
    const calls = [outcomeOf(topic.publish(data)), outcomeOf(topic.publish({ key: 2 }))]
    data.key = 0
    // This test runs when the socket is bound, before the calls that have waited.
    const atBind = () => next.self.host !== '0.0.0.0' && calls.push(outcomeOf(topic.publish({ key: 3 }))) > 0
    void next.waitFor(atBind)
    await town.run(733)
    expect(own).toEqual([{ key: 1 }, { key: 2 }])
    await town.settled(old.leave())
    expect(await town.settled(started)).toBe('resolved')
    await town.run(2000)
    expect(await Promise.all(calls)).toEqual(['resolved', 'resolved', 'resolved'])
    expect(own).toEqual([{ key: 1 }, { key: 2 }, { key: 3 }])
    expect(heard).toEqual(own)
  })

  it('rejects with the cause if the start fails', async () => {
    const { town, started, topic } = await reload()
    const error = await town.settled(outcomeOf(topic.publish(1)))
    expect(error).toMatchObject({ code: 'ROLLCALL_STATE', cause: { code: 'ROLLCALL_ADDRESS' } })
    expect(error.cause).toBe(await started)
  })

  it.each(['leave', 'close'])('rejects at %s()', async (end) => {
    const { town, next, topic } = await reload()
    const call = outcomeOf(topic.publish(1))
    await town.settled(next[end]())
    expect(await call).toMatchObject({ code: 'ROLLCALL_STATE' })
  })

  it('lets 80 MiB wait for the socket, and refuses only the excess', async () => {
    const { town, next, topic } = await reload()
    const calls = Array.from({ length: 81 }, () => outcomeOf(topic.publish(new Uint8Array(1_048_000))))
    expect(await calls.pop()).toMatchObject({
      code: 'ROLLCALL_STATE',
      message: expect.stringContaining('await start()'),
    })
    expect(await Promise.race([...calls, town.run(100).then(() => 'waiting')])).toBe('waiting')
    await town.settled(next.close())
  })

  it('rejects at once until a keys function has returned, and waits after that', async () => {
    const town = new Town()
    const outcomes = []
    const keys = async () => {
      await Promise.resolve()
      outcomes.push(await outcomeOf(cluster.topic('audit').publish('keys')))
      return [ORDINARY_KEY]
    }
    const cluster = town.make(podName(0), { keys, thread })
    await town.settled(cluster.start())
    expect(outcomes).toMatchObject([{ code: 'ROLLCALL_STATE' }])

    const next = town.make(podName(0), { keys: () => [ORDINARY_KEY], thread })
    void next.start({ waitForPredecessorMs: 8000 })
    await town.run(317)
    const call = outcomeOf(next.topic('audit').publish('late'))
    await town.settled(cluster.leave())
    expect(await town.settled(call)).toBe('resolved')
  })

  /** A member whose seed does not reply before `heal()`. */
  async function slowJoin(startOptions = {}) {
    const town = new Town()
    const [cache] = await town.members(1, ordinaryOptions('cache'))
    const heard = record(cache)
    let seeds = ['10.9.9.9:7390']
    const options = { ...ordinaryOptions('shop'), seeds: () => seeds, thread }
    const shop = town.make('shop', options)
    const warnings = []
    shop.on('warning', ({ message }) => warnings.push(message))
    const started = outcomeOf(shop.start({ joinTimeoutMs: 30_000, ...startOptions }))
    await town.run(317)
    return { town, shop, started, heard, warnings, topic: shop.topic('t'), heal: () => (seeds = [cache.self.address]) }
  }

  it.each([2, 50])('reaches the subscribers among %i members without a gap', async (size) => {
    const town = new Town()
    const peers = await town.members(size - 1, ordinaryOptions('cache'))
    const logs = peers.map((peer) => record(peer))
    const shop = town.make('shop', { ...ordinaryOptions('shop'), seeds: peers[0].self.address, thread })
    shop.once('join', () => void shop.topic('t').publish(2))
    void shop.start()
    const first = shop.topic('t').publish(1)
    expect(await town.settled(first.then(() => shop.state))).toBe('running')
    void shop.topic('t').publish(3)
    await town.settled(shop.leave())
    expect(logs).toEqual(peers.map(() => [1, 2, 3]))
  })

  it('waits for a slow join, but gives a local subscriber the message at once', async () => {
    const { town, topic, heard, heal } = await slowJoin()
    const own = []
    topic.subscribe((data) => own.push(data), { local: true })
    void topic.publish(1)
    await town.run(1)
    expect(own).toEqual([1])
    heal()
    await town.run(30_000)
    expect([own, heard]).toEqual([[1], [1]])
  })

  it.each(['leave', 'close', 'timeout'])('resolves if a start with a socket ends by %s', async (end) => {
    const { town, shop, started, topic } = await slowJoin({ required: true, joinTimeoutMs: 400 })
    const call = outcomeOf(topic.publish(1))
    if (end !== 'timeout') void shop[end]()
    expect(await town.settled(started)).toBeInstanceOf(Error)
    expect(await town.settled(call)).toBe('resolved')
  })

  it('gives up 80 MiB with a warning and a gap, and rejects no call', async () => {
    const { town, topic, heard, heal, warnings } = await slowJoin()
    const calls = Array.from({ length: 82 }, () => outcomeOf(topic.publish(new Uint8Array(1_048_000))))
    expect(await town.settled(Promise.all(calls), 100)).toEqual(Array(82).fill('resolved'))
    expect(warnings).toEqual([expect.stringContaining('can wait for start()')])
    heal()
    await town.run(30_000)
    expect(heard).toEqual(['gap shop'])
  })

  it('gives a subscriber the message or a gap if the process exits between a join and the end of the start', async () => {
    const options = (name) => ({ ...ordinaryOptions(name), thread })
    await using sim = new Simulation({ seed: 1, members: ['cache'], network: { latencyMs: [20, 21] }, options })
    await sim.run(1000)
    const heard = record(sim.cluster('cache'))
    sim.add('shop')
    await sim.run(1)
    const shop = sim.cluster('shop')
    void shop.topic('t').publish(1)
    await sim.runUntil(() => shop.size === 2, { withinMs: 1000 })
    expect(shop.state).toBe('starting')
    sim.exit('shop')
    await sim.run(10_000)
    expect(heard).toContainEqual(expect.toBeOneOf([1, 'gap shop']))
  })

  it('lets a seeds function await a call that came before it', async () => {
    const town = new Town()
    const [cache] = await town.members(1, ordinaryOptions('cache'))
    const heard = record(cache)
    const seeds = () => logged.then(() => [cache.self.address])
    const shop = town.make('shop', { ...ordinaryOptions('shop'), seeds, thread })
    const started = shop.start()
    const logged = shop.topic('t').publish(1)
    expect(await town.settled(started, 1000)).toMatchObject({ joined: true })
    await town.run(1000)
    expect(heard).toEqual([1])
  })

  it.each(['a loop', 'the function'])('delivers all that %s awaits while a seeds function runs', async (who) => {
    const town = new Town()
    const [cache] = await town.members(1, ordinaryOptions('cache'))
    const heard = []
    cache.topic('t').subscribe(([index]) => heard.push(index))
    const count = who === 'a loop' ? 90 : 5
    const publishAll = async () => {
      for (let index = 0; index < count; index++) await shop.topic('t').publish([index, new Uint8Array(1_000_000)])
    }
    const clock = town.process('clock')
    let published
    const seeds = async () => {
      if (who === 'a loop') await new Promise((resolve) => clock.timer(100, resolve, { unref: false }))
      else await (published ??= publishAll())
      return [cache.self.address]
    }
    const shop = town.make('shop', { ...ordinaryOptions('shop'), seeds, thread })
    const started = shop.start()
    if (who === 'a loop') published = publishAll()
    expect(await town.settled(started)).toMatchObject({ joined: true })
    await town.settled(published, 60_000)
    await town.settled(shop.leave())
    expect(heard).toEqual(Array.from({ length: count }, (_, index) => index))
  })

  it('does not wait for the seeds', async () => {
    const town = new Town()
    const seeds = () =>
      cluster
        .topic('audit')
        .publish('seeds')
        .then(() => [])
    const cluster = town.make(podName(0), { seeds, thread })
    const started = cluster.start({ joinTimeoutMs: 1000 })
    expect(await town.settled(outcomeOf(cluster.topic('audit').publish(1)), 500)).toBe('resolved')
    await town.settled(started)
    expect(cluster.stats().topics.published).toBeGreaterThan(1)
  })
})
