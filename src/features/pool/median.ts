/** The median by weight, in linear time on average, so that a large pool costs a call no more than a small one. */

/** Which value counts if the weights divide exactly between two. */
export type Half = 'lower' | 'upper'

interface Weighted {
  readonly weight: number
}

interface Candidate extends Weighted {
  readonly value: number
}

/** Items without a value are left out. Undefined if none has one. (Quickselect: Hoare, 1961.) */
export function weightedMedian<Item extends Weighted>(
  items: readonly Item[],
  valueOf: (item: Item) => number | undefined,
  half: Half,
): number | undefined {
  let candidates: Candidate[] = []
  let wanted = 0
  for (const item of items) {
    const value = valueOf(item)
    if (value === undefined) continue
    candidates.push({ value, weight: item.weight })
    wanted += item.weight / 2
  }
  const isEnough = (weight: number): boolean => (half === 'lower' ? weight >= wanted : weight > wanted)
  for (;;) {
    const pivot = candidates[candidates.length >> 1]?.value
    if (pivot === undefined) return undefined
    const { below, above, weightBelow, weightUpTo } = partition(candidates, pivot)
    if (below.length > 0 && isEnough(weightBelow)) candidates = below
    else if (above.length === 0 || isEnough(weightUpTo)) return pivot
    else {
      candidates = above
      wanted -= weightUpTo
    }
  }
}

function partition(candidates: readonly Candidate[], pivot: number) {
  const below: Candidate[] = []
  const above: Candidate[] = []
  let weightBelow = 0
  let weightUpTo = 0
  for (const candidate of candidates) {
    const { value, weight } = candidate
    if (value > pivot) above.push(candidate)
    else weightUpTo += weight
    if (value >= pivot) continue
    below.push(candidate)
    weightBelow += weight
  }
  return { below, above, weightBelow, weightUpTo }
}
