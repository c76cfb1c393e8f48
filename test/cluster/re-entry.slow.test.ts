import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster } from '../../src/index.ts'
import { FakeSurroundings, outcome } from './fakes.ts'

const CALLS = {
  send: (cluster) => cluster.send('m1', 1),
  broadcast: (cluster) => cluster.broadcast(1),
  ask: (cluster) => cluster.ask('m1', 1, { timeoutMs: 600_000 }),
  askAll: (cluster) => cluster.askAll(1, { timeoutMs: 600_000 }).next(),
  setMetadata: (cluster) => cluster.setMetadata(1),
  probe: (cluster) => cluster.probe('m1'),
  forget: (cluster) => cluster.forget('m1'),
  waitFor: (cluster) => cluster.waitFor(9),
}

describe.each(Object.entries(CALLS))('%s()', (_, call) => {
  const settled = (cluster) => Promise.allSettled([call(cluster)])

  it('does not hide the stall that it follows', async () => {
    const sim = new Simulation({ seed: 1, members: 5, warm: true })
    await sim.run(1000)
    sim.vanish('m4')
    await sim.runUntil(() => sim.cluster('m0').member('m4')?.state === 'suspect', { withinMs: 9000 })
    sim.pause('m0', 8000)
    sim.tell('m0', (cluster) => void settled(cluster))
    await sim.run(12_000)
    expect(sim.cluster('m0').stats().protocol.stalls).toBe(1)
  })

  it('does not hide a stall when the blocking code keeps calling it', async () => {
    const surroundings = new FakeSurroundings()
    const cluster = new Cluster({ name: 'm0' }, surroundings)
    await cluster.start()
    for (; surroundings.nowMs < 4000; surroundings.nowMs += 50) void settled(cluster)
    surroundings.runTo(4001)
    expect(cluster.stats().protocol.stalls).toBe(1)
    expect(cluster.stats().loop.worstLateMs).toBeGreaterThanOrEqual(3000)
  })

  it.each(['close', 'leave'])('settles when it follows %s() in a handler', async (end) => {
    const sim = new Simulation({ seed: 1, members: 2, warm: true })
    await sim.run(100)
    const cluster = sim.cluster('m0')
    let result
    cluster.on('message', () => {
      void cluster[end]()
      result = settled(cluster)
    })
    sim.cluster('m1').send('m0', 1)
    await sim.run(1500)
    expect(await outcome(result)).toHaveLength(1)
  })
})

it('A handler that blocks counts as a stall', async () => {
  const surroundings = new FakeSurroundings()
  const cluster = new Cluster({ name: 'm0' }, surroundings)
  await cluster.start()
  cluster.on('warning', () => (surroundings.nowMs += 3000))
  surroundings.transports[0].handlers.trouble({ type: 'send-failed', to: cluster.self, cause: new Error('no route') })
  surroundings.runTo(3001)
  expect(cluster.stats().protocol.stalls).toBe(1)
})
