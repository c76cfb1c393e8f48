/** Real incidents repeat, and strike a cluster that is already degraded. These scenarios combine an operator for each. */
import { Dice } from '../dice.ts'
import type { Cast } from '../harsh/steps.ts'
import type { TargetedPlan } from '../outages.ts'
import { MIN_PARTIAL_MEMBERS } from '../partial/turns.ts'
import { NEAR_MS, serviceScale } from '../plan.ts'
import { firstHosts, type Step } from '../scenario.ts'
import { type FaultsAmong, withBrokenLink, withMemberDown } from './degrade.ts'
import { drawPattern } from './patterns.ts'
import { membersNeeded, repeat } from './repeat.ts'
import { repeatsTurn } from './turns.ts'

/** With the `lan` settings or faster ones: when a service has settled, and relies on what it is about to lose. */
const SETTLED_MS = { least: 12_000, most: 18_000 } as const

/** A cluster that has no member or link to spare is not degraded. */
export function drawRepeats(plan: TargetedPlan, cast: Cast): readonly Step[] {
  const dice = new Dice(plan.seed, 'repeats')
  const pattern = drawPattern(dice, repeatsTurn(plan.seed))
  const scale = serviceScale(plan)
  const earlyMs = Math.floor(plan.latestStartMs / 4)
  const degradedMs = Math.min(earlyMs, dice.time(SETTLED_MS.least * scale, SETTLED_MS.most * scale))
  const fromMs = degradedMs + Math.min(earlyMs, dice.time(1000, 2 * NEAR_MS * scale))
  const repeated: FaultsAmong = (members) => repeat({ dice, plan, cast, pattern, members }, fromMs)
  const all = firstHosts(plan)
  if (pattern.degradation === 'member' && all.length > membersNeeded(pattern))
    return withMemberDown(dice, all, degradedMs, repeated)
  if (pattern.degradation === 'link' && all.length >= MIN_PARTIAL_MEMBERS)
    return withBrokenLink(dice, all, degradedMs, repeated)
  return repeated(all)
}
