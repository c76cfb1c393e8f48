/** Streams to peers that fall silent: during an outage, after a crash, and while the sender ends. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { metricFamilies } from '../../../../src/index.ts'
import { sample } from '../../../full.ts'
import { KEYS, range, record } from '../../topics/support.ts'

async function started(members, options = {}, seed = 1) {
  const sim = new Simulation({ seed, members, warm: true, options: () => options })
  await sim.run(1000 + 111 * seed)
  return sim
}

function answerAll(sim, names) {
  for (const name of names) sim.cluster(name).on('message', ({ reply }) => reply('pong'))
}

describe.each(sample(KEYS))('After an outage, %s', (_, options) => {
  it.each([
    [2, 700],
    [3, 1500],
    [50, 700],
  ])('the first request among %i members is answered within 150 ms (outage: %i ms)', async (members, outageMs) => {
    await using sim = await started(members, options)
    const peers = range(members - 1).map((index) => `m${index + 1}`)
    const askAll = (timeoutMs) =>
      Promise.allSettled(peers.map((name) => sim.cluster('m0').ask(name, 'ping', { timeoutMs })))
    answerAll(sim, peers)
    sim.partition(['m0'])
    void askAll(100)
    await sim.run(outageMs)
    sim.heal()
    const results = await sim.settle(askAll(150))
    expect(results.filter(({ status }) => status === 'rejected')).toEqual([])
  })

  it('a queued message leaves with the first packet from the peer', async () => {
    await using sim = await started(3, options)
    const received = []
    sim.cluster('m1').on('message', ({ data }) => received.push(data))
    sim.partition(['m1'])
    sim.cluster('m0').send('m1', 'hello')
    await sim.run(1200)
    sim.heal()
    void sim.cluster('m1').probe('m0')
    await sim.run(110)
    expect(received).toEqual(['hello'])
  })
})

it('Requests to a crashed peer cause at most four datagrams in the first two seconds', async () => {
  await using sim = await started(3)
  await sim.settle(sim.cluster('m0').probe('m1'))
  let datagrams = 0
  sim.on('packet', ({ kind }) => {
    if (kind === 'stream') datagrams++
  })
  sim.crash('m1')
  for (let ms = 0; ms < 2000; ms += 50) {
    sim
      .cluster('m0')
      .ask('m1', 'ping')
      .catch(() => {})
    await sim.run(50)
  }
  expect(datagrams).toBeLessThanOrEqual(4)
})

describe.each(sample(KEYS))('A leave, %s', (_, options) => {
  const traffic = {
    send: (cluster) => cluster.send('m1', 'hello'),
    ask: (cluster) => cluster.ask('m1', 'hello').catch(() => {}),
    publish: (cluster) => cluster.topic('t').publish('hello'),
  }

  it.each([
    ['send', 'vanish', 8],
    ['ask', 'crash', 5],
    ['publish', 'vanish', 50],
  ])('is not held up by a %s to a peer after its %s, among %i members', async (call, fault, members) => {
    await using sim = await started(members, options)
    sim[fault]('m1')
    void traffic[call](sim.cluster('m0'))
    const left = sim.cluster('m0').leave({ timeoutMs: 60_000 })
    await sim.run(350)
    expect(sim.cluster('m2').member('m0')).toBeUndefined()
    // Three probe intervals and a confirmed suspicion.
    await sim.run(3000 + 2000 * Math.max(1, Math.log10(members)))
    expect(sim.cluster('m0').state).toBe('closed')
    expect(await left).toEqual({ spread: true })
  })

  it.each([500, 2500])('still delivers everything, without a gap, to a peer that stalls for %i ms', async (stallMs) => {
    await using sim = await started(4, options)
    const log = record(sim.cluster('m1'))
    sim.cluster('m1').on('message', ({ data }) => log.push(data.length))
    sim.pause('m1', stallMs)
    const leaving = sim.cluster('m0')
    for (const number of range(100)) void leaving.topic('t').publish(number)
    leaving.send('m1', 'x'.repeat(500_000))
    await sim.settle(leaving.leave({ timeoutMs: 5000 }))
    await sim.run(2000)
    expect(log).toEqual([500_000, ...range(100)])
    expect(leaving.stats().messaging.lost).toBe(0)
  })
})

it.each(sample(KEYS))('close() after 500 sends of 900 bytes delivers them all, %s', async (_, options) => {
  await using sim = await started(2, options)
  let received = 0
  sim.cluster('m1').on('message', () => received++)
  for (const _ of range(500)) sim.cluster('m0').send('m1', 'x'.repeat(897))
  await sim.settle(sim.cluster('m0').close())
  await sim.run(100)
  expect(received).toBe(500)
})

it('Direct messages and replies have counters of their own', async () => {
  await using sim = await started(2)
  answerAll(sim, ['m1'])
  for (const number of range(137)) sim.cluster('m0').send('m1', number)
  await sim.settle(sim.cluster('m0').ask('m1', 'x'.repeat(10_000)))
  const counters = (member) =>
    ['messages_sent', 'messages_received', 'replies_sent', 'replies_received'].map((metric) => {
      const family = metricFamilies().find(({ name }) => name === `rollcall_${metric}_total`)
      return family.samples(sim.cluster(member).stats())[0].value
    })
  expect([counters('m0'), counters('m1')]).toEqual([
    [138, 0, 0, 1],
    [0, 138, 1, 0],
  ])
})
