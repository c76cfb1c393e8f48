/**
 * Gone members are asked whether they are back: the whole cluster together asks about one per probe interval. This heals a
 * partition in which each side has given the other up, so no gone member may ever be excluded.
 *
 * Whether one is asked is a matter of chance, so the expected number is summed over all members: each that holds failed ones asks
 * one per round with a probability of at least 1 / members. If 45 questions were due and none was sent, chance is no explanation.
 */
import type { Checker, WatchedLife } from './checker.ts'
import { Wiretap } from './wiretap.ts'

/** The chance that none of 45 is asked is e^-45; even if three of four counted rounds never took place, still e^-11. */
const DUE = 45

export function healChecker(): Checker {
  /** When a life's current round began, by its own clock. Only whole rounds count, since a removal causes pings too. */
  const rounds = new WeakMap<WatchedLife, number>()
  const wiretap = new Wiretap()
  let due = 0
  return {
    name: 'heal',
    sent(life, { kind, to, datagram }) {
      if (life.failed === 0) rounds.delete(life)
      if (kind !== 'ping' || life.failed === 0 || (life.leaving && !life.draining)) return undefined
      // An address that nobody has any more belonged to a gone member. One that has passed to another name shows only in the ping.
      if (to === undefined || isGone(life, to.name) || isGone(life, wiretap.pingTargetIn(life, datagram))) due = 0
      else if (life.now() - (rounds.get(life) ?? -Infinity) >= life.settings.probeIntervalMs) {
        if (rounds.has(life)) due += 1 / life.size
        rounds.set(life, life.now())
      }
      return due < DUE ? undefined : `it holds ${life.failed} as failed, and of ${DUE} probes due to failed members none was sent`
    },
  }
}

function isGone(life: WatchedLife, name: string | undefined): boolean {
  return name !== undefined && life.entries.get(name)?.verdict === 'gone'
}
