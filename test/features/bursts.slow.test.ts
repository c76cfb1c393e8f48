import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'
import { MIB, range } from './topics/support.ts'

const BODY = new Uint8Array(MIB)

describe.each(sample([false, true]))('A burst, with thread: %s,', (thread) => {
  /** Each peer subscribes to the topic of its own name and to `all`, and logs the index of each message. */
  async function start(size, subscription = (_sim, _name) => ({})) {
    const members = podNames(size)
    const options = (name) => ({ ...ordinaryOptions(name), thread, mtu: 65_535 })
    const sim = new Simulation({ seed: 1, members, warm: true, checks: false, network: { mtu: 65_535 }, options })
    await sim.run(100)
    const [own, ...peers] = members
    const logs = peers.map((name) => {
      const [cluster, log] = [sim.cluster(name), []]
      const { concurrency, forMs } = subscription(sim, name)
      const handle = ([index]) => {
        log.push(index)
        return forMs && new Promise((resolve) => sim.at(sim.now + forMs, resolve))
      }
      cluster.on('message', ({ data, how, reply }) => (how === 'ask' ? reply(log.length) : log.push(data[0])))
      for (const topic of [name, 'all'])
        cluster
          .topic(topic)
          .on('gap', () => log.push('gap'))
          .subscribe(handle, { concurrency })
      return log
    })
    const cluster = sim.cluster(own)
    const warnings = []
    cluster.on('warning', ({ code }) => warnings.push(code))
    await sim.run(1000)
    const publish = (topic, count, body = BODY) =>
      Promise.all(range(count).map((index) => cluster.topic(topic).publish([index, body])))
    const send = (name, count) => range(count).filter((index) => cluster.send(name, [index, BODY])).length
    return { sim, cluster, peers, logs, warnings, publish, send }
  }

  it.each(['known', 'unknown'])('of 64 MiB reaches a subscriber whose subscriptions are %s', async (state) => {
    const { sim, logs, warnings, publish } = await start(2)
    if (state === 'known') await sim.settle(publish('other', 1))
    await sim.settle(publish('all', 64))
    await sim.run(1000)
    expect([logs, warnings]).toEqual([[range(64)], []])
  })

  it('of 64 MiB waits for a handler with concurrency', async () => {
    const { sim, logs, publish } = await start(2, () => ({ concurrency: 1, forMs: 300 }))
    void publish('all', 64)
    await sim.run(30_000)
    expect(logs).toEqual([range(64)])
  })

  it('counts once for 50 subscribers', async () => {
    const { sim, cluster, warnings, publish } = await start(51)
    await sim.settle(publish('other', 1))
    void publish('all', 64)
    await sim.run(1)
    expect([Math.round(cluster.stats().streams.queuedBytes / MIB), warnings]).toEqual([64, []])
  })

  it('of 64 MiB from send() arrives in order, and a request behind it confirms that', async () => {
    const { sim, cluster, peers, logs, warnings, send } = await start(2)
    expect(send(peers[0], 64)).toBe(64)
    expect(await sim.settle(cluster.ask(peers[0], 'count'))).toBe(64)
    expect([logs, warnings]).toEqual([[range(64)], []])
  })

  it('from send() follows the requests that wait for room', async () => {
    const { sim, cluster, peers, send } = await start(2)
    const counts = Promise.all(range(18).map(() => cluster.ask(peers[0], BODY)))
    expect(send(peers[0], 1)).toBe(1)
    expect(await sim.settle(counts)).toEqual(range(18).map(() => 0))
  })

  it('for two dead peers is cut short without an error, and leaves room for a third', async () => {
    const { sim, peers, logs, warnings, publish, send } = await start(4)
    await sim.settle(publish('other', 1))
    for (const name of peers.slice(0, 2)) sim.vanish(name)
    const calls = peers.map((name, index) => publish(name, index < 2 ? 100 : 10))
    // Each queue gets a third of what it finds. The publishes leave 104 of 256 MiB.
    // A thread reports that in steps of 8 MiB.
    expect(peers.map((name, index) => send(name, index < 2 ? 100 : 10))).toEqual([thread ? 35 : 34, 23, 10])
    await sim.settle(Promise.all(calls))
    await sim.run(1000)
    expect(logs[2].filter((entry) => entry !== 'gap')).toEqual([...range(10), ...range(10)])
    expect(warnings).toContain('ROLLCALL_OVERFLOW')
  })

  it('gives a slow subscriber a gap, and does not delay a healthy one', async () => {
    const slow = podNames(3)[1]
    const { sim, peers, logs, cluster } = await start(3, (_, name) =>
      name === slow ? { concurrency: 1, forMs: 500 } : {},
    )
    for (const index of range(100)) {
      void cluster.topic(slow).publish([index, BODY])
      void cluster.topic(peers[1]).publish([index])
      await sim.run(50)
      expect(logs[1]).toEqual(range(index + 1))
    }
    await sim.run(60_000)
    const received = logs[0].filter((entry) => entry !== 'gap')
    expect([received.length > 64, received.length < 100, logs[0].includes('gap')]).toEqual([true, true, true])
  })

  it('of small messages waits for a slow reader of events()', async () => {
    const { sim, cluster, peers } = await start(2)
    const events = sim.cluster(peers[0]).events()
    for (const index of range(30_000)) cluster.send(peers[0], [index])
    await sim.run(5000)
    await sim.settle(sim.cluster(peers[0]).leave())
    const read = []
    for await (const { type, message } of events) if (type === 'message') read.push(message.data[0])
    expect(read).toEqual(range(30_000))
  })

  it('of records waits for a reader of events() that asks the sender about each', async () => {
    const { sim, cluster, peers } = await start(2)
    const reader = sim.cluster(peers[0])
    const rows = range(5000).map((id) => ({ id, qty: id % 7, ok: true }))
    cluster.on('message', ({ reply }) => reply('stored'))
    const read = []
    const reading = async () => {
      for await (const { type, message } of reader.events()) {
        if (type !== 'message') continue
        await reader.ask(cluster.self.name, 'store')
        if (read.push([message.data[0], message.data[1].length]) === 200) return
      }
    }
    const done = reading()
    for (const index of range(200)) cluster.send(peers[0], [index, rows])
    await sim.settle(done)
    expect([read, reader.stats().messaging.unhandled]).toEqual([range(200).map((index) => [index, 5000]), 0])
  })

  it('of requests is answered by a reader of events() that is far behind', async () => {
    const { sim, cluster, peers } = await start(2)
    const reader = sim.cluster(peers[0])
    const events = cluster.events()
    const rows = range(5000).map((id) => ({ id }))
    const replies = Promise.all(
      range(20).map((index) => reader.ask(cluster.self.name, [index, rows], { timeoutMs: 9000 })),
    )
    await sim.run(2000)
    await events.next()
    for (const _ of range(20)) {
      const { message } = (await events.next()).value
      message.reply(message.data[0])
    }
    expect(await sim.settle(replies)).toEqual(range(20))
  })

  it('beyond the limit delivers what fits to a subscriber whose subscriptions are unknown, and then a gap', async () => {
    const { sim, logs, warnings, publish } = await start(2)
    await expect(sim.settle(publish('all', 90))).rejects.toMatchObject({ code: 'ROLLCALL_OVERFLOW' })
    await sim.run(5000)
    expect([logs, warnings]).toEqual([[[...range(80), 'gap']], ['ROLLCALL_OVERFLOW']])
  })

  it('of broadcasts rejects those that do not fit, without an unhandled rejection', async () => {
    const { sim, cluster, warnings } = await start(2)
    const calls = range(14_000).map((index) => cluster.broadcast([index, 'x'.repeat(850)]))
    await sim.run(100)
    await expect(calls.at(-1)).rejects.toMatchObject({ code: 'ROLLCALL_OVERFLOW' })
    await expect(calls[0]).resolves.toBeUndefined()
    expect(warnings).toEqual(['ROLLCALL_LIMIT'])
    await sim.settle(cluster.close())
  })
})
