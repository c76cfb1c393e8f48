import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { weightedMedian } from '../../../src/features/pool/median.ts'

const items = fc.array(
  fc.record({
    value: fc.option(fc.integer({ min: 1, max: 9 }), { nil: undefined }),
    weight: fc.integer({ min: 1, max: 4 }),
  }),
)

it.each(['lower', 'upper'])(
  'The %s weighted median is the middle of the values, each repeated by its weight',
  async (half) => {
    await fc.assert(
      fc.property(items, (list) => {
        const sorted = list
          .flatMap(({ value, weight }) => (value === undefined ? [] : Array(weight).fill(value)))
          .sort((one, other) => one - other)
        const middle = half === 'lower' ? (sorted.length - 1) >> 1 : sorted.length >> 1
        expect(weightedMedian(list, ({ value }) => value, half)).toBe(sorted[middle])
      }),
    )
  },
)
