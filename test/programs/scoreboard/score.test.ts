import { expect, it } from 'vitest'
import { cellOf, regressions, scoreOf } from './score.ts'
import { SITUATIONS } from './situations.ts'

const callsTo = (...counts) => counts.flatMap((count, backend) => Array(count).fill({ backend, ms: 10 }))

it('counts a call without a time as lost, and takes the p99 of the others', () => {
  const answered = Array.from({ length: 300 }, (_, ms) => ({ ms }))
  expect(scoreOf([...answered, ...Array(100).fill({ backend: 0 })])).toEqual({ lost: 25, p99Ms: 297 })
  expect(scoreOf([{}])).toEqual({ lost: 100, p99Ms: Infinity })
})

it('allows 0.5 points more loss, and twice the p99 plus 50 ms', () => {
  const base = { lost: 2, p99Ms: 100 }
  expect(regressions(base, { lost: 2.5, p99Ms: 250 })).toEqual([])
  expect(regressions(base, { lost: 2.51, p99Ms: 250 })).toEqual([expect.stringContaining('loses')])
  expect(regressions(base, { lost: 0, p99Ms: 251 })).toEqual([expect.stringContaining('p99')])
})

it('shows the share of the calls that is off the weights, or that the faulty backend gets', () => {
  const weighted = SITUATIONS['healthy: weights 1, 9, 30, 60']
  expect(cellOf(weighted, callsTo(1, 9, 30, 60))).toBe('0.00 / 10, off 0.0')
  expect(cellOf(weighted, callsTo(6, 14, 30, 50))).toBe('0.00 / 10, off 10.0')
  expect(cellOf(SITUATIONS['one is 50 times as slow, 20 callers'], callsTo(4, 96))).toBe('0.00 / 10, gets 4.0')
})
