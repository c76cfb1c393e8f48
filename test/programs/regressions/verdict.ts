/** Decides which suspects got worse by more than chance explains. */
import { TRAITS } from './conditions.ts'
import { FAILED_CHECK } from './observations.ts'
import type { Job, Pair } from './pairs.ts'
import { rankSumTest, signedRankTest } from './statistics.ts'
import { type Change, type Suspect, suspectsOf } from './suspects.ts'
import { isTolerated, lossOf } from './thresholds.ts'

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

/** The chance of any finding between equally good versions. Half goes to the first runs, and half to the replays. */
const FALSE_ALARM = 0.02

const CANDIDATES = 4
const WITNESSES = 3

/** The numbers of replays at which a suspect can be confirmed. It is dropped at any time above the p-value. */
const LOOKS = [4, 8, 12]
const MOST_REPEATS = Math.max(...LOOKS)
const DROPPED = 0.3

/** A replay counts as worse only with this part of the first loss, which makes chance far rarer than the p-value says. */
const RECURRING = 1 / 3

/**
 * Screens the strongest suspect of each measure first, then the second, and so on while there is time. Those that
 * remain are always tested.
 */
export async function judge(pairs: readonly Pair[], replay: Replay, hasTime: () => boolean): Promise<Verdict> {
  const measures = new Set(pairs.flatMap(({ base, build }) => Object.keys({ ...base, ...build })))
  const findings: Finding[] = []
  const suspects: (Suspect & { readonly rank: number })[] = []
  for (const measure of measures) {
    const failure = await newFailure(measure, pairs, replay)
    if (failure !== undefined) findings.push(failure)
    else suspects.push(...suspectsOf(pairs, measure).map((suspect, rank) => ({ ...suspect, rank })))
  }
  const screened: Finding[] = []
  let unexamined = 0
  for (const suspect of suspects.toSorted((one, other) => one.rank - other.rank || other.score - one.score)) {
    if (isEvident(suspect, FALSE_ALARM / 2 / measures.size)) {
      findings.push({ ...suspect, worst: suspect.changes.slice(0, WITNESSES) })
    } else if (!hasTime()) unexamined++
    else {
      const worst = await witnesses(suspect, replay)
      if (worst.length > 0) screened.push({ ...suspect, worst })
    }
  }
  const level = FALSE_ALARM / 2 / screened.length
  const confirmed = await Promise.all(screened.map((finding) => isConfirmed(finding, level, replay)))
  return { findings: [...findings, ...screened.filter((_, index) => confirmed[index])], unexamined }
}

/** A checker's failure is a fault however rare it is, so it needs no test unless the base has it too. */
async function newFailure(measure: string, pairs: readonly Pair[], replay: Replay): Promise<Finding | undefined> {
  const failsBase = ({ base }: Pair): boolean => measure in base
  if (!measure.startsWith(FAILED_CHECK) || pairs.some(failsBase)) return undefined
  const changes = pairs.filter(({ build }) => measure in build).map((pair) => ({ pair, loss: 1 }))
  for (const change of changes) {
    const replays = Array.from({ length: MOST_REPEATS }, (_, index) => ({ seed: change.pair.seed, repeat: 1 + index }))
    if (!(await replay(replays)).some(failsBase)) return { measure, changes, worst: [change], score: Infinity }
  }
  return undefined
}

/** Whether the first runs suffice, after a Bonferroni correction for all groups that the search could have found. */
function isEvident({ measure, traits = [], changes }: Suspect, level: number): boolean {
  const pairs = changes.map(({ pair }) => pair)
  if (isTolerated(measure, pairs)) return false
  const groups = traits.reduce((count, _, index) => (count * (TRAITS.length - index)) / (index + 1), 1)
  // Each size of group gets half of the level that the smaller sizes have left.
  return groups * signedRankTest(changes.map(({ loss }) => loss)) <= level / 2 ** (traits.length + 1)
}

/** The worst scenarios that keep a good part of their loss in one replay. Most of the noise ends here. */
async function witnesses({ measure, changes }: Suspect, replay: Replay): Promise<Change[]> {
  const candidates = changes.slice(0, CANDIDATES).filter(({ loss }) => loss > 0)
  const replayed = await replay(candidates.map(({ pair }) => ({ seed: pair.seed, repeat: 1 })))
  const recurs = ({ pair, loss }: Change): boolean =>
    replayed.some((run) => run.seed === pair.seed && (lossOf(measure, run) ?? 0) > RECURRING * loss)
  return candidates.filter(recurs).slice(0, WITNESSES)
}

/** Tests only on further replays, since the earlier runs have picked the scenarios. */
async function isConfirmed({ measure, worst }: Finding, level: number, replay: Replay): Promise<boolean> {
  const runs: Pair[] = []
  for (let size = 1; size <= MOST_REPEATS; size++) {
    runs.push(...(await replay(worst.map(({ pair }) => ({ seed: pair.seed, repeat: 1 + size })))))
    const worse = worst.flatMap(({ pair, loss }) => {
      const own = runs.filter(({ seed }) => seed === pair.seed)
      return own.flatMap(({ base }) => own.filter((run) => (lossOf(measure, { ...run, base }) ?? 0) > RECURRING * loss))
    })
    const chance = rankSumTest(worse.length, size, worst.length)
    if (!isTolerated(measure, runs) && LOOKS.includes(size) && chance <= level / LOOKS.length) return true
    if (worse.length === 0 || (size > 1 && chance > DROPPED)) return false
  }
  return false
}
