/** One member moves, and another restarts at the address that it has given up. Only one is down at a time. */
import { firstAddress } from '../../machine/machine.ts'
import { HARSH_SHAPE_FAULTS, includesSet, PARTIAL_KINDS, type SearchFault } from '../constraints.ts'
import { Dice } from '../dice.ts'
import type { TargetedPlan } from '../outages.ts'
import { serviceScale } from '../plan.ts'
import { endsProcess, firstHosts, type Scenario, type Step } from '../scenario.ts'
import { calls, type Cast } from './steps.ts'

/** The first member keeps its address as a seed, one moves, and one takes its place. */
export const MIN_REUSE_MEMBERS: number = 3

/** The cycle is coprime to the others of a harsh search. Any 90 seeds have at most four of these. */
const REUSE_SEEDS = { first: 19, every: 23 } as const

const FORMED_MS = 3000
/** From the move to the reuse. The first member must be up again by then. */
const GAP_MS = { least: 3000, most: 30_000 } as const
/** The rounds of calls before the move, and after the reuse. */
const ROUNDS = 6
const ROUNDS_MS = 3000

/** A stored swarm lists these, and a kind that `harsh` gains must not change its scenarios. */
const WITH_REUSE: readonly SearchFault[] = [...HARSH_SHAPE_FAULTS, 'deploy', ...PARTIAL_KINDS, 'slow-service']

/** They need all those kinds, so that a list of only some keeps its scenarios. */
export function reusesAddress(seed: number, faults: readonly SearchFault[], membersAtMost: number = Infinity): boolean {
  const isDue = (seed - REUSE_SEEDS.first) % REUSE_SEEDS.every === 0
  return isDue && membersAtMost >= MIN_REUSE_MEMBERS && includesSet(faults, WITH_REUSE)
}

export function drawReusedAddress(
  plan: TargetedPlan,
  cast: Cast,
): { readonly steps: readonly Step[]; readonly load: readonly Step[] } {
  const dice = new Dice(plan.seed, 'reused address')
  const scale = serviceScale(plan)
  const members = firstHosts(plan)
  const [former, host] = dice.shuffled(members.slice(1)) as [string, string]
  const movedMs = Math.min(dice.time(2 * FORMED_MS * scale, 3 * FORMED_MS * scale), Math.floor(plan.latestStartMs / 2))
  const atMs = Math.min(movedMs + dice.delay(GAP_MS.least * scale, GAP_MS.most * scale), plan.latestStartMs)
  const rounds = (fromMs: number): readonly Step[] =>
    Array.from({ length: ROUNDS }, () => calls(dice, plan, cast, dice.time(fromMs, fromMs + ROUNDS_MS), members)).flat()
  return {
    steps: [
      { atMs: movedMs, do: 'restart', host: former, newAddress: true },
      { atMs, do: 'crash', host },
      { atMs, do: 'addresses', host, addresses: [firstAddress(members.indexOf(former))] },
      { atMs, do: 'restart', host },
    ],
    load: [...rounds(movedMs - ROUNDS_MS), ...rounds(atMs)],
  }
}

/** Whether a host takes the first address of a member that still uses it. No search generates that, so shrinking must not either. */
export function takesUsedAddress(scenario: Scenario): boolean {
  const owners = new Map(firstHosts(scenario).map((host, number) => [host, firstAddress(number)]))
  return scenario.steps.some((step) => {
    const givesUp = endsProcess(step) || step.do === 'addresses' || (step.do === 'restart' && step.newAddress === true)
    if (givesUp) owners.delete(step.host)
    return step.do === 'addresses' && owners.values().some((address) => step.addresses.includes(address))
  })
}
