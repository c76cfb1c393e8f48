/**
 * `join` means that the process has answered, directly or through a helper. So one that has ended can join only
 * just after its last datagram, unless that answer or the event was held up on the way. A joining member takes its
 * first list on the word of its seed, so that is not judged.
 */
import { KNOWN_AFTER } from '../../src/protocol/members/rules.ts'
import type { CheckedWorld, Checker, WatchedLife } from './checker.ts'
import { isStallFree } from './excuses.ts'

export function answeredChecker(): Checker {
  const lastSentMs = new WeakMap<WatchedLife, number>()
  const firstJoinMs = new WeakMap<WatchedLife, number>()
  return {
    name: 'story',
    sent(life, _packet, { nowMs }) {
      lastSentMs.set(life, nowMs)
      return undefined
    },
    take(transition, world) {
      if (transition.kind !== 'event' || transition.event !== 'join') return undefined
      const { life, member, atMs } = transition
      firstJoinMs.getOrInsert(life, life.firstMembers.length > 0 ? -Infinity : atMs)
      const isNew = atMs - (firstJoinMs.get(life) as number) <= KNOWN_AFTER * life.settings.probeIntervalMs
      if (life.cluster.state === 'starting' || isNew) return undefined
      const joined = world.lifeOf(member.instance)
      if (joined === undefined || joined.running || life.hides) return undefined
      const silentFromMs = lastSentMs.get(joined) ?? joined.bornMs
      // A datagram that is not late takes at most half a probe timeout, and an answer through a helper takes two.
      if (atMs - silentFromMs <= life.settings.probeTimeoutMs) return undefined
      if (mayBeHeldUp(world, silentFromMs)) return world.waive('story')
      return `it joins although it cannot have answered: it has sent nothing for ${Math.round(atMs - silentFromMs)} ms`
    },
  }
}

function mayBeHeldUp(world: CheckedWorld, sinceMs: number): boolean {
  const { faults, lives } = world
  // Held datagrams may be released, and recorded ones replayed, at any later time.
  if (faults.count('held') > 0 || faults.count('stranger') > 0) return true
  if (!isStallFree(world, sinceMs) || faults.lastMs('blocked-service') >= sinceMs) return true
  return lives.some(({ host }) => faults.lastDatagramMs(host, ['late']) >= sinceMs)
}
