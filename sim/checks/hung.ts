/**
 * A member withdraws as hung only once its service has been blocked for `hungAfterMs`, and is off every list a second
 * later. If a fault may have cost an observer the notice, it gets as long as it would for a dead member.
 * Long after the last fault, nobody is still listed as busy.
 */
import { saysHung } from '../../src/protocol/types.ts'
import type { CheckedWorld, Checker, WatchedEntry, WatchedLife } from './checker.ts'
import { extendedLimitMs } from './ended-lives.ts'
import { couldNotRead, datagramsFailed, hadStallFault, isFound, stalledMs } from './excuses.ts'
import type { Hang } from './hangs.ts'

const REMOVED_WITHIN_MS = 1000

/** The flag's rate limit of two seconds, and time for gossip. */
const CLEARED_WITHIN_MS = 4000

export function hungChecker(): Checker {
  /** When each member with the thread took each incarnation. Bound: the incarnations of the run. */
  const incarnations = new Map<WatchedLife, Map<number, number>>()
  const listedSinceMs = new WeakMap<WatchedEntry, number>()
  return {
    name: 'hung',
    take(transition, world) {
      const { life, atMs } = transition
      if (transition.kind === 'verdict' && incarnations.size > 0 && (transition.before ?? 'gone') === 'gone')
        listedSinceMs.set(transition.entry, atMs)
      if (transition.kind !== 'claim') return undefined
      const { instance, incarnation } = transition.after
      if (life.hasThread && world.lifeOf(instance) === life)
        incarnations.getOrInsertComputed(life, () => new Map()).set(incarnation, atMs)
      const member = saysHung(transition.after) ? world.lifeOf(instance) : undefined
      if (member === undefined) return undefined
      const sinceMs = incarnations.get(member)?.get(incarnation) ?? member.bornMs
      if (member.hangs.some(({ untilMs }) => untilMs >= sinceMs)) return undefined
      return 'it withdraws as hung, although its service was not blocked for hungAfterMs'
    },
    sent(observer, { kind }, world) {
      if (kind !== 'ping' || world.faults.lastMs('blocked-service') < world.nowMs) return undefined
      for (const member of incarnations.keys()) {
        const hang = member.hangs.at(-1)
        if (hang === undefined || hang.untilMs <= world.nowMs || member === observer || !member.running) continue
        const entry = observer.entries.get(member.name)
        if (entry === undefined || entry.verdict === 'gone' || entry.shown !== member.cluster.self.instance) continue
        const sinceMs = Math.max(hang.fromMs, listedSinceMs.get(entry) ?? 0)
        const isNotified = sinceMs === hang.fromMs && getsNotice(observer, member, hang, world)
        const limitMs = REMOVED_WITHIN_MS + (isNotified ? 0 : extendedLimitMs(observer, world, sinceMs))
        if (world.nowMs - sinceMs <= limitMs) continue
        return `it still lists ${member.name}, whose service has been hung for ${Math.round(world.nowMs - hang.fromMs)} ms`
      }
      return undefined
    },
    end({ lives, faults, nowMs }) {
      if (incarnations.size === 0 || faults.lastMs('blocked-service') > nowMs - CLEARED_WITHIN_MS) return undefined
      for (const { host, running, cluster } of lives) {
        const busy = running ? cluster.members().find((member) => member.busy) : undefined
        if (busy !== undefined) return `${host} still lists ${busy.name} as busy`
      }
      return undefined
    },
  }
}

function getsNotice(
  observer: WatchedLife,
  member: WatchedLife,
  { blockedMs, fromMs }: Hang,
  world: CheckedWorld,
): boolean {
  if ((member.entries.get(observer.name)?.verdict ?? 'gone') === 'gone' || !isFound(world, member, observer))
    return false
  if (hadStallFault(world, member, blockedMs) || stalledMs(world, observer, fromMs) > 0) return false
  return !datagramsFailed(world, fromMs, observer, member) && !couldNotRead(fromMs, observer, member)
}
