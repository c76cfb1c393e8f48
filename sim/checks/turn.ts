/**
 * Everybody is asked in turn: each member probes each other again within 2n - 1 of its own turns (targets.ts), and from five members
 * on at least every second ping is such a turn (ring.ts). One that is passed over could be dead, and the member that should have asked
 * would not know.
 *
 * The checker sees only pings, and reads local health when one is sent. It may therefore count an interval that was stretched to
 * twice its length as two, so the rule counts as broken only beyond twice the promise.
 */
import type { CheckedWorld, Checker, WatchedLife } from './checker.ts'
import { isFound } from './excuses.ts'

const MISCOUNT = 2

/** From so many members on, the other half of the pings goes along the ring. */
const RING_FROM = 5

/** When a member asked each other one, in its own intervals since its first ping. */
interface Turns {
  intervals: number
  /** When each member was last asked, or joined. Key: instance. Bound: the members. */
  readonly asked: Map<string, number>
  /** The time of the last ping by its own clock, and the factor by which local health stretched the interval then. */
  ownMs: number
  stretch: number
  sweptAt: number
}

export function turnChecker(): Checker {
  const turns = new WeakMap<WatchedLife, Turns>()
  const turnsOf = (life: WatchedLife): Turns =>
    turns.getOrInsertComputed(life, () => ({ intervals: 0, asked: new Map(life.firstMembers.map(({ instance }) => [instance, 0])), ownMs: life.now(), stretch: 1, sweptAt: 0 }))
  return {
    name: 'turn',
    take(transition) {
      if (transition.kind !== 'verdict') return undefined
      const { life, entry, about, after } = transition
      if (entry.name === life.name) return undefined
      const { asked, intervals } = turnsOf(life)
      const { shown } = entry
      if (about !== undefined && (about !== shown || after === 'gone')) asked.delete(about)
      if (after !== 'gone' && shown !== undefined) asked.getOrInsert(shown, intervals)
      return undefined
    },
    sent(life, { kind, to }, world) {
      if (kind !== 'ping' || (life.leaving && !life.draining)) return undefined
      const own = turnsOf(life)
      const stretch = life.localHealth + 1
      const ownMs = life.now()
      const length = life.settings.probeIntervalMs * Math.max(stretch, own.stretch)
      // Each round asks somebody, so at most one has passed between two pings; missed rounds are not made up for.
      own.intervals += Math.min(1, (ownMs - own.ownMs) / length)
      own.ownMs = ownMs
      own.stretch = stretch
      const instance = to?.cluster.self.instance
      if (instance !== undefined && own.asked.has(instance)) own.asked.set(instance, own.intervals)
      // Not at each ping: looking at all members is too expensive for that.
      if (own.intervals - own.sweptAt < life.size) return undefined
      own.sweptAt = own.intervals
      return passedOver(life, own, world)
    },
  }
}

function passedOver(life: WatchedLife, { asked, intervals }: Turns, world: CheckedWorld): string | undefined {
  const { peak } = life
  const promised = (peak < RING_FROM ? 1 : 2) * (2 * peak - 1)
  for (const [instance, since] of asked) {
    const member = world.lifeOf(instance)
    if (member === undefined || !(member.running || member.draining) || member.cluster.self.instance !== instance) asked.set(instance, intervals)
    else if (!member.reachable || !isFound(world, life, member)) {
      // While its address is wrong, nobody can tell whom a ping was for: its turns count from when it is right.
      asked.set(instance, intervals)
      world.waive('turn')
    } else if (intervals - since > MISCOUNT * promised) return `it has not probed ${member.host} for ${Math.floor(intervals - since)} intervals; with ${peak} members the limit is ${promised}`
  }
  return undefined
}
