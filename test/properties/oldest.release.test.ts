/** How long the oldest member is disputed: for services that let it do what only one may do. */
import { expect, it } from 'vitest'
import { bounds, oldestOf } from '../../src/index.ts'
import { drawScenario, play, Simulation } from '../../sim/index.ts'
import { mostlyWithOrdinaryMembers } from '../../sim/scenario/ordinary.ts'
import { podNames } from '../ordinary.ts'
import { drawnOptions } from './drawn-members.ts'

/** Those that run and believe to be the oldest, by their own lists. */
function oldest(sim: Simulation): readonly string[] {
  return sim.running.filter((host) => {
    const cluster = sim.cluster(host)
    return cluster.state === 'running' && oldestOf(cluster.members())?.name === cluster.self.name
  })
}

it.each([3, 12])('When the oldest of %i members vanishes there are never two, and none for as long as it takes to notice', async (members) => {
  await using sim = new Simulation({ seed: 4, members: podNames(members), options: (name) => drawnOptions(4, name) })
  await sim.run(10_000)
  const { detectionMostMs } = bounds({ members })
  for (let trial = 0; trial < 10; trial++) {
    sim.always(`at most one in trial ${trial}`, () => oldest(sim).length <= 1)
    const [first = ''] = oldest(sim)
    sim.vanish(first)
    expect(oldest(sim)).toEqual([])
    await sim.runUntil(() => oldest(sim).length === 1, { withinMs: detectionMostMs })
    sim.restart(first)
    await sim.run(10_000 + 137 * trial)
  }
})

it('After the last fault of a drawn world there may be two, but not for longer than it takes until all see the same', async () => {
  let disputed = 0
  for (let seed = 1; seed <= 20; seed++) {
    let lastMs = 0
    const { outcome, quietFromMs, boundMs } = await play(mostlyWithOrdinaryMembers(drawScenario(seed, { membersAtMost: 6, lengthAtMostMs: 30_000, profiles: ['lan'], namesakes: false })), {
      onSimulation: (sim) => sim.always('looks', () => {
        if (oldest(sim).length > 1) lastMs = sim.now
        return true
      }),
    })
    expect(outcome).toEqual({ ok: true })
    expect(lastMs - quietFromMs).toBeLessThanOrEqual(boundMs)
    if (lastMs > quietFromMs) disputed++
  }
  expect(disputed).toBeGreaterThan(0)
})
