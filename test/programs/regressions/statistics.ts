/** Exact rank tests. */

/** Ranks are rounded up to this many levels, which keeps the exact distribution cheap. */
const LEVELS = 8

/**
 * A one-sided, exact signed-rank test: the chance that the positive differences would rank this high if each sign were
 * a coin toss. It assumes nothing about the distribution of their sizes.
 */
export function signedRankTest(differences: readonly number[]): number {
  const nonzero = differences.filter((difference) => difference !== 0)
  const sizes = nonzero.map(Math.abs).toSorted((a, b) => a - b)
  const chances = new Float64Array(LEVELS * sizes.length + 1)
  chances[0] = 1
  let [observed, highest] = [0, 0]
  for (const difference of nonzero) {
    const rank = Math.ceil((LEVELS * (sizes.lastIndexOf(Math.abs(difference)) + 1)) / sizes.length)
    if (difference > 0) observed += rank
    highest += rank
    for (let sum = highest; sum >= 0; sum--) chances[sum] = (chances[sum] + (sum < rank ? 0 : chances[sum - rank])) / 2
  }
  return chances.subarray(observed).reduce((a, b) => a + b)
}

/**
 * A one-sided, exact Mann-Whitney test over several strata. Each has `size` samples of either side, and so `size * size`
 * comparisons. Returns the chance that one of two equal sides wins at least `wins` of all comparisons.
 */
export function rankSumTest(wins: number, size: number, strata: number): number {
  const chances = new Float64Array(strata * size * size + 1)
  chances[0] = 1
  // The generating function of one stratum is a Gaussian binomial coefficient.
  for (let stratum = 0; stratum < strata; stratum++) {
    for (let factor = 1; factor <= size; factor++) {
      for (let sum = chances.length - 1; sum >= size + factor; sum--) chances[sum] -= chances[sum - size - factor]
      for (let sum = factor; sum < chances.length; sum++) chances[sum] += chances[sum - factor]
    }
  }
  return chances.subarray(wins).reduce((a, b) => a + b) / chances.reduce((a, b) => a + b)
}
