import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { Scheduler } from '../../../sim/kernel/scheduler.ts'
import { MachineClock, WALL_CLOCK_AT_START_MS } from '../../../sim/machine/clock.ts'

describe('A stopped clock', () => {
  it('delays timers and leaves the wall clock running, also across a drift', () => {
    const scheduler = new Scheduler()
    const clock = new MachineClock(scheduler)
    const readAt = (ms) => {
      scheduler.advanceTo(ms)
      return [clock.now(), clock.wall() - WALL_CLOCK_AT_START_MS]
    }
    scheduler.advanceTo(1000)
    clock.stop(5000)
    expect(readAt(3000)).toEqual([1000, 3000])
    expect(clock.dueMs(100)).toBeCloseTo(5100)
    clock.drift(500_000)
    expect(readAt(5000)).toEqual([1000, 6000])
    expect(readAt(6000)).toEqual([2500, 7500])
  })
})

describe.each([false, true])('suspend() with thread: %s', (thread) => {
  async function started() {
    const sim = new Simulation({ seed: 1, members: 3, warm: true, options: (name) => ({ name, thread }) })
    await sim.run(1000)
    return sim
  }

  it('gets a member removed, which then returns without a late timer', async () => {
    const sim = await started()
    sim.suspend('m1', 40_000)
    sim.suspend('m1', 1000)
    await sim.run(39_000)
    expect(sim.cluster('m0').member('m1')).toBeUndefined()
    await sim.run(6000)
    expect(sim.cluster('m0').member('m1')).toBeDefined()
    expect(sim.cluster('m1').stats().loop.worstLateMs).toBeLessThan(1)
  })

  it('ends at a restart', async () => {
    const sim = await started()
    sim.suspend('m1', 60_000)
    await sim.run(1000)
    sim.restart('m1')
    await sim.run(2000)
    sim.crash('m2')
    sim.crash('m0')
    await sim.run(20_000)
    expect(sim.cluster('m1').member('m2')).toBeUndefined()
  })

  it('rejects a bad duration', async () => {
    const sim = await started()
    expect(() => sim.suspend('m1', -1)).toThrow(/forMs/)
  })
})
