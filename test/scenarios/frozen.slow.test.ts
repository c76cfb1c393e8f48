/** Members that stand still: what one slept through must not be held against the others. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'

const SEED_COUNT = 3
const SEEDS = Array.from({ length: SEED_COUNT }, (_, index) => index + 1)

interface Frozen {
  readonly sim: Simulation
  /** Who was removed, by whom, since the member was frozen. */
  readonly removed: string[]
}

/** Ten members, of which m3 stands still for so long; then it has a while to come back. */
async function frozen(seed: number, forMs: number): Promise<Frozen> {
  const sim = new Simulation({ seed, members: 10, network: { latencyMs: [0.2, 1] } })
  const removed: string[] = []
  await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  await sim.run(5_000)
  sim.on('leave', (observer, member, reason) => removed.push(`${observer}: ${member.name} ${reason}`))
  sim.pause('m3', forMs)
  await sim.run(forMs)
  return { sim, removed }
}

describe('A member that stands still', () => {
  it.each(SEEDS)('W2 for a second and a half is not removed by anybody, nor removes anybody (seed %i)', async (seed) => {
    const { sim, removed } = await frozen(seed, 1_500)
    await using run = sim
    await run.run(30_000)
    expect(removed, `seed ${seed}`).toEqual([])
    expect(run.converged(), run.why()).toBe(true)
    expect(run.cluster('m3').stats().protocol.stalls).toBeGreaterThan(0)
  })

  it.each(SEEDS)('W4 for a minute wakes with a full buffer, removes nobody and is back within 5 s (seed %i)', async (seed) => {
    const { sim, removed } = await frozen(seed, 60_000)
    await using run = sim
    expect(new Set(removed), `seed ${seed}`).toEqual(new Set(run.running.filter((name) => name !== 'm3').map((name) => `${name}: m3 failed`)))
    removed.length = 0
    await run.runUntil(() => run.converged(), { withinMs: 5_000 })
    await run.run(30_000)
    expect(removed, `seed ${seed}`).toEqual([])
  })

  it('shows in the trace: the same seed with and without the pause differ', async () => {
    const hashes = await Promise.all([1_500, 0].map(async (forMs) => {
      const { sim } = await frozen(1, forMs)
      await sim.run(2_000)
      return sim.traceHash
    }))
    expect(hashes[0]).not.toBe(hashes[1])
  })
})

describe('A member that others have removed', () => {
  /** What m3 of five members is warned of within 20 s after its trouble, which lasts for so long. */
  async function warningsAfter(forMs: number, trouble: (sim: Simulation) => void): Promise<readonly string[]> {
    await using sim = new Simulation({ seed: 1, members: 5 })
    await sim.run(10_000)
    const warnings: string[] = []
    sim.cluster('m3').on('warning', ({ code, message }) => code === 'ROLLCALL_REMOVED' && warnings.push(message))
    trouble(sim)
    await sim.run(forMs)
    sim.heal()
    await sim.run(20_000)
    return warnings
  }

  it.each([10_000, 75_000])('is told so once, and how long it stood still or was cut off (%i ms)', async (forMs) => {
    const seconds = expect.stringContaining(`for ${forMs / 1000}.`)
    expect(await warningsAfter(forMs, (sim) => sim.pause('m3', forMs))).toEqual([seconds])
    // The silence lasts from the last ack before the partition to the first after it.
    expect(await warningsAfter(forMs, (sim) => sim.partition(['m3']))).toEqual([expect.stringMatching(`for (${forMs / 1000}|${forMs / 1000 + 1})\\.`)])
  })

  it('is told nothing where another was cut off for a moment, and had removed all', async () => {
    expect(await warningsAfter(10_000, (sim) => sim.partition(['m1']))).toEqual([])
  })

  it('is told so where it was on the smaller side of a partition', async () => {
    expect(await warningsAfter(60_000, (sim) => sim.partition(['m3', 'm4']))).toHaveLength(1)
  })

  it('is told nothing if it stood still too briefly for that', async () => {
    expect(await warningsAfter(2_000, (sim) => sim.pause('m3', 2_000))).toEqual([])
  })
})

describe('N5 Two processes of one name, of which the second started while the first stood still', () => {
  it('both run on, and are warned that the others list the first', async () => {
    await using sim = new Simulation({ seed: 1, members: 4, options: (name) => (name === 'm3' ? { name: 'm2' } : {}) })
    await sim.run(10_000)
    sim.pause('m2', 60_000)
    await sim.run(20_000)
    sim.restart('m3')
    await sim.run(20_000)
    const [first, second] = [sim.cluster('m2'), sim.cluster('m3')]
    const listed = (): unknown => sim.cluster('m0').member('m2')?.instance
    expect(listed()).toBe(second.self.instance)
    const warnings: string[][] = [first, second].map((cluster) => {
      const told: string[] = []
      cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_NAME_TAKEN' && told.push(message))
      return told
    })
    await sim.run(60_000)
    expect([first.state, second.state, listed()]).toEqual(['running', 'running', first.self.instance])
    expect(warnings).toEqual([[expect.stringContaining('which is this one')], [expect.stringContaining('which is that one')]])
  })
})
