import { afterEach, describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { IS_FULL, sample } from '../../full.ts'
import { lossyRun } from './lossy-run.ts'
import { KEYS, MIB, missingIn, range, record } from './support.ts'

/** Nobody is removed within a test. */
const PATIENT = { probeIntervalMs: 30_000 }
const INDEX = { read: ([index]) => index }

describe.each(sample(KEYS))('Topics, %s,', (_title, keys) => {
  let sim, a, b, c

  async function start(options = (_name) => ({}), members = ['a', 'b', 'c']) {
    sim = new Simulation({ seed: 1, members, warm: true, options: (name) => ({ ...keys, ...options(name) }) })
    await sim.run(100)
    ;[a, b, c] = members.map((name) => sim.cluster(name))
  }
  async function publish(data, name = 't') {
    void a.topic(name).publish(data)
    await sim.run(500)
  }
  /** Awaits each of `count` messages of 100 kB, and resolves with the time that took. */
  async function flood(count) {
    const startedAt = sim.now
    for (const index of range(count)) await a.topic('t').publish([index, Buffer.alloc(100_000)])
    return sim.now - startedAt
  }
  const until = (test) => sim.runUntil(test, { withinMs: 200_000 })
  afterEach(() => sim[Symbol.asyncDispose]())

  it('send nothing before the first publish, and no data to members that do not subscribe', async () => {
    await start()
    let datagrams = 0
    sim.on('packet', ({ kind }) => void (datagrams += Number(kind === 'stream')))
    const unsubscribe = b.topic('t').subscribe(() => {})
    await sim.run(2000)
    expect(datagrams).toBe(0)
    await publish(1)
    unsubscribe()
    await sim.run(500)
    expect(datagrams).toBeGreaterThan(0)
    datagrams = 0
    await publish(2)
    expect(datagrams).toBe(0)
  })

  it('give a new subscription a gap only for messages that raced with it', async () => {
    await start()
    await publish(1)
    const early = record(b)
    await sim.run(500)
    const late = record(c)
    await publish(2)
    expect([early, late]).toEqual([[2], ['gap a']])
  })

  it('report a race on a topic that has left the publisher’s history', async () => {
    await start()
    await publish(1)
    const log = record(b)
    for (const name of ['t', ...range(5000)]) void a.topic(String(name)).publish(2)
    await sim.run(500)
    expect(log).toEqual(['gap a'])
  })

  it('allow 4,096 subscriptions with the longest names', async () => {
    await start()
    const names = range(4096).map((index) => String(index).padEnd(255))
    const logs = names.map((name) => record(b, name))
    expect(() => record(b)).toThrow(expect.objectContaining({ code: 'ROLLCALL_LIMIT' }))
    await publish(1, names.at(-1))
    await sim.run(2000)
    expect(logs.flat()).toEqual([1])
  })

  it('wait for a slow subscriber that makes progress, without delaying other topics', async () => {
    await start(() => PATIENT)
    const log = record(b, 't', INDEX)
    sim.link('a', 'b', { bytesPerSecond: 100_000 })
    const flooding = flood(25)
    await sim.run(1000)
    await sim.settle(a.topic('other').publish(1), { withinMs: 10 })
    expect(await sim.settle(flooding, { withinMs: 60_000 })).toBeGreaterThan(10_000)
    await sim.run(30_000)
    expect(log).toEqual(range(25))
  })

  it.each(['known', 'unknown'])(
    'give up after five seconds on a stalled peer whose subscriptions are %s',
    async (state) => {
      await start(() => PATIENT)
      const [stalled, healthy] = [b, c].map((cluster) => record(cluster, 't', INDEX))
      if (state === 'known') await publish(0, 'other')
      sim.pause('b', 8000)
      const tookMs = await sim.settle(flood(20))
      expect(tookMs).toBeGreaterThanOrEqual(5000)
      expect(tookMs).toBeLessThan(5500)
      await sim.run(10_000)
      expect([healthy, stalled.at(-1)]).toEqual([range(20), 'gap a'])
      await publish([20])
      expect(stalled.at(-1)).toBe(20)
      expect(missingIn(stalled, 21)).toBeGreaterThan(0)
    },
  )

  it('do not count the publisher’s own stall against a subscriber', async () => {
    await start(() => PATIENT)
    const log = record(b, 't', INDEX)
    sim.pause('b', 1000)
    void flood(20)
    await sim.run(500)
    // Longer than a subscriber may stall. After seven seconds it would give up on its own stuck report, with a gap.
    sim.pause('a', 6500)
    await sim.run(15_000)
    expect(log).toEqual(range(20))
  })

  it.runIf(IS_FULL).each([
    ['known', 85],
    ['unknown', 80],
  ])('bound a burst that is not awaited while subscriptions are %s, at %i MiB', async (state, fitting) => {
    await start(undefined, ['a', 'b'])
    const warnings = []
    a.on('warning', ({ code }) => warnings.push(code))
    const log = record(b, 't', INDEX)
    if (state === 'known') await publish(0, 'other')
    for (const index of range(100)) void a.topic('t').publish([index, Buffer.alloc(MIB)])
    expect(a.stats().streams.queuedBytes).toBeLessThan((fitting + 1) * MIB)
    await sim.run(10_000)
    expect(log).toEqual([...range(fitting), 'gap a'])
    expect([warnings, a.stats().topics.overflows]).toEqual([['ROLLCALL_OVERFLOW'], 1])
  })

  it('release a waiting publisher at close()', async () => {
    await start()
    sim.pause('b', 3000)
    const waiting = Promise.all(range(2).map(() => a.topic('t').publish(Buffer.alloc(MIB))))
    await sim.run(100)
    void a.close()
    expect(await sim.settle(waiting, { withinMs: 10 })).toHaveLength(2)
  })

  it.each([
    ['crash', ['gap a']],
    ['exit', []],
    ['restart', ['gap a']],
    ['leave', []],
  ])('after the %s of a member that has not published, report %j', async (how, expected) => {
    await start()
    const log = record(b)
    sim[how]('a')
    await sim.run(20_000)
    expect(log).toEqual(expected)
  })

  it.each(['times out', 'is cut short by an exit'])(
    'give a gap only to the unflushed subscriber if a leave %s',
    async (how) => {
      await start()
      const logs = [record(b), record(c)]
      await publish(1)
      sim.on('packet', ({ kind, to }) => (kind === 'stream' && to === 'b' ? 'drop' : 'pass'))
      void a.topic('t').publish(2)
      void a.leave()
      await sim.run(200)
      if (how !== 'times out') sim.exit('a')
      await sim.run(5000)
      expect(b.stats().leaves.left).toBe(1)
      expect(logs).toEqual([
        [1, 'gap a'],
        [1, 2],
      ])
    },
  )

  it.each([['a'], ['b'], ['a', 'b']].map((names) => [names]))(
    'recover from a partition that is noticed by %j',
    async (noticing) => {
      await start((name) => (noticing.includes(name) ? {} : PATIENT), ['a', 'b'])
      const log = record(b)
      await publish(0)
      sim.partition(['a'], ['b'])
      await publish(1)
      await until(() => noticing.every((name) => sim.cluster(name).size === 1))
      expect(a.size + b.size).toBe(4 - noticing.length)
      const added = record(b, 'added')
      await publish(2)
      await publish(0, 'added')
      const before = log.length
      sim.heal()
      await until(() => sim.converged())
      await sim.run(5000)
      expect(log.slice(before)).toContain('gap a')
      await publish(3)
      await publish(1, 'added')
      expect([log.at(-1), missingIn(log, 4)]).toEqual([3, noticing.includes('a') ? 2 : 0])
      expect(added.filter((entry) => entry !== 'gap b').slice(-2)).toEqual(['gap a', 1])
    },
  )

  it.each(['leave', 'exit', 'crash'])(
    'report a publisher whose start and %s fall within the subscriber’s stall',
    async (how) => {
      await start()
      const logs = [record(b), record(c)]
      sim.pause('c', 2000)
      sim.add('job')
      await sim.run(500)
      void sim.cluster('job').topic('t').publish(1)
      await sim.run(100)
      sim[how]('job')
      await sim.run(how === 'crash' ? 8000 : 2000)
      // Only an exit sends the message without waiting for the subscription.
      expect([logs[0][0], logs[1]]).toEqual([1, how === 'exit' ? [1, 'gap job'] : ['gap job']])
    },
  )

  it.each(['close', 'exit'])('deliver a first message that is followed at once by %s', async (how) => {
    await start()
    const logs = [record(b), record(c, 'other')]
    void a.topic('t').publish(1)
    if (how === 'exit') sim.exit('a')
    else void a.close()
    await sim.run(500)
    expect(logs.map((log) => log.filter((entry) => entry !== 'gap a'))).toEqual([[1], []])
  })

  it('report a publisher that is first seen after a partition', async () => {
    await start()
    const log = record(b)
    sim.partition(['b'])
    sim.add('d')
    await sim.run(1000)
    void sim.cluster('d').topic('t').publish(1)
    await sim.run(60_000)
    sim.heal()
    await sim.run(60_000)
    expect(log).toContain('gap d')
  })

  it('ignore a hidden publisher, and report a gap when it is admitted', async () => {
    await start((name) => (name === 'b' ? { admit: ({ metadata }) => metadata === 'ready' } : {}))
    const log = record(b)
    await publish(1)
    await sim.settle(a.setMetadata('ready'))
    await publish(2)
    expect(log).toEqual(['gap a', 2])
  })
})

it.each(sample([0.05, 0.2]))(
  'Topics deliver mixed sizes at a loss rate of %d, with duplication and reordering',
  async (loss) => {
    expect(await lossyRun(5000, loss)).toEqual({ missing: 0, gaps: 0 })
  },
)
