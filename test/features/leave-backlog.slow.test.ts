import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'
import { range } from './topics/support.ts'

const FAR = { latencyMs: [25, 26] }

/** Each way to queue the message with that index for the peer. */
const WAYS = {
  send: (cluster, peer, data) => void cluster.send(peer, data),
  publish: (cluster, _peer, data) => void cluster.topic('t').publish(data),
}

describe.each(sample([false, true]))('The default leave(), with thread: %s,', (thread) => {
  async function start(size, network) {
    const members = podNames(size)
    const options = (name) => ({ ...ordinaryOptions(name), thread })
    const sim = new Simulation({ seed: 1, members, warm: true, checks: false, network, options })
    await sim.run(100)
    const [own, peer] = members
    const logs = members.slice(1).map((name) => {
      const log = []
      const cluster = sim.cluster(name)
      cluster.on('message', ({ data, how, reply }) =>
        how === 'ask' ? reply(new Uint8Array(50_000)) : log.push(data[0]),
      )
      cluster.topic('t').on('gap', ({ from }) => from.name === own && log.push('gap'))
      cluster.topic('t').subscribe(([index]) => log.push(index))
      return log
    })
    await sim.run(3000)
    const cluster = sim.cluster(own)
    const reasons = []
    sim.cluster(members.at(-1)).on('leave', ({ name }, reason) => name === own && reasons.push(reason))
    const queue = (way, count, bytes = 10_000) => {
      for (const index of range(count)) WAYS[way](cluster, peer, [index, new Uint8Array(bytes)])
    }
    /** Resolves with the time that it took. */
    const leave = async (given) => {
      const startedAt = sim.now
      await sim.settle(cluster.leave(given), { withinMs: 120_000 })
      const tookMs = sim.now - startedAt
      await sim.run(1000)
      return tookMs
    }
    return { sim, cluster, members, peer, logs, reasons, queue, leave }
  }

  describe.each(Object.keys(WAYS))('after %s(),', (way) => {
    it('delivers 4 MB to a distant peer', async () => {
      const { logs, reasons, queue, leave } = await start(2, FAR)
      queue(way, 400)
      expect(await leave()).toBeGreaterThan(2000)
      expect([logs[0], reasons]).toEqual([range(400), ['left']])
    })

    it('outlasts a pause of that peer, beside a dead one', async () => {
      const { sim, members, peer, logs, queue, leave } = await start(3, FAR)
      sim.vanish(members[2])
      queue(way, 400)
      sim.at(sim.now + 1200, () => sim.pause(peer, 500))
      await leave()
      expect(logs[0]).toEqual(range(400))
    })

    it('outlasts eight seconds while its queue moves, and is still announced', async () => {
      const { logs, reasons, queue, leave } = await start(2, FAR)
      queue(way, 200, 100_000)
      expect(await leave()).toBeGreaterThan(9000)
      expect([logs[0], reasons]).toEqual([range(200), ['left']])
    })

    it('is not what an explicit timeout gets', async () => {
      const { sim, cluster, queue } = await start(2, FAR)
      queue(way, 400)
      const startedAt = sim.now
      const outcome = await sim.settle(cluster.leave({ timeoutMs: 1000 }).catch(({ code }) => code))
      expect(sim.now - startedAt).toBeLessThanOrEqual(1005)
      // A subscriber gets a gap, but nobody else could report the sends.
      expect(outcome).toEqual(way === 'send' ? 'ROLLCALL_TIMEOUT' : { spread: true })
    })

    it.each([
      [7005, 2, 'vanish'],
      [7005, 3, 'vanish'],
      [7005, 3, 'pause'],
      [1500, 6, 'crash'],
    ])('stays below %i ms among %i members if the backlog is for one hit by %s', async (mostMs, size, fault) => {
      const { sim, cluster, peer, queue, leave } = await start(size)
      sim[fault](peer, 20_000)
      queue(way, 100)
      void cluster.broadcast([0])
      expect(await leave()).toBeLessThan(mostMs)
    })

    it.each([
      ['its first messages', 0],
      ['later messages', 1],
    ])('delivers %s over a link that is down for 2.5 s, and tells the others at once', async (_, earlier) => {
      const { sim, peer, logs, reasons, queue, leave } = await start(3)
      queue(way, earlier, 10)
      await sim.run(100)
      sim.partition([peer])
      sim.at(sim.now + 1500, () => expect(reasons).toEqual(['left']))
      sim.at(sim.now + 2500, () => sim.heal())
      queue(way, 5, 10)
      await leave()
      expect(logs[0].filter((item) => item !== 'gap')).toEqual([...range(earlier), ...range(5)])
    })

    it('does not wait for a silent peer that is owed no message', async () => {
      const { sim, cluster, members, queue, leave } = await start(3)
      queue(way, 1, 10)
      await sim.run(100)
      sim.vanish(members[2])
      cluster.ask(members[2], 0).catch(() => {})
      queue('send', 1, 10)
      expect(await leave()).toBeLessThan(2100)
    })
  })

  it('delivers to 50 subscribers', async () => {
    const { logs, queue, leave } = await start(51, { latencyMs: [70, 71] })
    queue('publish', 30)
    expect(await leave()).toBeGreaterThan(1000)
    expect(logs).toEqual(logs.map(() => range(30)))
  })

  it('is not held open by the replies to requests that keep coming', async () => {
    const { sim, cluster, members, peer, leave } = await start(2, FAR)
    cluster.on('message', ({ reply }) => reply(new Uint8Array(20_000)))
    const ask = async () => {
      while (sim.cluster(peer).size > 1)
        await sim
          .cluster(peer)
          .ask(members[0], 1)
          .catch(() => {})
    }
    for (const _ of range(8)) void ask()
    await sim.run(500)
    expect(cluster.stats().streams.queuedBytes).toBeGreaterThan(64 * 1024)
    expect(await leave()).toBeLessThan(1500)
  })

  it('lets a slow service handle the messages that it has acknowledged', async () => {
    const { sim, cluster, members, leave } = await start(2)
    const handled = []
    cluster.on('message', ({ data }) => {
      handled.push(data)
      sim.surroundingsOf(members[0]).compute(50)
    })
    for (const index of range(50)) sim.cluster(members[1]).send(members[0], index)
    await sim.run(200)
    expect(await leave()).toBeGreaterThan(1500)
    expect(handled).toEqual(range(50))
  })

  it('handles the messages that arrive while it is being announced', async () => {
    const { sim, cluster, members, leave } = await start(2, FAR)
    const handled = []
    cluster.on('message', ({ data }) => {
      handled.push(data)
      sim.surroundingsOf(members[0]).compute(30)
    })
    for (const index of range(5)) sim.cluster(members[1]).send(members[0], index)
    await leave()
    expect([handled, cluster.stats().messaging.unhandled]).toEqual([range(5), 0])
  })

  it.each([
    ['', false],
    [', beside a dead peer', true],
  ])('handles the backlog of a steady stream, and all that send() accepts meanwhile%s', async (_, hasDeadPeer) => {
    const { sim, cluster, members, leave } = await start(3)
    const sender = sim.cluster(members[1])
    let [sent, handled] = [0, 0]
    cluster.on('message', () => {
      handled++
      sim.surroundingsOf(members[0]).compute(2)
    })
    const send = () => {
      sent += range(20).filter(() => sender.send(members[0], 'x'.repeat(100))).length
      if (cluster.state !== 'closed') sim.at(sim.now + 10, send)
    }
    send()
    await sim.run(1500)
    if (hasDeadPeer) sim.vanish(members[2])
    // The backlog takes 4.5 s, in which the sender queues four times as much. Then send() returns false.
    expect(await leave()).toBeLessThan(5 * 4500 + 2000)
    expect([handled, cluster.stats().messaging.unhandled, sender.stats().messaging.lost]).toEqual([sent, 0, 0])
  })

  it('sends a backlog of broadcasts, and rejects those for which the time is too short', async () => {
    const { cluster, logs, leave } = await start(2)
    const calls = Promise.allSettled(range(5000).map((index) => cluster.broadcast([index])))
    await leave()
    const results = await calls
    const resolved = range(5000).filter((index) => results[index].status === 'fulfilled')
    expect(resolved.length).toBeGreaterThan(4000)
    expect(logs[0].toSorted((one, other) => one - other)).toEqual(resolved)
    expect(results.at(-1).reason).toMatchObject({
      code: 'ROLLCALL_OVERFLOW',
      message: expect.stringContaining('ran out of time'),
    })
  })

  it('does not wait longer for broadcasts that no peer confirms', async () => {
    const { sim, cluster, peer, leave } = await start(2)
    sim.vanish(peer)
    for (const index of range(5000)) void cluster.broadcast([index])
    expect(await leave()).toBeLessThanOrEqual(1005)
  })

  it('waits for the last batch of a lease’s job', async () => {
    const { sim, cluster, members, reasons, leave } = await start(3)
    const log = []
    const compete = (name) =>
      sim
        .cluster(name)
        .lease('billing', { voters: members })
        .on('gain', async ({ signal }) => {
          log.push(`begin ${name}`)
          await new Promise((resolve) => signal.addEventListener('abort', () => sim.at(sim.now + 3000, resolve)))
          log.push(`end ${name}`)
        })
    compete(cluster.self.name)
    for (const name of members.slice(1)) sim.cluster(name).lease('billing', { voters: members, candidate: false })
    await sim.runUntil(() => log.length > 0, { withinMs: 60_000 })
    const tookMs = await leave()
    expect([tookMs > 3000, tookMs < 3600, reasons]).toEqual([true, true, ['left']])
    expect(log).toEqual([`begin ${members[0]}`, `end ${members[0]}`])
  })
})
