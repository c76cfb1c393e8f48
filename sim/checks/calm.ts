/**
 * Once the faults are over and the views agree, they stay in agreement: no running member is taken off a list again. A protocol
 * that mends itself and then breaks again would also agree for a moment.
 *
 * Nothing excuses a removal then: packets lost earlier could only have led to a suspicion that the views already showed. If the
 * user goes on doing things to the world, or starts processes, it is not calm, and the checker demands nothing. Nor does it of two
 * that run under one name: the name may still go from one to the other.
 *
 * One thing may still be under way: the tombstone of a former life that has the higher number, because the clock was set back in
 * between. It replaces the member for the moment that this one takes to outbid it.
 */
import { type Checker, type CheckedWorld, saysAlive, type Transition, type WatchedLife } from './checker.ts'
import { isDisturbed } from './excuses.ts'

export function calmChecker(): Checker {
  let agreedMs = Infinity
  return {
    name: 'calm',
    take(transition, world) {
      if (agreedMs === Infinity || transition.kind !== 'event' || transition.event !== 'leave') return undefined
      const { member, reason = 'without a reason' } = transition
      const lost = world.lifeOf(member.instance)
      if (lost?.running !== true || !lost.reachable || lost.cluster.self.instance !== member.instance) return undefined
      const hasConflict = world.lives.some((life) => life !== lost && isNamesake(life, lost))
      if (!isCalm(world, agreedMs) || isOutbid(transition, lost, world) || hasConflict) return world.waive('calm')
      return `it is removed (${reason}) although it runs; all views agreed by ${agreedMs.toFixed(3)} ms, and nothing has gone wrong since`
    },
    quiet({ nowMs }) {
      agreedMs = nowMs
      return undefined
    },
  }
}

function isNamesake(life: WatchedLife, { cluster }: WatchedLife): boolean {
  return life.running && life.cluster.self.name === cluster.self.name
}

function isOutbid({ life, member }: Extract<Transition, { kind: 'event' }>, lost: WatchedLife, world: CheckedWorld): boolean {
  const claim = life.entries.get(member.name)?.claim
  if (claim === undefined || saysAlive(claim) || claim.incarnation <= member.incarnation) return false
  const former = world.lifeOf(claim.instance)
  return former !== undefined && former !== lost && former.bornMs <= lost.bornMs
}

function isCalm(world: CheckedWorld, sinceMs: number): boolean {
  return !isDisturbed(world, sinceMs) && world.lives.every(({ bornMs }) => bornMs <= sinceMs)
}
