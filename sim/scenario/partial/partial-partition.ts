/** The faults `partial-partition` and `firewall`: two sides lose their links to each other, and both still reach a bridge. */
import type { FaultKind } from '../../kernel/faults.ts'
import { DRAWS, MIN_LEAVE_MS } from '../chain.ts'
import { faultKinds, type PartialKind, type PropertyFault } from '../constraints.ts'
import { Dice } from '../dice.ts'
import { calls, type Cast, omitting } from '../harsh/steps.ts'
import type { Period, TargetedPlan } from '../outages.ts'
import { serviceScale } from '../plan.ts'
import { firstHosts, type Step } from '../scenario.ts'
import { firewallCuts, plainCuts } from './cuts.ts'

/** With the `lan` settings or faster ones: when the cluster has formed, and how long the fault lasts. */
const FORMED_MS = 3000
const LENGTH_MS = { least: 20_000, most: 90_000 } as const
const MAX_BRIDGES = 2
const MIN_OUTAGE_MS = 300
/** The rounds of calls that are spread over it. */
const ROUNDS = 8

type Hosts = readonly string[]
type Times = Omit<Period, 'host'>

/** Takes the two sides from hosts in random order, none of which is needed as a bridge. */
type Shape = (hosts: Hosts, dice: Dice) => readonly [Hosts, Hosts]

const oneLink: Shape = (hosts) => [hosts.slice(0, 1), hosts.slice(1, 2)]
const oneMember: Shape = (hosts) => [hosts.slice(0, 1), hosts.slice(1)]
const twoGroups: Shape = (hosts, dice) => {
  const half = Math.floor(hosts.length / 2)
  const size = dice.whole(Math.min(2, half), half)
  return [hosts.slice(0, size), hosts.slice(size)]
}
const SHAPES = [twoGroups, oneLink, oneMember]

export interface PartialPartition {
  /** The cuts, their heal, and the chainable faults of the plan in between. */
  readonly steps: readonly Step[]
  /** Calls to both sides while it lasts. */
  readonly load: readonly Step[]
  readonly healedMs: number
}

/** Consecutive values of `turn` take the shapes in turn. The plan must have three members. */
export function drawPartialPartition(
  plan: TargetedPlan,
  cast: Cast,
  kind: PartialKind,
  turn: number,
  without: FaultKind | undefined,
): PartialPartition {
  const dice = new Dice(plan.seed, kind === 'firewall' ? kind : 'partial partition')
  const scale = serviceScale(plan)
  const atMs = Math.min(dice.time(FORMED_MS * scale, 2 * FORMED_MS * scale), Math.floor(plan.latestStartMs / 2))
  const times = { atMs, forMs: dice.time(LENGTH_MS.least * scale, LENGTH_MS.most * scale) }
  const healedMs = atMs + times.forMs
  const members = firstHosts(plan)
  const bridgeCount = dice.whole(1, Math.min(MAX_BRIDGES, Math.floor(members.length / 3)))
  const others = dice.shuffled(members).slice(bridgeCount)
  const shape = SHAPES[turn % SHAPES.length] as Shape
  const [from = [], to = []] = shape(others, dice).map((side) => members.filter((host) => side.includes(host)))
  const sides = { atMs, from, to }
  const cuts = kind === 'firewall' ? firewallCuts(dice, sides, turn) : plainCuts(dice, sides)
  const load = parts(times, ROUNDS).flatMap((part) =>
    calls(dice, plan, cast, timeIn(dice, part), [dice.one(from), dice.one(to), dice.one(members)]),
  )
  const meanwhile = faultsDuring(times, others, plan, without)
  return { steps: [...omitting(without, cuts), ...meanwhile, { atMs: healedMs, do: 'heal' }], load, healedMs }
}

/** One after the other, each on one of `hosts`. */
function faultsDuring(times: Times, hosts: Hosts, plan: TargetedPlan, without: FaultKind | undefined): readonly Step[] {
  const dice = new Dice(plan.seed, 'during partial partition')
  // Another partition or cut would take the bridge away, and its heal would end this one.
  const faults = dice.shuffled(
    plan.faults.filter((fault) => fault in DRAWS && fault !== 'partition' && fault !== 'cut'),
  )
  const allowed = { ...times, forMs: Math.min(times.forMs, plan.latestStartMs - times.atMs) }
  return parts(allowed, faults.length).flatMap((part, index) => {
    const fault = faults[index] as PropertyFault
    const halfMs = Math.floor(part.forMs / 2)
    const leastMs = fault === 'leave' ? MIN_LEAVE_MS : MIN_OUTAGE_MS
    const period = {
      host: dice.one(hosts),
      atMs: timeIn(dice, { ...part, forMs: halfMs }),
      forMs: dice.delay(leastMs, Math.max(leastMs, halfMs)),
    }
    const steps = DRAWS[fault]?.(period, dice, plan) ?? []
    return faultKinds([fault]).some((kind) => kind === without) ? [] : steps
  })
}

/** Consecutive, and equally long. */
function parts(whole: Times, count: number): readonly Times[] {
  const forMs = Math.floor(whole.forMs / count)
  return Array.from({ length: count }, (_, index) => ({ atMs: whole.atMs + index * forMs, forMs }))
}

function timeIn(dice: Dice, { atMs, forMs }: Times): number {
  return dice.time(atMs, atMs + forMs)
}
