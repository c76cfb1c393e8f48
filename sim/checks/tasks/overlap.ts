/**
 * A key starts only once every listed host has confirmed that it does not run it. So two members run it at once only if one of
 * them got it while it did not list the other: in a partition, after a removal, or before they had met.
 */
import type { TaskRun } from '../../kernel/task-record.ts'
import type { CheckedWorld, Checker, Transition, WatchedLife } from '../checker.ts'
import { lists } from '../messages/routes.ts'
import { keyText, protocolLists } from './common.ts'

/** For this long after a stall, a member may carry out starts that it had decided on before. */
const BACKLOG_MS = 1000

export function taskOverlapChecker(): Checker {
  /** Keys: the observer, and a peer's name. Bound: what the member itself holds. */
  const joinsMs = new WeakMap<WatchedLife, Map<string, number>>()

  /** Infinity if it does not list the other. Joins from before the first `set()` precede all starts, and are not noted. */
  function listedSinceMs(observer: WatchedLife, other: WatchedLife): number {
    if (!protocolLists(observer, other) || !lists(observer, other)) return Infinity
    return joinsMs.get(observer)?.get(other.name) ?? -Infinity
  }

  /** Why the second run should not have begun beside the first, if that is certain. */
  function breach(world: CheckedWorld, held: TaskRun, taken: TaskRun): string | undefined {
    const [holder, taker] = [world.lifeOfCluster(held.member.cluster), world.lifeOfCluster(taken.member.cluster)]
    if (holder === undefined || taker === undefined) return undefined
    // A task can outlast its member's leave.
    if (![holder, taker].every(({ running, draining }) => running || draining)) return undefined
    const askedMs = listedSinceMs(taker, holder)
    if (!gotKeyAfter(world, taker, taken, askedMs)) return undefined
    // The holder may have confirmed, and then got the key while it did not list the taker.
    if (held.fromMs >= askedMs && !gotKeyAfter(world, holder, held, listedSinceMs(holder, taker))) return undefined
    const state = held.abort === undefined ? 'still runs it' : 'has not finished stopping it'
    return (
      `${keyText(held.group, held.key)} runs twice: ${taker.host} started it at ${taken.fromMs.toFixed(3)} ms, although it lists ` +
      `${holder.host}, which started it at ${held.fromMs.toFixed(3)} ms and ${state}`
    )
  }

  return {
    name: 'tasks',
    take(transition) {
      const joined = joinedIn(transition)
      if (joined !== undefined)
        joinsMs.getOrInsertComputed(transition.life, () => new Map()).set(joined, transition.atMs)
      return undefined
    },
    taskStarted(run, world) {
      const others = run.group.keys.get(run.key)?.open.filter((other) => other !== run) ?? []
      if (others.some(({ member }) => member === run.member))
        return `${run.member.host.name} starts ${keyText(run.group, run.key)} before its last run has ended`
      return others
        .map((other) => breach(world, other, run) ?? breach(world, run, other))
        .find((text) => text !== undefined)
    },
  }
}

function gotKeyAfter({ faults }: CheckedWorld, life: WatchedLife, { heldFromMs }: TaskRun, listedMs: number): boolean {
  const hadBacklog = faults
    .of(life.host)
    .some(
      ({ fromMs, untilMs }) =>
        fromMs < untilMs && fromMs <= heldFromMs && untilMs >= Math.max(listedMs, heldFromMs - BACKLOG_MS),
    )
  return heldFromMs > listedMs && !hadBacklog
}

/** The name of a peer that the protocol or the service has begun to list. With the thread, those are two moments. */
function joinedIn(transition: Transition): string | undefined {
  if (transition.kind === 'event') return transition.event === 'join' ? transition.member.name : undefined
  if (transition.kind !== 'verdict' || transition.after === 'gone') return undefined
  const { before = 'gone', about, entry } = transition
  return before === 'gone' || about !== entry.shown ? entry.name : undefined
}
