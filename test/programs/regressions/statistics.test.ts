import { describe, expect, it } from 'vitest'
import { rankSumTest, signedRankTest } from './statistics.ts'

describe('The signed-rank test', () => {
  it('gives the exact chances of small samples', () => {
    expect(signedRankTest([])).toBe(1)
    expect(signedRankTest([0, 0, 5])).toBe(1 / 2)
    expect(signedRankTest([-1, -2])).toBe(1)
    expect(signedRankTest([1, 2, 3, 4, 5, 6, 7, 8])).toBe(1 / 256)
    // The negative ranks sum to at most 3 in five ways: none, 1, 2, 3, and 1 with 2.
    expect(signedRankTest([1, 2, -3, 4, 5, 6, 7, 8])).toBe(5 / 256)
  })

  it('is the sign test when all sizes are equal', () => {
    expect(signedRankTest([...Array(9).fill(1), -1])).toBe(11 / 1024)
  })

  it('gives an outlier no more weight than its rank', () => {
    expect(signedRankTest([-1, -2, -3, 1e9])).toBe(signedRankTest([-1, -2, -3, 4]))
  })
})

describe('The rank-sum test', () => {
  it.each([
    [0, 3, 1, 1],
    [9, 3, 1, 1 / 20],
    [7, 3, 1, 4 / 20],
    [64, 8, 1, 1 / 12_870],
    [26, 3, 3, 4 / 8000],
  ])('gives the exact chance of %d wins with %d samples in %d strata', (wins, size, strata, chance) => {
    expect(rankSumTest(wins, size, strata)).toBeCloseTo(chance, 12)
  })
})
