import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { FakeSurroundings, outcome } from './fakes.ts'
import { Cluster } from '../../src/api/cluster.ts'

async function whole(members = 12): Promise<Simulation> {
  const sim = new Simulation({ seed: 7, members, network: { latencyMs: [0.2, 1] } })
  await sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
  await sim.run(3000)
  return sim
}

describe('probe()', () => {
  it('resolves with true within a round trip if the member lives, which nobody else notices', async () => {
    const sim = await whole()
    const askedMs = sim.now
    expect(await sim.settle(sim.cluster('m5').probe('m6'), { withinMs: 5 })).toBe(true)
    expect(sim.now - askedMs).toBeLessThan(2.1)
    await sim.run(5000)
    expect([sim.stats().membership.suspicions, sim.stats().membership.leaves.failed]).toEqual([0, 0])
  })

  it('resolves with false once a crashed process is gone, and all know that within 1.2 seconds', async () => {
    const sim = await whole()
    sim.crash('m6')
    const crashedMs = sim.now
    expect(await sim.settle(sim.cluster('m5').probe('m6'), { withinMs: 2000 })).toBe(false)
    await sim.runUntil(() => sim.converged(), { withinMs: 100 })
    expect(sim.now - crashedMs).toBeLessThan(1200)
  })

  it('resolves with true after two probe intervals while the member is a suspect', async () => {
    const sim = await whole()
    sim.vanish('m6')
    const askedMs = sim.now
    expect(await sim.settle(sim.cluster('m5').probe('m6'), { withinMs: 2001 })).toBe(true)
    expect(sim.now - askedMs).toBeCloseTo(2000, 0)
    expect(sim.cluster('m5').member('m6')?.state).toBe('suspect')
  })

  it('does not cost a member its place that only this one cannot reach', async () => {
    const sim = await whole()
    sim.cut(['m5'], ['m6'])
    for (let call = 0; call < 20; call++) {
      void sim.cluster('m5').probe('m6')
      await sim.run(500)
    }
    expect(sim.stats().membership.leaves.failed).toBe(0)
  })

  it('tells at once of this member, of those that are gone or unknown, and after the end', async () => {
    const sim = await whole(4)
    const cluster = sim.cluster('m1')
    sim.leave('m3')
    await sim.run(1000)
    expect(await Promise.all(['m1', 'm3', 'nobody'].map((name) => cluster.probe(name)))).toEqual([true, false, false])
    const pending = cluster.probe('m2')
    void cluster.close()
    expect(await outcome(pending), 'what was asked is answered at the end').toBe(true)
    expect(await cluster.probe('m2')).toBe(true)
    expect(await outcome(new Cluster({ name: 'idle' }, new FakeSurroundings()).probe('m2'))).toBe(false)
  })

  it('costs little in a flood: calls about one member share a question', async () => {
    const sim = await whole(4)
    const cluster = sim.cluster('m1')
    const before = cluster.stats().sent.packets
    const calls = Array.from({ length: 10_000 }, () => cluster.probe('m2'))
    expect(new Set(await sim.settle(Promise.all(calls), { withinMs: 10 }))).toEqual(new Set([true]))
    expect(cluster.stats().sent.packets - before).toBeLessThan(5)
  })

  it('costs little in a flood of one call after the other', async () => {
    const sim = await whole(4)
    const cluster = sim.cluster('m1')
    const before = cluster.stats().sent.packets
    const untilMs = sim.now + 1000
    let calls = 0
    const flood = async (): Promise<void> => {
      while (sim.now < untilMs && calls < 5000) {
        calls++
        expect(await cluster.probe('m2')).toBe(true)
      }
    }
    await sim.settle(flood(), { withinMs: 2000 })
    expect(calls).toBe(5000)
    expect(cluster.stats().sent.packets - before).toBeLessThan(100)
  })
})
