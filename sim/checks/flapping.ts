/**
 * A member that nobody reaches at the address it advertises, such as the inner one of a container, must not come and go: each list
 * may show it once, as others spoke of it, and then not again for ten minutes. An observer that was cut off or stood still meanwhile has
 * lost all members, and may take back this one with the others.
 */
import type { Checker } from './checker.ts'
import { stalled } from './excuses.ts'

const ONCE_IN_MS = 600_000

export function flappingChecker(): Checker {
  /** When each list last showed a life at such an address. Key: observer, instance and address. Bound: those shown. */
  const joinedMs = new Map<string, number>()
  return {
    name: 'flapping',
    take(transition, world) {
      if (transition.kind !== 'event' || transition.event !== 'join') return undefined
      const { life, member, atMs } = transition
      const joined = world.lifeOf(member.instance)
      if (joined?.running !== true || world.lives.some((other) => other !== joined && world.hostsAt(other, member.host).includes(joined.host))) return undefined
      const key = `${life.host} ${life.bornMs} ${member.instance} ${member.address}`
      const beforeMs = joinedMs.get(key) ?? -Infinity
      joinedMs.set(key, atMs)
      const wasAway = stalled(world, life, beforeMs) || world.faults.lastDatagramMs(life.host, ['cut']) >= beforeMs
      if (atMs - beforeMs > ONCE_IN_MS) return undefined
      if (wasAway) return world.waive('flapping')
      return `it joins again at ${member.address}, where it is unreachable, ${Math.round(atMs - beforeMs)} ms after it last did`
    },
  }
}
