/** Failovers of backends. They follow a scenario's other faults, since a member's restart would repair its client. */
import { calmAfterLoad } from '../assemble.ts'
import {
  FAILOVER_KINDS,
  type FailoverKind,
  HARSH_SHAPE_FAULTS,
  includesSet,
  isFailoverKind,
  type SearchFault,
} from '../constraints.ts'
import { Dice } from '../dice.ts'
import { needsFinalHeal } from '../final-heal.ts'
import type { TargetedPlan } from '../outages.ts'
import { NEAR_MS } from '../plan.ts'
import { endMs, firstHosts, type Scenario, type Step } from '../scenario.ts'
import { REQUEST_MS } from './connections.ts'
import { calls, type Cast } from './steps.ts'

/** A failover may repair what earlier faults broke, so many seeds have none. The cycle is coprime to that of the shapes. */
const HARSH_CYCLE = 9
const HARSH_TURNS: Readonly<Record<FailoverKind, readonly number[]>> = {
  failover: [0, 3, 6],
  'silent-failover': [1, 7],
}
/** They take turns. The long ones exhaust retry budgets, and the short ones end while a client still reacts. */
const LENGTHS_MS = [
  [45_000, 60_000],
  [10_000, 30_000],
  [30_000, 60_000],
  [50, 2000],
  [2000, 10_000],
] as const
/** Every other failover up to this length is proxied. A longer one would cost much CPU, since some clients reconnect at once. */
const PROXIED_MOST_MS = 10_000
/** The chance that each further backend fails over too. */
const TOGETHER = 0.5
/** The share that interrupt calls. The others meet idle connections. */
const INTERRUPTING = 0.7
const INTERRUPTED_ROUNDS = 3
/** The chance of calls during a failover, and of calls after it. Either may repair a client. */
const LATER_CALLS = 0.5

/** A kind that these faults ask for by name, and not merely as a part of `harsh`. */
export function namedFailover(faults: readonly SearchFault[]): FailoverKind | undefined {
  return faults.filter(isFailoverKind).find((kind) => kind !== 'failover' || !includesSet(faults, HARSH_SHAPE_FAULTS))
}

/** Undefined if that seed has no failover. */
export function failoverKindOf(seed: number, faults: readonly SearchFault[]): FailoverKind | undefined {
  const kinds = FAILOVER_KINDS.filter((kind) => faults.includes(kind))
  if (includesSet(faults, HARSH_SHAPE_FAULTS))
    return kinds.find((kind) => HARSH_TURNS[kind].includes(Math.abs(seed - 1) % HARSH_CYCLE))
  const cycle = faults.every(isFailoverKind) ? kinds : [kinds.at(0), kinds.at(-1), undefined]
  return cycle.at((seed - 1) % cycle.length)
}

/** The steps that follow those of `before`. There must be a backend. */
export function drawFailovers(plan: TargetedPlan, cast: Cast, kind: FailoverKind, before: Scenario): readonly Step[] {
  const dice = new Dice(plan.seed, 'failover')
  const quietMs = endMs(before)
  const atMs = Math.min(plan.latestStartMs, quietMs + dice.time(NEAR_MS, 2 * NEAR_MS))
  const [leastMs, mostMs] = LENGTHS_MS.at((plan.seed - 1) % LENGTHS_MS.length) ?? LENGTHS_MS[0]
  const round = Math.floor((plan.seed - 1) / LENGTHS_MS.length)
  const isProxied = kind === 'failover' && mostMs <= PROXIED_MOST_MS && round % 2 === 0
  const failovers = dice
    .shuffled(cast.backends)
    .filter((_, index) => index === 0 || dice.chance(TOGETHER))
    .map(({ name: host }): Step => {
      const silent = kind === 'silent-failover' || undefined
      const forMs = dice.time(leastMs, mostMs)
      return { atMs, do: 'disconnect', host, forMs, failover: true, silent, ...(isProxied && { proxied: true }) }
    })
  const heal: readonly Step[] = needsFinalHeal(before) ? [{ atMs: quietMs, do: 'heal' }] : []
  return [...heal, ...callsAround(dice, plan, cast, atMs, endMs({ steps: failovers })), ...failovers]
}

/** A client's backoff may have grown as long as the failover, so it gets time to recover. */
export function withFailovers(scenario: Scenario, failovers: readonly Step[]): Scenario {
  const steps = [...scenario.steps, ...failovers].sort((one, other) => one.atMs - other.atMs)
  return { ...scenario, calmMs: calmAfterLoad(scenario), steps }
}

function callsAround(dice: Dice, plan: TargetedPlan, cast: Cast, fromMs: number, untilMs: number): readonly Step[] {
  const leadsMs = dice.chance(INTERRUPTING) ? [0, ...dice.delays(INTERRUPTED_ROUNDS - 1, 1, REQUEST_MS)] : []
  const laterMs = [fromMs + dice.delay(1, untilMs - fromMs), untilMs + dice.delay(1, NEAR_MS)]
  const roundsMs = [...leadsMs.map((ms) => fromMs - ms), ...laterMs.filter(() => dice.chance(LATER_CALLS))]
  return [
    // A pool connects only on demand.
    ...calls(dice, plan, cast, fromMs - dice.delay(REQUEST_MS, NEAR_MS), firstHosts(plan)),
    ...roundsMs.flatMap((atMs) => calls(dice, plan, cast, atMs)),
  ]
}
