/** Finds the scenarios in which a measure seems to have got worse, and groups them by the conditions that they share. */
import { type Trait, TRAITS } from './conditions.ts'
import type { Pair } from './pairs.ts'
import { lossOf } from './thresholds.ts'

export interface Change {
  readonly pair: Pair
  /** See {@link lossOf}. */
  readonly loss: number
}

export interface Suspect {
  readonly measure: string
  /** Undefined for a single scenario. */
  readonly traits?: readonly Trait[]
  /** The scenarios with these traits that no earlier suspect of the measure has, the worst first. */
  readonly changes: readonly Change[]
  readonly score: number
}

/** For each measure. */
const MOST_GROUPS = 4
const MOST_SINGLES = 12

/** A group needs this many worse scenarios for each trait, since a few always have something in common. */
const LEAST_GROUP = 4
/** At least this share of a group is worse, so that it does not hide rare losses with other causes. */
const LEAST_SHARE = 1 / 3
const LEAST_SCORE = 0.5
const MOST_TRAITS = 4
const BEAM_WIDTH = 12
/** A further trait must raise the score by this factor, or it probably describes noise. */
const LEAST_GAIN = 1.2
/** In a score, a loss counts up to this, so that one outlier does not make a group. */
const MOST_LOSS = 2

/** Groups catch common, small losses. Single scenarios in which a measure has doubled catch rare, large ones. */
export function suspectsOf(pairs: readonly Pair[], measure: string): Suspect[] {
  let rest = pairs
    .map((pair) => ({ pair, loss: lossOf(measure, pair) }))
    .filter((change): change is Change => change.loss !== undefined)
    .toSorted((one, other) => other.loss - one.loss)
  const groups: Suspect[] = []
  while (groups.length < MOST_GROUPS) {
    const group = worstGroup(rest)
    if (group === undefined) break
    groups.push({ measure, ...group })
    rest = rest.filter((change) => !group.changes.includes(change))
  }
  const singles = rest.slice(0, MOST_SINGLES).filter(({ loss }) => loss >= 1)
  return [...groups, ...singles.map((change) => ({ measure, changes: [change], score: scoreOf([change]) }))]
}

type Group = Required<Omit<Suspect, 'measure'>>

/** Subgroup discovery by beam search. */
function worstGroup(all: readonly Change[]): Group | undefined {
  let beam = [groupOf([], all)]
  let worst = beam.find(isSupported)
  for (let depth = 0; depth < MOST_TRAITS; depth++) {
    beam = beam
      .flatMap((group) => TRAITS.map((trait) => narrow(group, trait)))
      .toSorted((one, other) => other.score - one.score)
      .filter(({ score }, index, sorted) => score !== sorted[index - 1]?.score)
      .slice(0, BEAM_WIDTH)
    const best = beam.find(isSupported)
    if (best !== undefined && best.score > LEAST_GAIN * (worst?.score ?? 0)) worst = best
  }
  return worst
}

function isSupported({ changes, score }: Group): boolean {
  return score >= LEAST_SCORE && changes.filter(({ loss }) => loss > 0).length >= LEAST_SHARE * changes.length
}

function narrow({ traits, changes }: Group, trait: Trait): Group {
  const matching = changes.filter(({ pair }) => trait.holds(pair.conditions))
  return groupOf([...traits, trait], matching)
}

function groupOf(traits: readonly Trait[], changes: readonly Change[]): Group {
  const least = LEAST_GROUP * Math.max(1, traits.length)
  return { traits, changes, score: changes[least - 1]?.loss > 0 ? scoreOf(changes) : -Infinity }
}

/** Grows with the mean loss, and with the root of the number of scenarios. */
function scoreOf(changes: readonly Change[]): number {
  const total = changes.reduce((sum, { loss }) => sum + Math.max(-MOST_LOSS, Math.min(MOST_LOSS, loss)), 0)
  return total / Math.sqrt(changes.length + LEAST_GROUP)
}
