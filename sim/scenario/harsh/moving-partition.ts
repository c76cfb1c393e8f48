/**
 * A partition that changes shape several times before it heals. A heal lets a service repair itself, and a move does not: what
 * one majority has accepted reaches the next only through the members that are in both. So one of those often restarts.
 */
import { Dice } from '../dice.ts'
import type { TargetedPlan } from '../outages.ts'
import { NEAR_MS, serviceScale } from '../plan.ts'
import { firstHosts, type Step } from '../scenario.ts'
import { allHosts, calls, type Cast, REACTION_MS } from './steps.ts'

/** Programs get fewer, since each restart loads their modules again. */
const MIN_PHASES = 3
const MAX_PHASES = 6
const MAX_PROGRAM_PHASES = 4
/** Repeated by weight. */
const SHAPES = ['isolated', 'isolated', 'minority', 'bridge'] as const
/** The share of phases that last until the failure detector removes members. */
const UNTIL_REMOVAL = 0.75
/** The share of moves that a restart follows, and the share of those after a power loss. */
const RESTARTED = 0.6
const POWER_LOSS = 0.3
/** The most payloads that a host gets in one sequence. */
const MAX_PAYLOADS = 4

interface Phase {
  readonly atMs: number
  readonly untilMs: number
  /** The members that cannot reach the majority. */
  readonly minority: readonly string[]
  /** A member that reaches both sides. */
  readonly bridge: string | undefined
}

/** Empty if there are too few hosts, or no move fits the length that was asked for. */
export function drawMovingPartition(plan: TargetedPlan, cast: Cast): readonly Step[] {
  if (plan.members < 2 || allHosts(plan, cast).length < 3) return []
  const dice = new Dice(plan.seed, 'moving partition')
  const phases = drawPhases(dice, plan, cast)
  const last = phases.at(-1)
  if (last === undefined || phases.length < 2) return []
  const steps: readonly Step[] = [
    ...phases.flatMap((phase, index) => [
      ...move(plan, phases[index - 1], phase),
      ...restartAfterMove(dice, plan, phases[index - 1], phase),
      ...load(dice, plan, cast, phase, phases[index + 1]),
    ]),
    { atMs: last.untilMs, do: 'heal' },
  ]
  return cast.testsLease ? [...steps, ...candidacies(dice, plan, steps)] : steps
}

function drawPhases(dice: Dice, plan: TargetedPlan, { runsPrograms }: Cast): readonly Phase[] {
  const count = dice.whole(MIN_PHASES, runsPrograms ? MAX_PROGRAM_PHASES : MAX_PHASES)
  const phases: Phase[] = []
  let atMs = dice.time(2 * NEAR_MS * plan.scale, 3 * NEAR_MS * plan.scale)
  while (phases.length < count && atMs <= plan.latestStartMs) {
    const forMs = dice.chance(UNTIL_REMOVAL)
      ? dice.time(plan.removalMs, 1.2 * plan.removalMs)
      : dice.delay(plan.removalMs / 100, plan.removalMs)
    phases.push({ atMs, untilMs: atMs + forMs, ...drawSides(dice, plan, phases.at(-1)) })
    atMs += forMs
  }
  return phases
}

/** The new minority comes from the last majority. With the largest minorities, two majorities overlap in one or two members. */
function drawSides(dice: Dice, plan: TargetedPlan, previous: Phase | undefined): Pick<Phase, 'minority' | 'bridge'> {
  const shape = dice.one(SHAPES)
  const size = shape === 'isolated' ? 1 : Math.max(1, Math.floor((plan.members - 1) / 2))
  const minority = dice.some(membersOutside(plan, previous?.minority ?? []), size)
  const hasBridge = shape === 'bridge' && plan.members > 2
  return { minority, bridge: hasBridge ? dice.one(membersOutside(plan, minority)) : undefined }
}

/** A partition replaces only a partition, and a bridge consists of cuts. A heal in the same instant lets no packet through. */
function move(plan: TargetedPlan, previous: Phase | undefined, { atMs, minority, bridge }: Phase): readonly Step[] {
  const isReplaced = previous === undefined || (previous.bridge ?? bridge) === undefined
  const cleared: readonly Step[] = isReplaced ? [] : [{ atMs, do: 'heal' }]
  if (bridge === undefined) return [...cleared, { atMs, do: 'partition', groups: [minority] }]
  const others = membersOutside(plan, [...minority, bridge])
  return [...cleared, { atMs, do: 'cut', from: minority, to: others }, { atMs, do: 'cut', from: others, to: minority }]
}

/** Restarts the bridge or a member of both majorities, before it can pass on what it knows. */
function restartAfterMove(dice: Dice, plan: TargetedPlan, previous: Phase | undefined, phase: Phase): readonly Step[] {
  if (previous === undefined || !dice.chance(RESTARTED)) return []
  const inBoth = membersOutside(plan, [...previous.minority, ...phase.minority])
  const host = phase.bridge ?? dice.one(inBoth.length > 0 ? inBoth : previous.minority)
  const reactionMs = REACTION_MS * serviceScale(plan)
  const atMs = Math.min(plan.latestStartMs, phase.atMs + dice.delay(1, reactionMs))
  if (!dice.chance(POWER_LOSS)) return [{ atMs, do: 'restart', host }]
  return [
    { atMs, do: 'vanish', host },
    { atMs: atMs + dice.delay(10, reactionMs), do: 'restart', host },
  ]
}

/**
 * Calls to any member while the service reacts to the move. Once it has adapted, a sequence of payloads goes to a member that
 * the next move cuts off, which then has the newest state.
 */
function load(dice: Dice, plan: TargetedPlan, cast: Cast, phase: Phase, next: Phase | undefined): readonly Step[] {
  const forMs = phase.untilMs - phase.atMs
  const early = dice.delays(dice.whole(1, 3), 1, forMs).flatMap((ms) => calls(dice, plan, cast, phase.atMs + ms))
  const host = dice.one(next?.minority ?? membersOutside(plan, phase.minority))
  const payloads = dice.shuffled(dice.some(cast.payloads, MAX_PAYLOADS))
  const leads = dice.delays(payloads.length, forMs / 100, forMs / 10).toReversed()
  const late = payloads.map((payload, index): Step => ({
    atMs: phase.untilMs - (leads[index] ?? 0),
    do: 'call',
    host,
    with: payload,
  }))
  return [...early, ...late]
}

/** Every voter competes for one lease, from its start and again after each restart. */
function candidacies(dice: Dice, plan: TargetedPlan, steps: readonly Step[]): readonly Step[] {
  const lease = { voters: Math.min(plan.members, dice.one([3, 5])), leaseMs: 4000 * serviceScale(plan) }
  const voters = firstHosts({ members: lease.voters })
  const restarts = steps.filter((step) => step.do === 'restart').filter(({ host }) => voters.includes(host))
  return [...voters.map((host) => ({ atMs: 0, host })), ...restarts].map(({ atMs, host }) => ({
    atMs: atMs + dice.delay(1, REACTION_MS),
    do: 'call',
    host,
    with: 'acquire',
    lease,
  }))
}

function membersOutside(plan: TargetedPlan, hosts: readonly string[]): readonly string[] {
  return firstHosts(plan).filter((host) => !hosts.includes(host))
}
