/** Machines that are busy with something else: their members wake late all the time, and find out all the same. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Diary, lines, seeds } from './diary.ts'

/** How many seeds each scenario is run with; raise it for a longer search. */
const SEED_COUNT = 1

describe.each([
  { lateMs: 50, withinMs: 4000 },
  // Overload lets the first and the last probe wait up to 2 s longer each (O3).
  { lateMs: 200, withinMs: 8000 + 2 * 2000 },
])('L1 Of 30 members on machines where processes wake $lateMs ms late on the average', ({ lateMs, withinMs }) => {
  it.each(seeds(SEED_COUNT))(`each killed one is gone within ${withinMs / 1000} s, and no living one is removed (seed %i)`, async (seed) => {
    await using sim = new Simulation({ seed, members: 30, warm: true })
    const diary = new Diary(sim)
    await sim.run(1000)
    for (const host of sim.running) sim.busy(host, 600_000, { lateMs })
    await sim.run(30_000)
    const killed = ['m3', 'm10', 'm17', 'm24']
    for (const victim of killed) {
      sim.crash(victim)
      await sim.runUntil(() => sim.running.every((name) => sim.cluster(name).member(victim) === undefined), { withinMs })
      await sim.run(5000)
    }
    expect(lines(diary.leaves.filter(({ about }) => !killed.includes(about))), diary.where).toEqual([])
  })
})
