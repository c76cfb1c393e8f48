import { expect, it } from 'vitest'
import { footprintOf } from '../../../../src/features/shared/intake/footprint.ts'

it('Small objects count far more than their encoded size, and bytes do not', () => {
  const records = Array.from({ length: 1000 }, () => ({ x: 1, y: 2 }))
  expect(footprintOf(records, 7003)).toBeGreaterThan(70_000)
  expect(footprintOf(new Uint8Array(7000), 7003)).toBeLessThan(8000)
})

it('A cycle counts no more values than the message had bytes', () => {
  const cycle = { children: [] }
  cycle.children.push(cycle, cycle)
  expect(footprintOf(cycle, 100)).toBeLessThan(11_000)
})
