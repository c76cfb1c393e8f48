/** Starts ordinary members in the simulator, and collects warnings. */
import { onTestFinished } from 'vitest'
import { Simulation, type SimulationOptions } from '../../sim/index.ts'
import type { Cluster, RollcallError } from '../../src/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

interface Setup extends Partial<SimulationOptions> {
  /** How long the members run before the test gets them. Default: 1 s. */
  readonly runMs?: number
}

/**
 * Starts members that list each other, until the test ends. They have pod names unless `members` gives names, and
 * `options` adds to their key and metadata. The other fields go to the simulation.
 *
 * ```ts
 * const { sim, members: [a, b] } = await startMembers({ members: 2, options: () => ({ profile: 'fast' }) })
 * ```
 */
export async function startMembers({ members = 2, options, runMs = 1000, ...rest }: Setup = {}) {
  const names = typeof members === 'number' ? podNames(members) : members
  const sim = new Simulation({
    seed: 1,
    warm: true,
    ...rest,
    members: names,
    options: (name) => ({ ...ordinaryOptions(name), ...options?.(name) }),
  })
  onTestFinished(() => sim[Symbol.asyncDispose]())
  await sim.run(runMs)
  return { sim, names, members: names.map((name) => sim.cluster(name)) }
}

/** An array that gets the warnings of these members from now on. */
export function warningsOf(...members: readonly Cluster[]): RollcallError[] {
  const warnings: RollcallError[] = []
  for (const member of members) member.on('warning', (warning) => warnings.push(warning))
  return warnings
}
