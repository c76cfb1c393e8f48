/** One outage that outlasts an application's own timeouts: lock lifetimes, retry budgets, keep-alives and retention times. */
import { HARSH_SHAPE_FAULTS, includesSet, type SearchFault } from '../constraints.ts'
import { Dice } from '../dice.ts'
import { drawGroups } from '../incidents.ts'
import { partition, type Period, type TargetedPlan } from '../outages.ts'
import { NEAR_MS } from '../plan.ts'
import { firstHosts, type Step } from '../scenario.ts'
import { allHosts, calls, type Cast, transient } from './steps.ts'

/** Most timeouts are a minute or less, and virtual time costs CPU. So only every third outage is one of the longer ones. */
export const LONG_OUTAGE_MS = 70_000
const LENGTHS_MS = [
  [LONG_OUTAGE_MS, 90_000],
  [LONG_OUTAGE_MS, 130_000],
  [130_000, 330_000],
] as const
/** The share that split the members, which separates any two hosts about half of the time. */
const SPLIT = 0.6
/** The share of the others that hit a backend, if there is one. */
const OF_BACKEND = 0.4
/** The share during which only one host gets calls, so that the other side keeps its stale state. */
const ONE_SIDED = 0.7
const ROUNDS = 3
/** Every fourth long outage. A search has only eleven, so chance alone would often leave it without an even split. */
const EVEN_SPLIT_SEEDS = { first: 13, every: 32 } as const

/** Whether the seed's usual scenario is a long outage that splits the members into halves. */
export function splitsEvenly(seed: number, faults: readonly SearchFault[]): boolean {
  return (seed - EVEN_SPLIT_SEEDS.first) % EVEN_SPLIT_SEEDS.every === 0 && includesSet(faults, HARSH_SHAPE_FAULTS)
}

export function drawLongOutage(
  plan: TargetedPlan,
  cast: Cast,
  requested: readonly SearchFault[],
): { steps: readonly Step[]; forMs: number } {
  const dice = new Dice(plan.seed, 'long outage')
  const nearMs = NEAR_MS * plan.scale
  const [leastMs, mostMs] = LENGTHS_MS.at(plan.seed % LENGTHS_MS.length) ?? LENGTHS_MS[0]
  const atMs = Math.min(plan.latestStartMs, dice.time(2 * nearMs, 3 * nearMs))
  const forMs = dice.time(leastMs, mostMs)
  const [host = 'm0', other = host] = dice.shuffled(firstHosts(plan))
  const faults =
    plan.members % 2 === 0 && splitsEvenly(plan.seed, requested)
      ? partition([dice.some(firstHosts(plan), plan.members / 2)], { atMs, forMs })
      : outage(dice, plan, cast, { host, atMs, forMs })
  // What happens early in the outage has expired by its end. Later calls are optional, as they may repair the damage.
  const during = [
    ...dice.delays(ROUNDS, 10, plan.removalMs),
    ...dice.delays(dice.one([0, ROUNDS]), 100, forMs).map((ms) => forMs - ms),
  ]
  const around = [
    ...dice.delays(ROUNDS, 1, nearMs).map((ms) => -ms),
    ...dice.delays(dice.one([0, ROUNDS]), 10, nearMs).map((ms) => forMs + ms),
  ]
  const called = dice.chance(ONE_SIDED) ? [other] : undefined
  const load = [
    ...during.flatMap((ms) => calls(dice, plan, cast, atMs + ms, called)),
    ...around.flatMap((ms) => calls(dice, plan, cast, atMs + ms)),
  ]
  return { steps: [...faults, ...load], forMs }
}

function outage(dice: Dice, plan: TargetedPlan, cast: Cast, period: Period): readonly Step[] {
  if (plan.members > 1 && dice.chance(SPLIT)) return partition(drawGroups(dice, period.host, plan), period)
  const hosts = allHosts(plan, cast)
  if (cast.backends.length > 0 && dice.chance(OF_BACKEND)) {
    return transient(
      dice,
      dice.one(['partition', 'cut', 'pause']),
      { ...period, host: dice.one(cast.backends).name },
      hosts,
    )
  }
  const fault = dice.one(['cut', 'pause', 'crash'] as const)
  if (fault !== 'crash') return transient(dice, fault, period, hosts)
  const { host, atMs, forMs } = period
  return [
    { atMs, do: 'crash', host },
    { atMs: atMs + forMs, do: 'restart', host },
  ]
}
