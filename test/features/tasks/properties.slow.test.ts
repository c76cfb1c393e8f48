import * as fc from 'fast-check'
import { it } from 'vitest'
import { IS_FULL } from '../../full.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { noOverlap, onceAfterHeal } from './properties.ts'

answersNode()

const RUNS = {
  seed: Number(process.env['ROLLCALL_SEED'] ?? 1),
  numRuns: Number(process.env['ROLLCALL_RUNS'] ?? (IS_FULL ? 400 : 40)),
}

it(
  'No key runs twice through starts, leaves, set(), close() and failures, under loss',
  { timeout: 600_000 },
  async () => {
    await fc.assert(noOverlap(), RUNS)
  },
)

it('Each key runs exactly once after partitions, pauses and crashes have ended', { timeout: 600_000 }, async () => {
  await fc.assert(onceAfterHeal(), RUNS)
})
