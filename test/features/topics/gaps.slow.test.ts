import { afterEach, describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { record, WITH_KEYS } from './support.ts'

let sim

async function start(options) {
  const shared = { seeds: ['a'], ...options }
  sim = new Simulation({ seed: 1, members: ['a', 'b', 'c'], warm: true, options: () => shared })
  await sim.run(100)
  const log = record(sim.cluster('b'))
  await sim.run(100)
  return log
}

async function publish(name, data) {
  void sim.cluster(name).topic('t').publish(data)
  await sim.run(100)
}

async function runJob() {
  sim.add('job')
  await sim.runUntil(() => sim.running.includes('job') && sim.cluster('job').state === 'running', { withinMs: 3000 })
  await publish('job', 1)
  sim.leave('job')
}

afterEach(() => sim[Symbol.asyncDispose]())

describe.each([
  ['inline', {}],
  ['with a thread and keys', { thread: true, hungAfterMs: 3000, ...WITH_KEYS }],
])('A subscriber %s', (_title, options) => {
  it.each(['pause', 'suspend', 'blockService', 'block', 'disconnect'])(
    'gets a gap for a job that ran while %s had it removed',
    async (fault) => {
      const log = await start(options)
      sim[fault]('b', 10_000)
      await sim.runUntil(() => sim.cluster('a').member('b') === undefined, { withinMs: 8000 })
      await runJob()
      log.length = 0
      await sim.run(12_000)
      expect(log).toContain('gap b')
    },
  )

  it('gets a gap for a job that ran during a suspend too short for a removal', async () => {
    const log = await start(options)
    sim.suspend('b', 1000)
    sim.disconnect('b', 1000)
    await sim.run(10)
    sim.add('job')
    await sim.run(300)
    await publish('job', 1)
    sim.exit('job')
    await sim.run(2000)
    expect(sim.cluster('a').stats().leaves.failed).toBe(1)
    expect(log).toContain('gap b')
  })

  it('gets a gap after a stall whose removal its peers have forgotten', async () => {
    const log = await start(options)
    sim.pause('b', 10_000)
    sim.disconnect('b', 10_000)
    await sim.run(9000)
    for (const name of ['a', 'c']) await sim.settle(sim.cluster(name).forget('b'))
    await sim.run(3000)
    expect(log).toEqual(['gap b', 'gap b'])
  })

  it('gets no gap from a short pause', async () => {
    const log = await start(options)
    sim.pause('b', 2000)
    await publish('a', 1)
    await sim.run(5000)
    expect(log).toEqual([1])
  })

  it.each(['a', 'b'])('gets the publisher’s gap before its next message after a suspend of %s', async (name) => {
    const log = await start(options)
    await publish('a', 'before')
    sim.suspend(name, 20_000)
    await sim.run(7000)
    if (name === 'b') await publish('a', 'during')
    log.length = 1
    await sim.run(16_000)
    await publish('a', 'after')
    expect(log.filter((entry) => entry !== 'gap b')).toEqual(['before', 'gap a', 'after'])
  })

  it('gets a gap at an exit only if that member has published', async () => {
    const log = await start(options)
    sim.exit('c')
    await sim.run(2000)
    expect([log, sim.cluster('b').size]).toEqual([[], 2])
    void sim.cluster('a').topic('other').publish(1)
    sim.exit('a')
    await sim.run(2000)
    expect(log).toEqual(['gap a'])
  })
})

it('A publisher that exits during leave() does not vouch for messages that it has dropped', async () => {
  const log = await start({ probeIntervalMs: 30_000 })
  const topic = sim.cluster('a').topic('t')
  await publish('a', 'first')
  sim.pause('b', 7500)
  for (let sent = 0; sent < 300; sent++) void topic.publish(Buffer.alloc(5000))
  await sim.run(500)
  void sim.cluster('a').leave({ timeoutMs: 8000 })
  await sim.run(6500)
  sim.exit('a')
  await sim.run(3000)
  expect(log.length).toBeLessThan(300)
  expect(log.at(-1)).toBe('gap a')
})

it('A subscriber whose subscriptions are stuck behind a large datagram gets gaps', async () => {
  sim = new Simulation({ seed: 1, members: ['a', 'b'], warm: true })
  await sim.run(100)
  const log = record(sim.cluster('b'))
  sim.link('b', 'a', { mtu: 1000 })
  sim.cluster('b').send('a', 'x'.repeat(2000))
  await publish('a', 1)
  await sim.runUntil(() => log.length > 0, { withinMs: 10_000 })
  expect(sim.cluster('b').stats().topics).toMatchObject({ received: 0, gaps: 1 })
})
