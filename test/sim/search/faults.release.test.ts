import '../../../sim/node/index.ts'
import { open } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { checkProperty } from '../../../sim/index.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { PROPERTY_FAULTS } from '../../../sim/scenario/constraints.ts'
import { generateScenario } from '../plans.ts'

const REMOVING = [
  'partition',
  'cut',
  'held',
  'crash',
  'exit',
  'vanish',
  'pause',
  'blocked',
  'blocked-service',
  'disconnected',
]

const writer = {
  service: () => open('/data/log', 'a'),
  calls: ['entry'],
  call: async (file, text) => {
    // A full disk still has room in the last block of a file.
    await file.write(text.padEnd(4096))
    await file.sync()
  },
}

it.each(PROPERTY_FAULTS)('%s occurs in most runs that ask for it', async (fault) => {
  const coverage = await checkProperty({ faults: [fault], runs: 4, ...(fault.endsWith('-disk') ? writer : {}) })
  expect(coverage.faults[fault]).toBeGreaterThanOrEqual(3)
  if (REMOVING.includes(fault)) expect(coverage.runsWithRemoval).toBeGreaterThanOrEqual(3)
})

it('has each of several faults in most runs', async () => {
  const { faults } = await checkProperty()
  expect(Object.keys(faults)).toEqual(['partition', 'crash', 'pause'])
  expect(Math.min(...Object.values(faults))).toBeGreaterThanOrEqual(15)
})

it.each([
  ['the wan profile', { profiles: ['wan'] }],
  ['the fast profile', { profiles: ['fast'] }],
  ['slow settings from options', { options: () => ({ probeIntervalMs: '10s', suspicionFactor: 5 }) }],
  ['a short length', { lengthAtMostMs: '2s' }],
  ['keys', { sealed: true }],
])('partitions last until a removal with %s', async (_, options) => {
  expect(await checkProperty({ faults: ['partition'], runs: 3, ...options })).toMatchObject({ runsWithRemoval: 3 })
})

it.each([{ membersAtLeast: 1 }, { lengthAtMostMs: 0 }, { lengthAtMostMs: 0.5 }, { profiles: ['fast', 'wan'] }])(
  'generates valid scenarios with all faults and %j',
  (options) => {
    const property = resolveProperty({ faults: PROPERTY_FAULTS, namesakes: true, moments: ['send'], ...options })
    for (let seed = 0; seed < 50; seed++) expect(generateScenario(property, seed).steps).not.toEqual([])
  },
)
