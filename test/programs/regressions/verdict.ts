/** Decides which suspects got worse by more than chance explains. */
import { TRAITS } from './conditions.ts'
import type { Job, Pair } from './pairs.ts'
import { rankSumTest, signedRankTest } from './statistics.ts'
import { type Change, lossOf, type Suspect, suspectsOf } from './suspects.ts'

/** Plays each job on both versions. */
export type Replay = (jobs: readonly Job[]) => Promise<readonly Pair[]>

export interface Finding extends Suspect {
  /** The scenarios to look at. */
  readonly worst: readonly Change[]
}

export interface Verdict {
  readonly findings: readonly Finding[]
  /** How many suspects were left when the time was up. */
  readonly unexamined: number
}

/** The p-values at which the first runs suffice, and at which replays confirm or drop a suspect. */
const EVIDENT = 1 / 4000
const CONFIRMED = 1 / 250
const DROPPED = 0.2

const CANDIDATES = 4
const WITNESSES = 3
const MOST_REPEATS = 6

/** A replay counts as worse only with this part of the first loss, which makes chance far rarer than the p-value says. */
const RECURRING = 1 / 3

/** Examines the strongest suspect of each measure first, then the second, and so on while there is time. */
export async function judge(pairs: readonly Pair[], replay: Replay, hasTime: () => boolean): Promise<Verdict> {
  const measures = new Set(pairs.flatMap(({ base, build }) => Object.keys({ ...base, ...build })))
  const suspects = [...measures]
    .flatMap((measure) => suspectsOf(pairs, measure).map((suspect, rank) => ({ ...suspect, rank })))
    .toSorted((one, other) => one.rank - other.rank || other.score - one.score)
  const findings: Finding[] = []
  let unexamined = 0
  for (const suspect of suspects) {
    if (isEvident(suspect)) findings.push({ ...suspect, worst: suspect.changes.slice(0, WITNESSES) })
    else if (!hasTime()) unexamined++
    else {
      const worst = await witnesses(suspect, replay)
      if (worst.length > 0 && (await isConfirmed(suspect.measure, worst, replay))) findings.push({ ...suspect, worst })
    }
  }
  return { findings, unexamined }
}

/** Whether the first runs suffice, after a Bonferroni correction for all groups with that many traits. */
function isEvident({ traits = [], changes }: Suspect): boolean {
  const groups = traits.reduce((count, _, index) => (count * (TRAITS.length - index)) / (index + 1), 1)
  return groups * signedRankTest(changes.map(({ loss }) => loss)) <= EVIDENT
}

/** The worst scenarios that keep a good part of their loss in one replay. Most of the noise ends here. */
async function witnesses({ measure, changes }: Suspect, replay: Replay): Promise<Change[]> {
  const candidates = changes.slice(0, CANDIDATES).filter(({ loss }) => loss > 0)
  const replayed = await replay(candidates.map(({ pair }) => ({ seed: pair.seed, repeat: 1 })))
  const recurs = ({ pair, loss }: Change): boolean =>
    replayed.some(
      ({ seed, base, build }) => seed === pair.seed && (lossOf(measure, base, build) ?? 0) > RECURRING * loss,
    )
  return candidates.filter(recurs).slice(0, WITNESSES)
}

/** Tests only on further replays, since the earlier runs have picked the scenarios. */
async function isConfirmed(measure: string, worst: readonly Change[], replay: Replay): Promise<boolean> {
  const runs: Pair[] = []
  for (let size = 1; size <= MOST_REPEATS; size++) {
    runs.push(...(await replay(worst.map(({ pair }) => ({ seed: pair.seed, repeat: 1 + size })))))
    const worse = worst.flatMap(({ pair, loss }) => {
      const own = runs.filter(({ seed }) => seed === pair.seed)
      return own.flatMap(({ base }) =>
        own.filter(({ build }) => (lossOf(measure, base, build) ?? 0) > RECURRING * loss),
      )
    })
    const chance = rankSumTest(worse.length, size, worst.length)
    if (chance <= CONFIRMED) return true
    if (worse.length === 0 || (size > 1 && chance > DROPPED)) return false
  }
  return false
}
