/** The scenarios of the faults `deploy` and `blackout`: one or two operations, some during a partition, with calls throughout. */
import type { LinkOptions } from '../../network/link-options.ts'
import type { SearchFault } from '../constraints.ts'
import { Dice } from '../dice.ts'
import { calls, type Cast } from '../harsh/steps.ts'
import { partition, type TargetedPlan } from '../outages.ts'
import { NEAR_MS } from '../plan.ts'
import { endMs, firstHosts, type Scenario, type Step } from '../scenario.ts'
import { blackOut, type Operating, type Operation, replace, restartGroup, rollOut, scaleOut } from './operations.ts'
import { Orchestrator, type RolloutLimits } from './orchestrator.ts'
import { membersAt } from './running.ts'
import { namesDeployments } from './turns.ts'

export interface DeploymentChoice {
  readonly faults: readonly SearchFault[]
  /** Whether hosts may be added although `add` is not among the faults. */
  readonly mayGrow?: boolean | undefined
  readonly rollout?: RolloutLimits | undefined
}

/** With the `lan` settings: when the cluster has formed. */
const FORMED_MS = 3000
/** The share of scenarios with a second operation. Some bugs need a member to go twice, as in a rollback. */
const TWO_OPERATIONS = 0.5
/** The share of scenarios with slow links. A race that is a round trip wide is seldom hit at a LAN's latency. */
const SLOW_LINKS = 1 / 3
const LATENCY_MS = { least: 2, most: 80 } as const
/** The share of partitions that begin before their operation. The others interrupt it. */
const APART_BEFORE = 0.75
/** The share of scenarios whose calls stop with the last step, since a later one may repair what went wrong. */
const QUIET_END = 0.25
/** The rounds of calls to all members before and after each operation. */
const SWEEPS = 2

/** Consecutive values of `turn` take the operations in turn, first without a partition and then with one. */
export function drawDeployment(
  plan: TargetedPlan,
  cast: Cast,
  { faults, mayGrow = false, rollout }: DeploymentChoice,
  turn: number,
): Pick<Scenario, 'steps' | 'network'> {
  const dice = new Dice(plan.seed, 'deployment')
  const operations = [
    ...(faults.includes('deploy') ? [rollOut, restartGroup] : []),
    ...(faults.includes('deploy') && (mayGrow || faults.includes('add')) ? [scaleOut, replace] : []),
    ...(faults.includes('blackout') ? [blackOut] : []),
  ]
  const first = operations.at(turn % operations.length) as Operation
  const mayBeApart = faults.includes('partition') || faults.includes('cut')
  const isApart = mayBeApart && Math.floor(turn / operations.length) % 2 !== 0
  // A test that did not ask for new names may count on a majority of the seeds, as its lease does.
  const permanent = firstHosts(plan).slice(0, faults.includes('add') ? 1 : 2)
  // A program, or a test with a fixed set of hosts, may have their addresses in its configuration.
  const mayMove = namesDeployments(faults) || faults.includes('new-address') || (mayGrow && !cast.runsPrograms)
  const operating = { dice, plan, orchestrator: new Orchestrator(dice, plan, mayMove, rollout), permanent }
  const formedMs = Math.min(dice.time(FORMED_MS * plan.scale, 2 * FORMED_MS * plan.scale), plan.latestStartMs / 2)
  const steps = [...operate(first, operating, cast, Math.floor(formedMs), isApart)]
  if (dice.chance(TWO_OPERATIONS))
    steps.push(...operate(dice.one(operations), operating, cast, endMs({ steps }) + 1, false))
  const untilMs = dice.chance(QUIET_END) ? operating.orchestrator.endMs : Infinity
  return { network: slowLinks(dice), steps: steps.filter((step) => step.do !== 'call' || step.atMs <= untilMs) }
}

