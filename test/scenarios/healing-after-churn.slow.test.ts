import { describe, expect, it } from 'vitest'
import { Simulation, type SimulationOptions } from '../../sim/index.ts'
import { bounds } from '../../src/index.ts'
import { names } from './diary.ts'

const KEY = Buffer.alloc(32, 7)
const BATCH = 10
const CHURN = 60

/** A cluster whose only seed is gone for good. A newcomer joins through the member that it is given. */
class Fleet {
  readonly sim: Simulation
  readonly #seeds = new Map<string, string>()

  constructor(members: number, { keys, clocks }: { keys?: Buffer[]; clocks?: SimulationOptions['clocks'] } = {}) {
    const options = (name: string) => ({ seeds: [this.#seeds.get(name) ?? 'm0'], keys })
    this.sim = new Simulation({ seed: 1, members: members + 1, checks: false, options, clocks })
  }

  async loseSeed(): Promise<void> {
    await this.sim.run(4321)
    this.sim.vanish('m0')
  }

  /** `apartFrom` are the members behind the partition. */
  add(count: number, via: string, apartFrom: readonly string[] = []): string[] {
    const added = Array.from({ length: count }, (_, index) => `spot-${this.#seeds.size + index}`)
    for (const name of added) {
      this.#seeds.set(name, via)
      this.sim.add(name)
    }
    this.sim.heal()
    if (apartFrom.length > 0) this.sim.partition(apartFrom)
    return added
  }

  async churn(count: number, via: string, apartFrom: readonly string[] = []): Promise<void> {
    for (let done = 0; done < count; done += BATCH) {
      const added = this.add(BATCH, via, apartFrom)
      await this.sim.run(6100)
      for (const name of added) this.sim.vanish(name)
      await this.sim.run(17_300)
    }
  }

  async expectHeal(): Promise<void> {
    const { sim } = this
    expect(sim.converged()).toBe(false)
    sim.heal()
    const { convergenceMs } = bounds({ members: sim.running.length })
    await sim.runUntil(() => sim.converged(), { withinMs: convergenceMs })
  }

  /** Random probes alone heal one partition in time about every second try. */
  async expectRepeatedHeals(member: string): Promise<void> {
    await this.expectHeal()
    for (let round = 1; round <= 6; round++) {
      this.sim.partition([member])
      await this.sim.run(20_000 + 1234 * round)
      await this.expectHeal()
    }
  }
}

describe('A partition without a running seed heals within convergenceMs', () => {
  it('between two members, after churn before it and on both sides of it', async () => {
    const fleet = new Fleet(2)
    await using sim = fleet.sim
    await fleet.loseSeed()
    await fleet.churn(CHURN, 'm1')
    sim.partition(['m1'])
    await sim.run(20_000)
    await fleet.churn(CHURN, 'm2', ['m1'])
    await fleet.churn(CHURN, 'm1', ['m2'])
    await sim.run(1_234_567)
    await fleet.expectRepeatedHeals('m1')
  })

  it('when a newcomer with a lagging clock is cut off amid churn', async () => {
    const lagging = `spot-${CHURN + 1}`
    const fleet = new Fleet(2, { keys: [KEY], clocks: (name) => ({ aheadMs: name === lagging ? -3_600_000 : 0 }) })
    await using sim = fleet.sim
    await fleet.loseSeed()
    await fleet.churn(CHURN, 'm1')
    const [seed] = fleet.add(1, 'm1')
    await sim.run(900)
    expect(fleet.add(1, seed)).toEqual([lagging])
    await sim.run(1700)
    sim.vanish(seed)
    await fleet.churn(CHURN, 'm1', [lagging])
    await fleet.expectRepeatedHeals(lagging)
  })

  it('when most members of each side have never met the other', async () => {
    const fleet = new Fleet(2)
    await using sim = fleet.sim
    await fleet.loseSeed()
    sim.partition(['m1'])
    await sim.run(20_000)
    await fleet.churn(BATCH, 'm2', ['m1'])
    await fleet.churn(BATCH, 'm1', ['m2'])
    const side = ['m2', ...fleet.add(24, 'm2', ['m1'])]
    fleet.add(24, 'm1', side)
    await sim.run(30_000)
    await fleet.expectHeal()
  })

  it('when two of 50 members survive', async () => {
    const fleet = new Fleet(50)
    await using sim = fleet.sim
    await fleet.loseSeed()
    sim.partition(['m17'])
    await sim.run(60_000)
    for (const name of names(1, 51)) if (name !== 'm17' && name !== 'm33') sim.vanish(name)
    await sim.run(77_700)
    await fleet.expectHeal()
  })
})
