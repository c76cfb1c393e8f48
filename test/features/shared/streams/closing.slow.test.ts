import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { sample } from '../../../full.ts'
import { KEYS, range, record } from '../../topics/support.ts'

describe.each([...sample(KEYS), ['with threads', { thread: true }]])('Closing, %s:', (_title, options) => {
  async function started(members, more = {}, world = {}) {
    const sim = new Simulation({ seed: 1, members, warm: true, options: () => ({ ...options, ...more }), ...world })
    await sim.run(2345)
    return sim
  }

  describe('a job that starts, sends and closes', () => {
    async function job(cluster) {
      await cluster.start()
      for (const { name } of cluster.peers()) for (const number of range(3)) cluster.send(name, number)
      await cluster.topic('t').publish('published')
      await cluster.close()
    }
    const service = ({ name, cluster }) => void (name === 'job' && job(cluster))
    const ALL = [0, 1, 2, 'published', 'gap job']
    const recordAll = (sim) =>
      sim.running.map((name) => {
        const log = record(sim.cluster(name))
        sim.cluster(name).on('message', ({ data }) => log.push(data))
        return log
      })

    it.each([
      [2, {}, {}],
      [8, {}, {}],
      [8, {}, { seed: 2, silentPorts: true }],
      [8, { suspicionFactor: 20 }, { seed: 3, silentPorts: true }],
      [30, {}, { seed: 4 }],
    ])('reaches all %i peers, with %j and %j', async (members, more, world) => {
      await using sim = await started(members, more, { service, ...world })
      const logs = recordAll(sim)
      sim.add('job')
      await sim.run(15_000)
      // The seed repeats its gap for as long as it lists the job.
      expect(logs.map((log) => log.filter((entry, index) => entry !== 'gap job' || entry !== log[index - 1]))).toEqual(
        range(members).map(() => ALL),
      )
    })

    it('reaches them again in its next run', async () => {
      await using sim = await started(5, {}, { service })
      const logs = recordAll(sim)
      sim.add('job')
      await sim.run(17_777)
      sim.restart('job')
      await sim.run(17_777)
      expect(logs).toEqual(range(5).map(() => [...ALL, ...ALL]))
    })

    it.each(sample([1, 2, 3]))('has all its broadcasts reach all peers (seed %i)', async (seed) => {
      async function announce({ name, cluster }) {
        if (name !== 'job') return
        await cluster.start()
        for (const number of range(16)) await cluster.broadcast(number)
        await cluster.close()
      }
      const world = { seed, service: (host) => void announce(host), network: { latencyMs: [35, 36] } }
      await using sim = await started(20, {}, world)
      const logs = recordAll(sim)
      sim.add('job')
      await sim.run(25_000)
      expect(logs.map((log) => log.filter(Number.isInteger).toSorted((a, b) => a - b))).toEqual(
        range(20).map(() => range(16)),
      )
    })

    it('reaches no handler unless it is admitted', async () => {
      await using sim = await started(5, { admit: ({ name }) => name !== 'job' }, { service })
      const logs = recordAll(sim)
      sim.add('job')
      await sim.run(15_000)
      expect(logs.flat().filter((entry) => entry !== 'gap job')).toEqual([])
      expect(range(5).map((index) => sim.cluster(`m${index}`).stats().messaging.unhandled)).toEqual([3, 3, 3, 3, 3])
    })
  })

  it.each([
    [2, ['m0'], { suspicionFactor: 20 }, 7123],
    [3, ['m0'], { suspicionFactor: 20 }, 19_345],
    [20, ['m1'], { suspicionFactor: 20 }, 7123],
    [6, ['m0', 'm2'], { suspicionFactor: 20 }, 12_345],
    [4, ['m0'], { suspicionFactor: 40, profile: 'fast' }, 3456],
  ])('a leave among %i outlasts an outage of %j, with %j', async (members, side, more, outageMs) => {
    await using sim = await started(members, more)
    const [leaver, received, reasons] = [sim.cluster('m0'), [], []]
    sim.cluster('m1').on('message', ({ data }) => received.push(data))
    sim.cluster('m1').on('leave', (_member, reason) => reasons.push(reason))
    const healsAt = sim.now + outageMs
    sim.partition(side)
    sim.at(healsAt, () => sim.heal())
    for (const number of range(10)) leaver.send('m1', number)
    await sim.settle(leaver.leave({ timeoutMs: 25_000 }))
    expect(sim.now - healsAt).toBeLessThan(1000)
    await sim.run(20_000)
    expect([received, reasons]).toEqual([range(10), ['left']])
  })

  it.each([
    [4, {}, {}, 200],
    [20, { suspicionFactor: 20 }, {}, 200],
    [4, { profile: 'wan' }, { network: { latencyMs: 113 } }, 1000],
    [4, { suspicionFactor: 20 }, { silentPorts: true }, 5100],
  ])('a caller that missed a leave gives up: %i, %j, %j', async (members, more, world, withinMs) => {
    await using sim = await started(members, more, world)
    const [worker, caller] = [sim.cluster('m0'), sim.cluster('m1')]
    const log = record(caller)
    let leftAt
    caller.on('leave', () => (leftAt ??= sim.now))
    worker.on('message', ({ reply }) => {
      sim.partition(['m1'])
      // The drain waits a second for the silent caller, and the outage outlasts the rest of the leave too.
      sim.at(sim.now + 1000 + 1543, () => sim.heal())
      reply('done')
      void worker.topic('t').publish('lost')
      // A default leave would wait for the subscriber.
      void worker.leave({ timeoutMs: 2000 })
    })
    const call = sim.settle(caller.ask('m0', 'job', { timeoutMs: 30_000 }))
    await expect(call).rejects.toMatchObject({ code: 'ROLLCALL_NO_MEMBER' })
    expect(sim.now - leftAt).toBeLessThan(withinMs)
    await sim.run(10)
    expect(log).toEqual(['gap m0'])
  })

  it('a leave outlasts an outage of its only peer, which is too busy to remove it', async () => {
    await using sim = await started(2)
    const log = record(sim.cluster('m1'))
    sim.work('m1', 15_000, 500)
    sim.partition(['m1'])
    sim.at(sim.now + 7123, () => sim.heal())
    for (const number of range(250)) void sim.cluster('m0').topic('t').publish(number)
    await sim.settle(sim.cluster('m0').leave({ timeoutMs: 25_000 }))
    await sim.run(2345)
    expect(log.filter(Number.isInteger)).toEqual(range(250))
  })

  it.each([
    { members: 2, requests: 500, answered: 500, withinMs: 9500 },
    { members: 6, requests: 150, answered: 150, withinMs: 3500 },
    { members: 3, requests: 150, answered: 70, withinMs: 3000 },
    { members: 2, requests: 300, answered: 300, withinMs: 6500, pauseMs: 2345 },
    { members: 3, requests: 5, answered: 0, withinMs: 200 },
  ])('a leave waits while its replies arrive: %j', async ({ members, requests, answered, withinMs, pauseMs }) => {
    await using sim = await started(members)
    const [caller, beganAt] = [sim.cluster('m0'), sim.now]
    const calls = caller.peers().flatMap(({ name }) => {
      sim.cluster(name).on('message', ({ data, reply }) => {
        if (data >= answered) return
        sim.surroundingsOf(name).compute(17)
        reply(data)
      })
      return range(requests).map((number) => caller.ask(name, number, { timeoutMs: 30_000 }))
    })
    if (pauseMs) sim.at(sim.now + 1234, () => sim.pause('m0', pauseMs))
    const outcomes = Promise.allSettled(calls)
    await sim.settle(caller.leave({ timeoutMs: 25_000 }))
    expect((await outcomes).filter(({ status }) => status === 'fulfilled')).toHaveLength((members - 1) * answered)
    expect(sim.now - beganAt).toBeLessThan(withinMs)
  })

  it('a first publish before close() does not flood the peers that do not subscribe', async () => {
    await using sim = await started(12)
    const { sent } = sim.stats().network
    for (const _ of range(50)) void sim.cluster('m0').topic('t').publish(new Uint8Array(20_000))
    await sim.settle(sim.cluster('m0').close())
    await sim.run(123)
    expect(sim.stats().network.sent - sent).toBeLessThan(11 * 200)
  })

  it('the messages of a running newcomer follow its join, however late', async () => {
    const service = ({ name, cluster }) => {
      if (name === 'job') void cluster.start().then(() => cluster.send('m3', 'hi'))
    }
    await using sim = await started(4, { suspicionFactor: 20 }, { service })
    const log = []
    sim.cluster('m3').on('join', ({ name }) => log.push(name))
    sim.cluster('m3').on('message', ({ data }) => log.push(data))
    sim.add('job')
    sim.cut(['m3'], ['job', 'm0', 'm1', 'm2'])
    await sim.run(12_345)
    sim.heal()
    await sim.run(9000)
    expect(log).toEqual(['job', 'hi'])
  })

  it('a leaver that nobody answers slows down', async () => {
    await using sim = await started(8, { suspicionFactor: 20 })
    sim.partition(['m0'])
    const left = sim.cluster('m0').leave({ timeoutMs: 25_000 })
    await sim.run(7123)
    const { sent } = sim.stats().network
    await sim.run(10_000)
    expect(sim.stats().network.sent - sent).toBeLessThan(1000)
    await sim.settle(left)
  })
})