function operate(
  operation: Operation,
  operating: Operating,
  cast: Cast,
  fromMs: number,
  isApart: boolean,
): readonly Step[] {
  const { dice, plan, orchestrator } = operating
  const nearMs = NEAR_MS * plan.scale
  const {
    members: before,
    steps: { length: earlier },
  } = orchestrator
  const leadMs = Math.min(dice.delay(10, isApart ? plan.removalMs : nearMs), Math.max(0, plan.latestStartMs - fromMs))
  operation(operating, fromMs + leadMs)
  const own = orchestrator.steps.slice(earlier)
  if (own.length === 0) return []
  const doneMs = orchestrator.endMs
  const sweep = (atMs: number): readonly Step[] =>
    membersAt({ ...plan, steps: orchestrator.steps }, atMs).flatMap((host) =>
      calls(dice, plan, cast, atMs + dice.time(0, 100), [host]),
    )
  const load = [
    ...dice.delays(SWEEPS, 10, nearMs).flatMap((ms) => sweep(Math.max(0, fromMs - ms))),
    ...own.flatMap((step) => callsAround(step, operating, cast)),
    ...dice.delays(SWEEPS, 100, nearMs).flatMap((ms) => sweep(fromMs + leadMs + ms)),
    // The last round reaches even the processes that are slow to start.
    ...dice
      .delays(SWEEPS, 100, nearMs)
      .flatMap((ms, _, all) => (ms === Math.max(...all) ? sweep(doneMs + ms).map(onceReady) : sweep(doneMs + ms))),
  ]
  if (!isApart || before.length < 2) return [...own, ...load]
  const atMs = dice.chance(APART_BEFORE) ? fromMs : Math.min(plan.latestStartMs, dice.time(fromMs + leadMs, doneMs))
  // New hosts belong to the rest. That is the smaller side, which they may turn into the larger.
  const larger = dice.some(before, dice.whole(Math.ceil(before.length / 2), before.length - 1))
  return [...partition([larger], { atMs, forMs: doneMs + nearMs + dice.delay(100, nearMs) - atMs }), ...own, ...load]
}

/** Calls to the member while it stops or starts, and to another one, which may need it. */
function callsAround(step: Step, { dice, plan, orchestrator }: Operating, cast: Cast): readonly Step[] {
  if (!('host' in step)) return []
  const nearMs = NEAR_MS * plan.scale
  const starts = orchestrator.steps.filter(isStart)
  // A call after the next restart would be delayed with it, and miss the shutdown.
  const gapsMs = starts
    .filter((start) => start.do === 'restart' && start.atMs > step.atMs)
    .map(({ atMs }) => atMs - step.atMs)
  const reachMs = isStart(step) ? nearMs : Math.min(nearMs, ...gapsMs)
  const delays = (): readonly number[] => dice.delays(2, 1, reachMs)
  const own = isStart(step) ? delays() : [-dice.delay(1, nearMs), dice.delay(1, reachMs)]
  // A call just before a stop waits as that does, or the wait would come between them.
  const leadsToStop = ({ atMs }: Step): boolean =>
    step.waits === true && atMs < step.atMs && !starts.some((start) => start.atMs >= atMs && start.atMs <= step.atMs)
  const toOther = (atMs: number): readonly Step[] => {
    const others = membersAt({ ...plan, steps: orchestrator.steps }, atMs).filter((host) => host !== step.host)
    return calls(dice, plan, cast, atMs, dice.some(others, 1))
  }
  const addedMs = orchestrator.steps.find((other) => other.do === 'add' && other.host === step.host)?.atMs ?? 0
  return [
    ...own
      .flatMap((ms) => calls(dice, plan, cast, Math.max(addedMs, step.atMs + ms), [step.host]))
      .map((call) => (leadsToStop(call) ? onceReady(call) : call)),
    ...delays().flatMap((ms) => toOther(step.atMs + ms)),
  ]
}

function isStart(step: Step): boolean {
  return step.do === 'add' || step.do === 'restart'
}

function onceReady(call: Step): Step {
  return { ...call, waits: true }
}

function slowLinks(dice: Dice): LinkOptions | undefined {
  const leastMs = dice.delay(LATENCY_MS.least, LATENCY_MS.most / 2)
  return dice.chance(SLOW_LINKS) ? { latencyMs: [leastMs, 2 * leastMs] } : undefined
}
