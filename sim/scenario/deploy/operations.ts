/** What operators do to a cluster. Each operation leaves at least one seed running. */
import type { Dice } from '../dice.ts'
import type { TargetedPlan } from '../outages.ts'
import { NEAR_MS } from '../plan.ts'
import type { Kill, Orchestrator } from './orchestrator.ts'

export interface Operating {
  readonly dice: Dice
  readonly plan: TargetedPlan
  readonly orchestrator: Orchestrator
  /** The members that keep their names for good. */
  readonly permanent: readonly string[]
}

export type Operation = (operating: Operating, fromMs: number) => void

/** The share of rollouts that take one member at a time. */
const ONE_AT_A_TIME = 0.5
/** The share of scale-outs after which the cluster scales in again. */
const SCALES_IN = 0.6
/** A cluster at most doubles, and by no more than this. */
const MOST_ADDED = 5
const MOST_BATCHES = 8
/** The shortest time for which a process is down, and that an orchestrator takes to go on to the next group. */
const MIN_DOWN_MS = 10
const MIN_PAUSE_MS = 200

/** Restarts all members under their names, one or several at a time. */
export const rollOut: Operation = (operating, fromMs) => {
  const { dice, plan, orchestrator } = operating
  let atMs = fromMs
  for (const group of batches(operating, 1)) {
    const stopped = orchestrator.stop(group, atMs)
    orchestrator.restart(stopped, orchestrator.endMs + dice.delay(MIN_DOWN_MS, NEAR_MS * plan.scale))
    atMs = Math.max(atMs, orchestrator.endMs) + pauseMs(operating)
  }
}

/** Stops several members together, as when a node is drained, and starts them again. */
export const restartGroup: Operation = ({ dice, plan, orchestrator }, fromMs) => {
  const { members } = orchestrator
  const most = Math.min(orchestrator.maxUnavailable, Math.max(1, members.length - 1))
  const stopped = orchestrator.stop(dice.shuffled(members).slice(0, dice.whole(Math.min(2, most), most)), fromMs)
  orchestrator.restart(stopped, orchestrator.endMs + dice.delay(MIN_PAUSE_MS, plan.removalMs))
}

/** A scale-in removes the newest members, as Kubernetes does. What moved to them then returns to where it was. */
export const scaleOut: Operation = ({ dice, plan, orchestrator }, fromMs) => {
  const most = Math.min(MOST_ADDED, Math.max(2, orchestrator.members.length))
  const added = orchestrator.add(dice.whole(2, most), fromMs)
  if (added.length === 0 || !dice.chance(SCALES_IN)) return
  const surplus = dice.shuffled(added)
  orchestrator.stop(surplus, orchestrator.endMs + dice.time(NEAR_MS * plan.scale, 2 * NEAR_MS * plan.scale))
}

/** A rollout under new names: each group stops once its replacements have started. Permanent members restart instead. */
export const replace: Operation = (operating, fromMs) => {
  const { orchestrator, permanent } = operating
  let atMs = fromMs
  for (const group of batches(operating, 0)) {
    orchestrator.add(group.length, atMs)
    const replacements = orchestrator.members.slice(-group.length)
    const stopped = orchestrator.stop(group, Math.max(atMs, orchestrator.endMs) + pauseMs(operating))
    const returning = stopped.filter((host) => permanent.includes(host))
    orchestrator.restart(returning, orchestrator.endMs + pauseMs(operating))
    atMs = Math.max(atMs, orchestrator.endMs) + pauseMs(operating)
    // Their stand-ins are no longer needed.
    if (returning.length > 0) orchestrator.stop(replacements.slice(0, returning.length), atMs)
  }
}

/** All members stop in one way, and start again only when the last has ended. */
export const blackOut: Operation = ({ dice, plan, orchestrator }, fromMs) => {
  const how = dice.one<Kill | 'leave'>(['leave', 'crash', ...orchestrator.kills.filter((kill) => kill !== 'crash')])
  const stopped = orchestrator.stopAs(dice.shuffled(orchestrator.members), fromMs, how)
  orchestrator.restart(dice.shuffled(stopped), orchestrator.endedMs(stopped) + dice.delay(MIN_DOWN_MS, plan.removalMs))
}

/** The members in groups of one size, which leaves out at least `spared` of them. Many members take few groups, if allowed. */
function batches({ dice, orchestrator }: Operating, spared: number): readonly (readonly string[])[] {
  const { members, maxUnavailable } = orchestrator
  const least = Math.ceil(members.length / MOST_BATCHES)
  const wanted = dice.chance(ONE_AT_A_TIME) ? least : dice.whole(least, Math.max(least, members.length - spared))
  const size = Math.min(wanted, maxUnavailable)
  const order = dice.shuffled(members)
  return Array.from({ length: Math.ceil(order.length / size) }, (_, index) =>
    order.slice(index * size, (index + 1) * size),
  )
}

function pauseMs({ dice, plan }: Operating): number {
  return dice.delay(MIN_PAUSE_MS * plan.scale, NEAR_MS * plan.scale)
}
