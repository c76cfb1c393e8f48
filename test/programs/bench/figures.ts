/** What is told of many measurements. */

export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((one, other) => one - other)
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? (sorted[middle] ?? NaN) : ((sorted[middle - 1] ?? NaN) + (sorted[middle] ?? NaN)) / 2
}

export interface Spread {
  readonly medianMs: number
  /** 99 % of them take at most so long. */
  readonly mostMs: number
  readonly worstMs: number
}

/** Each is one of the times that were measured. */
export function spread(timesMs: readonly number[]): Spread {
  const sorted = timesMs.toSorted((one, other) => one - other)
  const of = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] as number
  return { medianMs: of(0.5), mostMs: of(0.99), worstMs: of(1) }
}
