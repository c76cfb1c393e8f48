/** Once the faults have ended and all members list each other, each key that is set runs exactly once, and no other key runs. */
import { isActive, type KeyState, type TaskGroup } from '../../kernel/task-record.ts'
import type { CheckedWorld, Checker, WatchedLife } from '../checker.ts'
import { isFound } from '../excuses.ts'
import { readyMs, sampled } from '../progress/reach.ts'
import { keyText, protocolLists } from './common.ts'

/** For the wait before a free key is claimed, the backoff of statements, and the open calls of a task that must stop. */
const FIXED_MS = 15_000
/** Each of them counts as a probe timeout. */
const ROUND_TRIPS = 10
const KEYS_PER_ROUND_TRIP = 500
/** The longest pause before a task's restart. */
const PAUSE_MS = 30_000
/** By this factor a drifting clock can stretch a wait. */
const MAX_DRIFT = 2

/** When a key that waits for its restart must run again, apart from the bound. Earlier than now if it waits for none. */
export function restartDueMs({ paused }: KeyState, stretch: number = 1): number {
  return paused.reduce((dueMs, { end }) => Math.max(dueMs, (end?.atMs ?? 0) + stretch * PAUSE_MS), 0)
}

export function taskProgressChecker(): Checker {
  /** Since when a group with unsettled keys has had no excuse. Bound: the groups. */
  const calmsMs = new Map<TaskGroup, number>()

  function judgeGroup(world: CheckedWorld, group: TaskGroup): string | undefined {
    const lives = group.unsettled.size === 0 ? undefined : steadyLives(world, group)
    if (lives === undefined) return void calmsMs.delete(group)
    const stretch = world.faults.count('clock-drift') > 0 ? MAX_DRIFT : 1
    const boundMs = stretch * boundOf(group, lives)
    const dueMs = world.nowMs - boundMs
    if (Math.max(calmsMs.getOrInsert(group, world.nowMs), group.hostsChangedMs) >= dueMs) return undefined
    const { lacksHosts } = group
    const isOverdue = (state: KeyState): boolean =>
      state.changedMs < dueMs && (state.open.length > 0 || (!lacksHosts && restartDueMs(state, stretch) < dueMs))
    const overdue = [...group.unsettled.values().filter(isOverdue)]
    if (overdue.length === 0) return undefined
    // This looks at every pair of members, so it comes last.
    const troubleMs = lastTroubleMs(world, group, lives)
    if (troubleMs >= dueMs) return void calmsMs.set(group, Math.min(troubleMs, world.nowMs))
    const others = overdue.length === 1 ? '' : `; ${overdue.length} keys are overdue`
    const calm = `all members have listed each other without a fault for ${boundMs.toFixed(0)} ms`
    return `${problemText(group, overdue[0] as KeyState)}, although ${calm}${others}`
  }

  function judge(world: CheckedWorld): string | undefined {
    const problems = world.tasks.groups.values().map((group) => judgeGroup(world, group))
    return problems.find((text) => text !== undefined)
  }

  return { name: 'tasks', sample: sampled(judge), end: judge }
}

function boundOf({ keys }: TaskGroup, lives: readonly WatchedLife[]): number {
  const roundTripMs = lives.reduce((most, { settings }) => Math.max(most, settings.probeTimeoutMs), 0)
  return FIXED_MS + (ROUND_TRIPS + Math.floor(keys.size / KEYS_PER_ROUND_TRIP)) * roundTripMs
}

/** The members of the group's cluster. Undefined while one starts or leaves, or has a list of another size. */
function steadyLives(world: CheckedWorld, { hosts, unsettled }: TaskGroup): readonly WatchedLife[] | undefined {
  const running = unsettled.values().flatMap(({ open }) => open.map(({ member }) => member))
  const involved = [...new Set([...hosts.keys(), ...running])].map(({ cluster }) => world.lifeOfCluster(cluster))
  const lives = world.lives.filter(
    (life) => life.clusterText === involved[0]?.clusterText && !life.observes && (life.running || life.leaving),
  )
  const isSteady = ({ cluster, size }: WatchedLife): boolean => cluster.state === 'running' && size === lives.length
  return involved.every((life) => life?.running === true) && lives.every(isSteady) ? lives : undefined
}

/** When the last thing ended that may have held the group up. Infinity if it lasts. */
function lastTroubleMs(world: CheckedWorld, group: TaskGroup, lives: readonly WatchedLife[]): number {
  const { faults } = world
  const hosts = new Set(group.hosts.keys().map(({ cluster }) => cluster))
  let lastMs = faults.lastMs('slow-disk')
  for (const life of lives) {
    if (!life.reachable || (!hosts.has(life.cluster) && holdsUnseenKeys(life, group))) return Infinity
    lastMs = Math.max(lastMs, life.bornMs, readyMs(world, life))
    for (const other of lives) {
      if (other === life) continue
      if (!protocolLists(life, other) || !isFound(world, life, other)) return Infinity
      lastMs = Math.max(lastMs, faults.lastFailureMs(life.host, other.host))
    }
  }
  return lastMs
}

/** The tasks of an earlier release tell the simulator nothing. */
function holdsUnseenKeys(life: WatchedLife, group: TaskGroup): boolean {
  const { running = 0, waiting = 0 } = life.stats().tasks?.[group.name] ?? {}
  const isOwn = ({ open }: KeyState): boolean => open.some(({ member }) => member.cluster === life.cluster)
  return running + waiting > 0 && !group.keys.values().some(isOwn)
}

function problemText(group: TaskGroup, { key, open, setters }: KeyState): string {
  const hosts = open.filter(isActive).map(({ member }) => member.host.name)
  if (hosts.length === 0) return `${keyText(group, key)} runs nowhere`
  return `${keyText(group, key)} ${setters === 0 ? 'is set nowhere and still runs' : 'runs twice,'} on ${hosts.join(' and ')}`
}
