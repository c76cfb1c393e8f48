/** What a scenario's run does about tasks: it waits for their keys at its end, and tells whether they were tested. */
import { restartDueMs } from '../checks/tasks/progress.ts'
import { furthest, type KeyState, PROVING_MS, type TaskGroup } from '../kernel/task-record.ts'
import type { Simulation } from '../simulation/simulation.ts'
import type { TestedTasks } from './tested.ts'

/** Longer than the checker's bound under every profile. */
const SETTLE_MS = 60_000
const STEP_MS = 500

/** The fault-free phase can be shorter than the checker's bound. So a run goes on while a key that should run once does not. */
export async function awaitTasks<S, M>(sim: Simulation<S, M>): Promise<void> {
  const fromMs = sim.now
  const isAwaited = (group: TaskGroup, state: KeyState): boolean =>
    state.changedMs <= fromMs && (state.open.length > 0 || (!group.lacksHosts && restartDueMs(state) <= fromMs))
  const hasAwaited = (group: TaskGroup): boolean => group.unsettled.values().some((state) => isAwaited(group, state))
  while (sim.now < fromMs + SETTLE_MS && sim.record.tasks.groups.values().some(hasAwaited)) await sim.run(STEP_MS)
}

/** By name. Undefined if no key was set. */
export function testedTasks<S, M>({
  record,
  now,
}: Simulation<S, M>): Readonly<Record<string, TestedTasks>> | undefined {
  const byName = new Map<string, TestedTasks>()
  for (const group of record.tasks.groups.values().filter(({ hadKeys }) => hadKeys)) {
    const isLasting = group.keys
      .values()
      .some(({ demand }) => demand !== undefined && now - demand.fromMs >= PROVING_MS)
    const own = { progress: group.progressAt(now), error: group.lastError, isTransient: !isLasting }
    byName.set(group.name, combinedTasks(byName.get(group.name) ?? own, own))
  }
  return byName.size === 0 ? undefined : Object.fromEntries(byName)
}

/** The result does not depend on the order of the two. */
export function combinedTasks(one: TestedTasks, other: TestedTasks): TestedTasks {
  const [error] = [one, other].flatMap((each) => each.error ?? []).toSorted()
  return { progress: furthest(one.progress, other.progress), error, isTransient: one.isTransient && other.isTransient }
}
