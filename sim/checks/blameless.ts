/**
 * No running member is removed without a cause: a datagram to or from the observer or the removed member was lost, cut off or
 * late since the suspicion can have arisen, one of the two stalled for long enough, or the address held does not lead to it. So crashes, joins,
 * leaves, standstills of third parties and faults between third parties never cost anybody else its place.
 *
 * Rollcall's own traffic is no cause, whether it fills an uplink or the socket of a service that works in short slices.
 */
import type { CheckedWorld, Checker, Transition, WatchedLife } from './checker.ts'
import { couldNotRead, failuresExcuse, isFound, stallsExcuse, windowFromMs } from './excuses.ts'

export function blamelessChecker(): Checker {
  return {
    name: 'blameless',
    take(transition, world) {
      const removed = removedAlive(transition, world)
      if (removed === undefined) return undefined
      const { member } = removed
      const { life, atMs, suspicion } = removed.transition
      const sinceMs = windowFromMs(life, suspicion, atMs)
      const isExcused = failuresExcuse(world, sinceMs, life, member) || stallsExcuse(world, sinceMs, life, member)
        || couldNotRead(sinceMs, life, member) || !isFound(world, life, member)
      if (isExcused) return world.waive('blameless')
      return `it is removed although it runs; since ${Math.max(0, sinceMs).toFixed(3)} ms too few packets were lost or late to explain it, and neither stalled for long enough`
    },
  }
}

type VerdictChange = Extract<Transition, { kind: 'verdict' }>

/** The member, if it is removed while it runs or drains, did not say that it has left, and could be reached as well as the observer. */
export function removedAlive(transition: Transition, world: CheckedWorld): { readonly transition: VerdictChange; readonly member: WatchedLife } | undefined {
  if (transition.kind !== 'verdict' || transition.after !== 'gone' || transition.claim.state === 'left') return undefined
  if ((transition.before !== 'alive' && transition.before !== 'suspect') || transition.about === undefined) return undefined
  const member = world.lifeOf(transition.about)
  if (member?.reachable !== true || !transition.life.reachable) return undefined
  return (member.running || member.draining) && member.cluster.self.instance === transition.about ? { transition, member } : undefined
}
