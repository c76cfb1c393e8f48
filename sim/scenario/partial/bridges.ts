/** Recognizes partial partitions by the links that they block, so also in a scenario that was shrunk or written by hand. */
import { applyBarrierChange, changesBarriers } from '../../checks/barrier-changes.ts'
import { Barriers } from '../../network/barriers.ts'
import { isFirewall } from '../../network/firewall.ts'
import type { PartialKind } from '../constraints.ts'
import { membersAt } from '../deploy/running.ts'
import { hostsOf, isTimed, type Scenario, type Step } from '../scenario.ts'

/**
 * By the `cut` step that completes a partial partition: its bridges, the members that still reach all others in both directions.
 * Steps that wait for an event are ignored, since they may never happen.
 */
export function partialPartitionsOf(scenario: Scenario): ReadonlyMap<Step, readonly string[]> {
  const numbers = new Map(hostsOf(scenario).map((host, number) => [host, number]))
  const numbered = (hosts: readonly string[]): number[] => hosts.flatMap((host) => numbers.get(host) ?? [])
  const barriers = new Barriers()
  numbers.forEach(() => barriers.add())
  const areLinked = (one: number, other: number): boolean =>
    !barriers.blocked(one, other) && !barriers.blocked(other, one)
  const found = new Map<Step, readonly string[]>()
  const changes = scenario.steps.filter(changesBarriers).filter(isTimed)
  for (const [index, step] of changes.entries()) {
    applyBarrierChange(barriers, step, numbered)
    if (step.do !== 'cut' || changes[index + 1]?.atMs === step.atMs) continue
    const members = membersAt(scenario, step.atMs).filter((host) => numbers.has(host))
    const all = numbered(members)
    const bridges = members.filter((host) => all.every((other) => areLinked(numbers.get(host) as number, other)))
    if (bridges.length > 0 && bridges.length < members.length) found.set(step, bridges)
  }
  return found
}

export function hasPartialKind(scenario: Scenario, kind: PartialKind): boolean {
  const cuts = [...partialPartitionsOf(scenario).keys()]
  return cuts.some((step) => step.do === 'cut' && isFirewall(step) === (kind === 'firewall'))
}
