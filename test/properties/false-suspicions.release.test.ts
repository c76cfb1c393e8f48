/** The rate of false suspicions that `bounds()` predicts, measured over thousands of probes. */
import { describe, expect, it } from 'vitest'
import { bounds } from '../../src/index.ts'
import { type Options, rested } from './rested.ts'

describe('P3 Where every fifth packet is lost', () => {
  it.each<Options>([{}, { indirectProbes: 1 }, { indirectProbes: 0 }])(
    'as many probes of the living fail as reckoned, with %j',
    async (options) => {
      await using sim = await rested(5, 16, options, { loss: 0.2 })
      await sim.run(500_000)
      const counts = sim.running.map((name) => sim.cluster(name).stats().protocol)
      const probes = counts.reduce((sum, { probes: each }) => sum + each, 0)
      const failed = counts.reduce((sum, { failedProbes }) => sum + failedProbes, 0)
      const { falseSuspicionsPerProbe: expected } = bounds({ members: 16, loss: 0.2, ...options })
      expect(probes).toBeGreaterThan(8000)
      expect(Math.abs(failed - probes * expected)).toBeLessThan(4 * Math.sqrt(probes * expected * (1 - expected)))
    },
  )
})
