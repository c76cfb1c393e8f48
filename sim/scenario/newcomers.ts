/** The fault `add` in a scenario that is no deployment: a few hosts arrive, and get their share of the calls and faults. */
import { faultKinds } from './constraints.ts'
import { Dice } from './dice.ts'
import { OUTAGES, startTime, type TargetedPlan } from './outages.ts'
import { NEAR_MS } from './plan.ts'
import type { Step } from './scenario.ts'
import { hasClients, type Workload } from './workload.ts'

const MOST_ADDED = 3
/** The share of newcomers that have an outage of their own. */
const WITH_OUTAGE = 0.6
const MIN_OUTAGE_MS = 300
/** A restart would kill a process that is still leaving. */
const MIN_LEAVE_MS = 5000
/** The calls to each while it joins. */
const FIRST_CALLS = 3

/** The `add` steps, the outages of those hosts and their first calls. */
export function drawNewcomers(plan: TargetedPlan, workload: Workload): readonly Step[] {
  const { calls = [] } = workload
  if (!plan.faults.includes('add')) return []
  const dice = new Dice(plan.seed, 'add')
  const nearMs = NEAR_MS * plan.scale
  const firstMs = startTime(dice, plan)
  const later = dice
    .delays(dice.whole(1, MOST_ADDED - 1), 1, nearMs)
    .map((ms) => Math.min(plan.latestStartMs, firstMs + ms))
  return [firstMs, ...later].flatMap((atMs, index): readonly Step[] => {
    const host = `m${plan.members + index}`
    const delays = calls.length > 0 && !hasClients(workload) ? dice.delays(FIRST_CALLS, 1, nearMs) : []
    return [
      { atMs, do: 'add', host },
      ...delays.map((ms): Step => ({ atMs: atMs + ms, do: 'call', host, with: dice.one(calls) })),
      ...(dice.chance(WITH_OUTAGE) ? outage(dice, plan, host, atMs) : []),
    ]
  })
}

/** Partitions come from {@link sharedWithNewcomers}, since a second one would replace the first. */
function outage(dice: Dice, plan: TargetedPlan, host: string, addedMs: number): readonly Step[] {
  const faults = plan.faults.filter((fault) => fault in OUTAGES && fault !== 'partition')
  const atMs = Math.min(plan.latestStartMs, addedMs + dice.delay(1, NEAR_MS * plan.scale))
  const forMs = dice.delay(MIN_OUTAGE_MS * plan.scale, plan.removalMs)
  if (faults.length === 0) return []
  const fault = dice.one(faults)
  if (faultKinds([fault]).some((kind) => !plan.kinds.has(kind))) return []
  return (
    OUTAGES[fault]?.({ host, atMs, forMs: fault === 'leave' ? Math.max(MIN_LEAVE_MS, forMs) : forMs }, dice, plan) ?? []
  )
}

/** Hands the hosts that exist by then their share of the calls, and puts them on any side of a partition. `steps` are in order. */
export function sharedWithNewcomers(plan: TargetedPlan, steps: readonly Step[]): readonly Step[] {
  const dice = new Dice(plan.seed, 'shared with newcomers')
  const added: string[] = []
  return steps.map((step) => {
    if (step.do === 'add' && step.as === undefined) added.push(step.host)
    if (added.length === 0) return step
    if (step.do === 'call' && step.lease === undefined && !added.includes(step.host))
      return { ...step, host: added[dice.whole(0, plan.members + added.length - 1)] ?? step.host }
    if (step.do !== 'partition') return step
    const sides = added.map(() => dice.whole(0, step.groups.length))
    return {
      ...step,
      groups: step.groups.map((group, side) => [...group, ...added.filter((_, index) => sides[index] === side)]),
    }
  })
}
