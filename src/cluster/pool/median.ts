/** The median by weight, in linear time on average, so that a large pool costs a call no more than a small one. */

/** Which value counts if the weights divide exactly between two. */
export type Half = 'lower' | 'upper'

interface Weighted {
  readonly weight: number
}

/** Items without a value are left out. Undefined if none has one. (Quickselect: Hoare, 1961.) */
export function weightedMedian<Item extends Weighted>(
  items: readonly Item[],
  valueOf: (item: Item) => number | undefined,
  half: Half,
): number | undefined {
  const sign = half === 'lower' ? 1 : -1
  let candidates: { readonly value: number; readonly weight: number }[] = []
  for (const item of items) {
    const value = valueOf(item)
    if (value !== undefined) candidates.push({ value: sign * value, weight: item.weight })
  }
  let wanted = weightOf(candidates) / 2
  for (;;) {
    const pivot = candidates[candidates.length >> 1]?.value
    if (pivot === undefined) return undefined
    const below = candidates.filter(({ value }) => value < pivot)
    if (below.length > 0 && weightOf(below) >= wanted) {
      candidates = below
      continue
    }
    const above = candidates.filter(({ value }) => value > pivot)
    wanted -= weightOf(candidates) - weightOf(above)
    if (wanted <= 0 || above.length === 0) return sign * pivot
    candidates = above
  }
}

function weightOf(items: readonly Weighted[]): number {
  return items.reduce((sum, { weight }) => sum + weight, 0)
}
