/** One outage that outlasts an application's own timeouts: lock lifetimes, retry budgets, keep-alives and retention times. */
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
const ROUNDS = 3

export function drawLongOutage(plan: TargetedPlan, cast: Cast): { steps: readonly Step[]; forMs: number } {
  const dice = new Dice(plan.seed, 'long outage')
  const nearMs = NEAR_MS * plan.scale
  const [leastMs, mostMs] = LENGTHS_MS.at(plan.seed % LENGTHS_MS.length) ?? LENGTHS_MS[0]
  const atMs = Math.min(plan.latestStartMs, dice.time(2 * nearMs, 3 * nearMs))
  const forMs = dice.time(leastMs, mostMs)
  const faults = outage(dice, plan, cast, { host: dice.one(firstHosts(plan)), atMs, forMs })
  // What happens early in the outage has expired by its end. Later calls are optional, as they may repair the damage.
  const times = [
    ...dice.delays(ROUNDS, 1, nearMs).map((ms) => atMs - ms),
    ...dice.delays(ROUNDS, 10, plan.removalMs).map((ms) => atMs + ms),
    ...dice.delays(dice.one([0, ROUNDS]), 100, forMs).map((ms) => atMs + forMs - ms),
    ...dice.delays(dice.one([0, ROUNDS]), 10, nearMs).map((ms) => atMs + forMs + ms),
  ]
  return { steps: [...faults, ...times.flatMap((ms) => calls(dice, plan, cast, ms))], forMs }
}

function outage(dice: Dice, plan: TargetedPlan, cast: Cast, period: Period): readonly Step[] {
  if (plan.members > 1 && dice.chance(SPLIT)) return partition(drawGroups(dice, period.host, plan), period)
  const hosts = allHosts(plan, cast)
  if (cast.backends.length > 0 && dice.chance(OF_BACKEND)) {
    return transient(dice, dice.one(['partition', 'cut', 'pause']), { ...period, host: dice.one(cast.backends).name }, hosts)
  }
  const fault = dice.one(['cut', 'pause', 'crash'] as const)
  if (fault !== 'crash') return transient(dice, fault, period, hosts)
  const { host, atMs, forMs } = period
  return [
    { atMs, do: 'crash', host },
    { atMs: atMs + forMs, do: 'restart', host },
  ]
}
