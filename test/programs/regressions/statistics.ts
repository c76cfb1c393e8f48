/** Decides which measures got worse by more than chance explains. */
import { isTime, type Measures } from './observations.ts'

/** A generated scenario. Each `repeat` has the same steps, and another seed for the simulation. */
export interface Job {
  readonly family: string
  readonly seed: number
  readonly repeat: number
}

/** Plays each job on both versions. */
export type Replay = (jobs: readonly Job[]) => Promise<readonly Pair[]>

export interface Pair extends Job {
  readonly base: Measures
  readonly build: Measures
}

export interface Change {
  readonly pair: Pair
  readonly base: number
  readonly build: number
}

export interface Regression {
  readonly measure: string
  /** A family, or `all`. */
  readonly family: string
  /** The scenarios that got worse, the worst first. */
  readonly worse: readonly Change[]
  readonly better: readonly Change[]
  /** In how many scenarios the measure applies. */
  readonly scenarios: number
}

/** The highest chance that a comparison of equal versions reports anything. */
const FALSE_ALARMS = 0.01

/** The p-value up to which a measure is examined further. Two worse scenarios and no better one reach it. */
const SUSPICIOUS = 0.25

/** A suspect is judged after each of these numbers of replays. Each includes the earlier ones. */
const REPLAYS = [4, 8, 16, 32]

const ALL = 'all'

/** A smaller relative change is ignored, in one scenario and in the sum of those that changed. */
const LEAST_EFFECT = 0.1
const LEAST_MS = 20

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
 * Screens each measure in each family, so that other families cannot drown a regression, and in all together, which
 * finds one that is spread thinly. Then it tests each suspect on replays alone, since the screening has picked its data.
 * The tests share the chance of a false alarm (Bonferroni).
 */
export async function regressions(pairs: readonly Pair[], replay: Replay): Promise<Regression[]> {
  const measures = new Set(pairs.flatMap(({ base, build }) => Object.keys({ ...base, ...build })))
  const families = [...new Set(pairs.map(({ family }) => family))]
  const suspects = [...measures]
    .toSorted()
    .flatMap((measure) =>
      [...families, ...(families.length > 1 ? [ALL] : [])].map((one) => changesOf(pairs, measure, one)),
    )
    .filter(isSuspect)
  const level = FALSE_ALARMS / suspects.length / REPLAYS.length
  const confirmed: Regression[] = []
  for (const suspect of suspects) {
    if (suspect.family === ALL && confirmed.at(-1)?.measure === suspect.measure) continue
    if (await isConfirmed(suspect, replay, level)) confirmed.push(suspect)
  }
  return confirmed
}

/**
 * Counts vary little by chance, and a request that is lost here is not made up for by one that is saved there. Times vary
 * in most scenarios, so they must be worse on balance.
 */
function isSuspect(changes: Regression): boolean {
  return isTime(changes.measure) ? chanceOf(changes) <= SUSPICIOUS : changes.worse.length >= 2
}

async function isConfirmed({ measure, worse }: Regression, replay: Replay, level: number): Promise<boolean> {
  for (const length of REPLAYS) {
    const jobs = Array.from({ length }, (_, index) => {
      const { family, seed } = worse[index % worse.length].pair
      return { family, seed, repeat: 1 + Math.floor(index / worse.length) }
    })
    const chance = chanceOf(changesOf(await replay(jobs), measure, ALL))
    if (chance <= level) return true
    if (chance > SUSPICIOUS) return false
  }
  return false
}

/** The p-value, or 1 if the effect is too small to matter. */
function chanceOf({ worse, better }: Regression): number {
  const changes = [...worse, ...better]
  const total = (side: 'base' | 'build'): number => changes.reduce((sum, change) => sum + change[side], 0)
  return total('build') > (1 + LEAST_EFFECT) * total('base') ? signedRankTest(changes.map(increase)) : 1
}

function changesOf(pairs: readonly Pair[], measure: string, family: string): Regression {
  const [missing, least] = isTime(measure) ? [undefined, LEAST_MS] : [0, 1]
  const all = pairs.flatMap((pair) => {
    const [base, build] = [pair.base[measure] ?? missing, pair.build[measure] ?? missing]
    const applies = (family === ALL || pair.family === family) && base !== undefined && build !== undefined
    return applies ? [{ pair, base, build }] : []
  })
  const changes = all
    .filter(({ base, build }) => Math.abs(build - base) >= Math.max(least, LEAST_EFFECT * Math.min(base, build)))
    .toSorted((one, other) => increase(other) - increase(one))
  const worse = changes.filter((change) => increase(change) > 0)
  return { measure, family, worse, better: changes.slice(worse.length), scenarios: all.length }
}

function increase({ base, build }: Change): number {
  return build - base
}
