/** A run heals the network after its last fault, whether or not the scenario has a step for that. */
import { applyBarrierChange, changesBarriers } from '../checks/barrier-changes.ts'
import { Barriers } from '../network/barriers.ts'
import { hostsOf, type Scenario } from './scenario.ts'

/** Whether a partition or a cut outlasts the steps, so that the final heal ends it. */
export function needsFinalHeal(scenario: Scenario): boolean {
  const numbers = new Map([...hostsOf(scenario), ...(scenario.backends ?? [])].map((host, number) => [host, number]))
  const numbered = (hosts: readonly string[]): number[] => hosts.flatMap((host) => numbers.get(host) ?? [])
  const barriers = new Barriers()
  numbers.forEach(() => barriers.add())
  for (const step of scenario.steps.filter(changesBarriers)) applyBarrierChange(barriers, step, numbered)
  const all = [...numbers.values()]
  return all.some((from) => all.some((to) => from !== to && barriers.blocked(from, to)))
}
