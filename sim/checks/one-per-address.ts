/**
 * A process never joins a list that has its predecessor or its successor at the same address, so handlers may key by
 * address. Two that run at the same time and advertise one address are misconfigured, and are not judged.
 */
import type { Checker, WatchedLife } from './checker.ts'

export function onePerAddressChecker(): Checker {
  /** Key: `host port`. The instances that have advertised it. Bound: the instances of the run, times their addresses. */
  const advertisers = new Map<string, Set<WatchedLife>>()
  /** For each instance, those that had ended when it first advertised an address of theirs. */
  const predecessors = new WeakMap<WatchedLife, Set<WatchedLife>>()
  const follows = (later: WatchedLife, earlier: WatchedLife): boolean => predecessors.get(later)?.has(earlier) === true
  const advertise = (life: WatchedLife, key: string): void => {
    const known = advertisers.getOrInsertComputed(key, () => new Set())
    if (known.has(life)) return
    const ended = [...known].filter(({ running, leaving }) => !running && !leaving)
    predecessors.set(life, new Set([...(predecessors.get(life) ?? []), ...ended]))
    known.add(life)
  }
  return {
    name: 'story',
    take(transition, world) {
      const { life } = transition
      if (transition.kind === 'claim' && transition.entry.name === life.name && !life.observes) {
        advertise(life, keyOf(transition.after.address))
      }
      if (transition.kind !== 'event' || transition.event !== 'join') return undefined
      const { member } = transition
      const joined = world.lifeOf(member.instance)
      if (joined === undefined) return undefined
      for (const other of advertisers.get(keyOf(member)) ?? []) {
        if (other.name === member.name || !(follows(joined, other) || follows(other, joined))) continue
        if (life.cluster.member(other.name)?.address !== member.address) continue
        return `it joins at ${member.address} while ${other.name}, its ${follows(joined, other) ? 'predecessor' : 'successor'} there, is listed`
      }
      return undefined
    },
  }
}

function keyOf({ host, port }: { readonly host: string; readonly port: number }): string {
  return `${host} ${port}`
}
