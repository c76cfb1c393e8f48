import { Simulation } from '../../sim/index.ts'
import type { BoundsOptions } from '../../src/index.ts'

export type Options = Omit<BoundsOptions, 'members' | 'loss'>

const SEEDS = { seeds: ['m0', 'm1', 'm2'] }

/** A cluster at rest. */
export async function rested(
  seed: number,
  members: number,
  options: Options,
  network: { latencyMs?: [number, number]; loss?: number } = {},
): Promise<Simulation> {
  const sim = new Simulation({
    seed,
    members,
    network: { latencyMs: [0.2, 1], ...network },
    options: () => ({ ...SEEDS, ...options }),
  })
  await sim.runUntil(() => sim.converged(), { withinMs: 300_000 })
  await sim.run(10_000)
  return sim
}
