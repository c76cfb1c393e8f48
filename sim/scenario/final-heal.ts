/** A run heals the network after its last fault, whether or not the scenario has a step for that. */
import { Barriers } from '../network/barriers.ts'
import { hostsOf, type Scenario } from './scenario.ts'

/** Whether a partition or a cut outlasts the steps, so that the final heal ends it. */
export function needsFinalHeal(scenario: Scenario): boolean {
  const numbers = new Map([...hostsOf(scenario), ...(scenario.backends ?? [])].map((host, number) => [host, number]))
  const numbered = (hosts: readonly string[]): number[] => hosts.flatMap((host) => numbers.get(host) ?? [])
  const barriers = new Barriers()
  numbers.forEach(() => barriers.add())
  for (const step of scenario.steps) {
    if (step.do === 'partition') barriers.partition(step.groups.map(numbered))
    if (step.do === 'cut') barriers.cut(numbered(step.from), numbered(step.to))
    if (step.do !== 'heal') continue
    const { groups = [] } = step
    if (groups.length === 0) barriers.healAll()
    else barriers.healBetween(groups.map(numbered))
  }
  const all = [...numbers.values()]
  return all.some((from) => all.some((to) => from !== to && barriers.blocked(from, to)))
}
