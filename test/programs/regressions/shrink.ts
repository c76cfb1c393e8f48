/** Finds out which conditions of a scenario a loss needs. */
import { type Condition, CONDITIONS, type Conditions, MILDEST } from './conditions.ts'
import type { Pair } from './pairs.ts'
import { lossOf } from './thresholds.ts'

/** The conditions that differ from their mildest value. */
export function unusual(conditions: Conditions): Condition[] {
  return CONDITIONS.filter((name) => conditions[name] !== MILDEST[name])
}

/** Sets one condition after the other to its mildest value, as long as half of the loss remains. */
export async function shrink(
  pair: Pair,
  measure: string,
  play: (conditions: Conditions) => Promise<Pair>,
): Promise<Pair> {
  const loss = (one: Pair): number => lossOf(measure, one) ?? 0
  if (loss(pair) <= 0) throw new Error(`--shrink must name a measure that is worse in this scenario; got ${measure}`)
  let smallest = pair
  for (let before: Pair | undefined; before !== smallest;) {
    before = smallest
    for (const name of unusual(smallest.conditions)) {
      const milder = await play({ ...smallest.conditions, [name]: MILDEST[name] })
      if (loss(milder) >= loss(pair) / 2) smallest = milder
    }
  }
  return smallest
}
