/**
 * A named scenario: a sentence that must hold for each seed, and what it took. Each is played with one seed, or with as many as
 * `ROLLCALL_RUNS` says, which also has the times printed.
 */
import { afterAll, describe, expect, it } from 'vitest'
import type { SimulationOptions } from '../../../sim/index.ts'
import type { MessageKind } from '../../../src/protocol/types.ts'
import { FULL } from '../../protocol/support.ts'
import { seeds } from '../diary.ts'
import { Stage } from './stage.ts'
import { table } from './table.ts'

/** By what was measured, with its unit. */
export type Measurements = Readonly<Record<string, number>>

export interface Scenario {
  /** A sentence: what must hold. */
  readonly name: string
  readonly cluster: Omit<SimulationOptions, 'seed'>
  /** Throws, with seed and virtual time, where the sentence does not hold. */
  readonly run: (stage: Stage) => Promise<Measurements>
  /** Where a seed takes so long that it is played only if `ROLLCALL_RUNS` is set: no more seeds than these, however many that asks for. */
  readonly longSeeds?: number
}

const WANTED: string | undefined = process.env['ROLLCALL_RUNS']
const MS_PER_SEED = 1_800_000

/** In no second do more gossip packets leave a process: what its bucket holds, and what flows into it meanwhile. */
export const GOSSIP_BOUND: number = FULL.gossipBurst + FULL.gossipPerSecond

export function play(scenarios: readonly Scenario[]): void {
  for (const scenario of scenarios) {
    const { longSeeds } = scenario
    const count = WANTED === undefined ? 1 : Math.min(Number(WANTED), longSeeds ?? Infinity)
    describe.skipIf(WANTED === undefined && longSeeds !== undefined)(scenario.name, () => {
      const rows: Measurements[] = []
      const worst: Partial<Record<MessageKind, number>>[] = []

      it.each(seeds(count))('with seed %i', { timeout: MS_PER_SEED }, async (seed) => {
        const stage = new Stage(seed, scenario.cluster)
        await using _sim = stage.sim
        const measured = await scenario.run(stage)
        const { traffic, diary } = stage
        expect(traffic.worst('gossip'), `gossip packets of one process in a second, ${diary.where}`).toBeLessThanOrEqual(GOSSIP_BOUND)
        rows.push({ ...measured, 'worst second of a process, packets': traffic.worst('all') })
        worst.push(traffic.worstByKind())
      })

      afterAll(() => {
        if (WANTED !== undefined) process.stdout.write(table(scenario.name, rows, worst))
      })
    })
  }
}
