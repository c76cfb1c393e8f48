import { Simulation } from '../../sim/index.ts'
import type { BoundsOptions } from '../../src/index.ts'
import { podNames } from '../ordinary.ts'
import { drawnOptions } from './drawn-members.ts'

export type Options = Omit<BoundsOptions, 'members' | 'loss'>

const SEEDS = { seeds: podNames(3) }

/** A cluster at rest. */
export async function rested(
  seed: number,
  members: number,
  options: Options,
  network: { latencyMs?: [number, number]; loss?: number } = {},
): Promise<Simulation> {
  const sim = new Simulation({
    seed,
    members: podNames(members),
    network: { latencyMs: [0.2, 1], ...network },
    options: (name) => ({ ...SEEDS, ...drawnOptions(seed, name), ...options }),
  })
  await sim.runUntil(() => sim.converged(), { withinMs: 300_000 })
  await sim.run(10_000)
  return sim
}
