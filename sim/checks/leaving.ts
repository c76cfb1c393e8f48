/** The flag `leaving` is true, and final: a member claims it only after `leave()`, and no claim or event takes it back. */
import { saysLeaving } from '../../src/protocol/types.ts'
import type { Checker, WatchedLife } from './checker.ts'

export function leavingClaimChecker(): Checker {
  const leavers = new WeakSet<WatchedLife>()
  return {
    name: 'self-belief',
    take(transition) {
      const { life } = transition
      if (transition.kind !== 'claim' || life.observes || transition.entry.name !== life.name) return undefined
      if (transition.after.state !== 'alive') return undefined
      if (!saysLeaving(transition.after)) return leavers.has(life) ? 'it takes back that it is leaving' : undefined
      leavers.add(life)
      return life.cluster.state === 'leaving' ? undefined : `it claims to be leaving while it is ${life.cluster.state}`
    },
  }
}

export function leavingEventChecker(): Checker {
  /** The instances that each member has shown as leaving. Bound: the instances of the run. */
  const shown = new WeakMap<WatchedLife, Set<string>>()
  return {
    name: 'story',
    take(transition, world) {
      if (transition.kind !== 'event') return undefined
      const { life, event, member } = transition
      if (member.leaving !== true)
        return shown.get(life)?.has(member.instance) === true ? `${event} no longer shows it as leaving` : undefined
      shown.getOrInsertComputed(life, () => new Set()).add(member.instance)
      const state = world.lifeOf(member.instance)?.cluster.state
      return state === 'running' ? `${event} shows it as leaving, although it runs` : undefined
    },
  }
}
