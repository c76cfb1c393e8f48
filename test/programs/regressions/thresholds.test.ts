import { expect, it } from 'vitest'
import { MILDEST } from './conditions.ts'
import { lossOf } from './thresholds.ts'

it.each([
  ['lost messages', 'lan', 1000, 1000],
  ['false removals', 'lan', 0, 0],
  ['packets at rest', 'lan', 100, 100],
  ['bytes at rest', 'lan', 5000, 5000],
  ['packets', 'lan', 1000, 1250],
  ['kilobytes', 'lan', 20, 25],
  ['time to start', 'lan', 10, 510],
  ['time to join', 'wan', 10, 510],
  ['time to leave', 'fast', 10, 110],
  ['time to heal', 'local', 10, 110],
  ['time to notice: crash', 'lan', 4000, 5000],
  ['time to deliver', 'lan', 10, 30],
  ['time per 1,000 messages', 'lan', 1000, 1100],
] as const)('The measure "%s" under %s may go from %d to %d, and no further', (measure, profile, before, most) => {
  const scenario = { seed: 1, repeat: 0, conditions: { ...MILDEST, profile } }
  const loss = (base, build) => lossOf(measure, { ...scenario, base: { [measure]: base }, build: { [measure]: build } })
  expect(loss(before, most)).toBe(0)
  expect(loss(before, most + 1)).toBeGreaterThan(0)
  expect(loss(most + 1, before)).toBeLessThan(0)
})
