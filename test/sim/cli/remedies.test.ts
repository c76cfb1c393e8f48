import { expect, it } from 'vitest'
import { Tally } from '../../../sim/cli/campaign.ts'
import { swarmLines } from '../../../sim/cli/swarm-output.ts'
import { NOTHING_EXERCISED } from '../../../sim/play/exercised.ts'
import { faultKinds, HARSH_FAULTS } from '../../../sim/scenario/constraints.ts'
import { world } from './support.ts'

/** The output of a swarm that was too short to meet any fault. */
function outputOf(kinds) {
  const tally = new Tally(faultKinds(kinds), 0, 'service')
  const backends = { db: { faults: [], failovers: [], reliesOnDisk: true } }
  tally.add(
    world({ seed: 1 }, { exercised: { ...NOTHING_EXERCISED, wroteToDisk: true, usedRollout: false, backends } }),
  )
  return swarmLines(tally, { tookMs: 1, workers: 1, interrupted: false }, 1000, kinds).join('\n')
}

const REQUESTS = [
  "'failover' in faults",
  "Add 'vanish'",
  "Add 'deploy'",
  "Use faults: 'harsh'",
  "all in faults: 'thorough'",
]

it('A swarm asks for the kinds that it lacks', () => {
  const output = outputOf(['crash'])
  expect(REQUESTS.filter((text) => output.includes(text))).toEqual(REQUESTS)
})

it('A swarm asks for more runs, and not for a kind that it has', () => {
  const output = outputOf(HARSH_FAULTS)
  expect(REQUESTS.filter((text) => output.includes(text))).toEqual([])
  expect(output.match(/It needs more runs/g)).toHaveLength(4)
  expect(output).toContain("It needs 'silent-failover' in faults")
})
