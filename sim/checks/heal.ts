/**
 * Gone members are asked whether they are back: the whole cluster together asks about one per probe interval. This heals a
 * partition in which each side has given the other up, so no gone member may ever be excluded.
 *
 * Whether one is asked is a matter of chance, so the expected number is summed over all members: each that holds failed ones asks
 * one per round with a probability of at least 1 / members. If 45 questions were due and none was sent, chance is no explanation.
 */
import type { CheckedWorld, Checker, WatchedLife } from './checker.ts'

/** The chance that none of 45 is asked is e^-45; even if three of four counted rounds never took place, still e^-11. */
const DUE = 45

export function healChecker(): Checker {
  /** When a life's current round began, by its own clock. Only whole rounds count, since a removal causes pings too. */
  const rounds = new WeakMap<WatchedLife, number>()
  let due = 0
  return {
    name: 'heal',
    sent(life, { kind, to }, world) {
      if (life.failed === 0) rounds.delete(life)
      if (kind !== 'ping' || life.failed === 0 || life.cluster.state === 'leaving') return undefined
      if (world.faults.count('address-reuse') > 0 && areReplaced(life, world)) return world.waive('heal')
      // An address that nobody has any more belonged to a gone member.
      if (to === undefined || life.entries.get(to.name)?.verdict === 'gone') due = 0
      else if (life.now() - (rounds.get(life) ?? -Infinity) >= life.settings.probeIntervalMs) {
        if (rounds.has(life)) due += 1 / life.size
        rounds.set(life, life.now())
      }
      return due < DUE ? undefined : `it holds ${life.failed} as failed, and of ${DUE} probes due to failed members none was sent`
    },
  }
}

/** Whether the addresses of all failed members now lead to others: who is asked there is not the failed one. */
function areReplaced(life: WatchedLife, world: CheckedWorld): boolean {
  const failed = [...life.entries.values()].filter(({ verdict, claim }) => verdict === 'gone' && claim.state !== 'left')
  return failed.every(({ claim }) => {
    const host = world.lifeOf(claim.instance)?.host
    const found = world.hostsAt(life, claim.address.host)
    return host !== undefined && found.length > 0 && !found.includes(host)
  })
}
