/** What one member's traffic does to its other traffic, at the public API. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { range } from '../../topics/support.ts'

async function started(members, options = {}) {
  const sim = new Simulation({ seed: 1, members, warm: true, checks: false, ...options })
  await sim.run(100)
  return sim
}

function keepPublishing(cluster, bytes) {
  void (async () => {
    for (;;) await cluster.topic('t').publish(new Uint8Array(bytes))
  })().catch(({ code }) => expect(code).toBe('ROLLCALL_STATE'))
}

it('A request meets its default timeout behind awaited publishes, 80 ms away', async () => {
  await using sim = await started(2, { network: { latencyMs: 40 } })
  sim
    .cluster('m1')
    .topic('t')
    .subscribe(() => {})
  sim.cluster('m1').on('message', ({ reply }) => reply('pong'))
  keepPublishing(sim.cluster('m0'), 5000)
  for (const _ of range(4)) expect(await sim.settle(sim.cluster('m0').ask('m1', 'ping'))).toBe('pong')
})

it('A publisher is told when a path carries only small datagrams', async () => {
  await using sim = await started(2)
  const warnings = []
  sim.cluster('m0').on('warning', ({ message }) => warnings.push(message))
  sim
    .cluster('m1')
    .topic('t')
    .subscribe(() => {})
  sim.on('packet', ({ bytes }) => (bytes.length > 1000 ? 'drop' : 'pass'))
  keepPublishing(sim.cluster('m0'), 100_000)
  await sim.runUntil(() => warnings.length > 0, { withinMs: 7000 })
  expect(warnings[0]).toMatch(/"m1" are dropped: it has made no progress/)
})

it('Subscribers that have vanished delay a burst to the others by less than half a second', async () => {
  await using sim = await started(25)
  let received = 0
  for (const name of sim.hosts.slice(1))
    sim
      .cluster(name)
      .topic('t')
      .subscribe(() => received++)
  void sim.cluster('m0').topic('t').publish('first')
  await sim.run(100)
  for (const name of sim.hosts.slice(1, 21)) sim.vanish(name)
  for (const _ of range(100)) void sim.cluster('m0').topic('t').publish('x'.repeat(1000))
  await sim.run(500)
  expect(received).toBe(24 + 4 * 100)
})

it('Peers that trickle messages of 1 kB leave the credit to a large request', async () => {
  await using sim = await started(50)
  sim.cluster('m0').on('message', ({ reply }) => reply('ok'))
  for (const _ of range(3)) {
    for (const name of sim.hosts.slice(2)) sim.cluster(name).send('m0', 'x'.repeat(1000))
    await sim.run(300)
  }
  expect(await sim.settle(sim.cluster('m1').ask('m0', 'x'.repeat(500_000), { timeoutMs: 100 }))).toBe('ok')
})

describe('Presence among 50 members', () => {
  it('sends a lone change at once, and a series in few batches, none later than 250 ms', async () => {
    await using sim = await started(50)
    const [owner, reader] = [sim.cluster('m0').presence, sim.cluster('m1').presence]
    const delays = []
    reader.on('change', ({ changed }) => delays.push(changed.map((key) => sim.now - reader.of('m0').get(key))))
    for (const number of range(50)) {
      owner.set(`key${number}`, sim.now)
      await sim.run(10)
    }
    await sim.run(250)
    expect(delays.flat()).toHaveLength(50)
    expect(delays.length).toBeLessThan(10)
    expect(delays[0][0]).toBeLessThan(5)
    expect(Math.max(...delays.flat())).toBeLessThan(250)
  })
})

it('A publisher that works in slices of 250 ms is not suspected once its 40 subscribers have reported', async () => {
  await using sim = new Simulation({ seed: 1, members: 41, warm: true, network: { latencyMs: 0.05 } })
  await sim.run(1500)
  for (const name of sim.hosts.slice(1))
    sim
      .cluster(name)
      .topic('news')
      .subscribe(() => {})
  const suspectedAtMs = []
  sim.on('suspect', () => suspectedAtMs.push(sim.now))
  sim.work('m0', 30_000, 250)
  for (let slice = 0; slice < 120; slice++) {
    for (let sent = 0; sent < 10; sent++) void sim.cluster('m0').topic('news').publish('x'.repeat(200))
    await sim.run(250)
  }
  expect(suspectedAtMs.filter((atMs) => atMs > 8000)).toEqual([])
})
