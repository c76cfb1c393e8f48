/**
 * Nobody lists a life for long that has ended. Whatever gets lost, a dead member answers nobody: so each member that lists it finds
 * out by itself when its turn comes (targets.ts), and suspects it for the longest time at most.
 *
 * Both may take longer where local health stretches intervals and refutations of other lives interfere, so only twice that counts as
 * broken, and as often as local health allows where something else went wrong. The observer's stalls extend the limit by
 * twice their length.
 *
 * After its drain a leaving observer no longer probes, so the rule bounds its leave instead: it must stop waiting for the dead member.
 */
import type { CheckedWorld, Checker, WatchedEntry, WatchedLife } from './checker.ts'
import { isDisturbed, stalledMs } from './excuses.ts'
import { longestSuspicionMs } from './promised.ts'

const SLACK = 2

/** Looking at all lives at each ping would be too expensive. */
const LOOKS_EACH_MS = 1000

export function endedLivesChecker(): Checker {
  /** Lives that have ended, and when that was first seen. Bound: the lives of the run. */
  const endedMs = new Map<WatchedLife, number>()
  /** Since when an observer has shown a member. */
  const shownMs = new WeakMap<WatchedEntry, number>()
  /** The last instance that each entry was excused for listing, so that it counts once. */
  const excused = new WeakMap<WatchedEntry, string>()
  let lookedMs = 0
  return {
    name: 'ended-lives',
    take(transition) {
      if (transition.kind !== 'verdict') return undefined
      const { entry, before, after, about, atMs } = transition
      if (after !== 'gone' && (before === undefined || before === 'gone' || about !== entry.shown)) shownMs.set(entry, atMs)
      return undefined
    },
    sent(observer, { kind }, world) {
      if (kind !== 'ping') return undefined
      if (world.nowMs - lookedMs >= LOOKS_EACH_MS) {
        lookedMs = world.nowMs
        for (const life of world.everyLife) if (!endedMs.has(life) && hasEnded(life)) endedMs.set(life, world.nowMs)
      }
      for (const [ended, sinceMs] of endedMs) {
        const { instance } = ended.cluster.self
        const entry = observer.entries.get(ended.name)
        if (entry === undefined || entry.shown !== instance || entry.verdict === 'gone') continue
        const listedMs = world.nowMs - Math.max(sinceMs, shownMs.get(entry) ?? 0)
        if (listedMs <= limitMs(observer, 1)) continue
        const mostMs = extendedLimitMs(observer, world, world.nowMs - listedMs)
        if (listedMs > mostMs) return `it still lists ${ended.name} ${Math.round(listedMs)} ms after that instance ended; the limit is ${Math.round(mostMs)} ms`
        if (excused.get(entry) !== instance) world.waive('ended-lives')
        excused.set(entry, instance)
      }
      return undefined
    },
  }
}

function hasEnded({ running, leaving }: WatchedLife): boolean {
  return !running && !leaving
}

/** How long the observer may take to remove a silent member by its own probes. */
export function extendedLimitMs(observer: WatchedLife, world: CheckedWorld, sinceMs: number): number {
  const stretch = isDisturbed(world, sinceMs) ? observer.settings.rules.localHealthMax + 1 : 1
  return limitMs(observer, stretch) + SLACK * stalledMs(world, observer, sinceMs)
}

function limitMs({ settings, peak, leaving, draining }: WatchedLife, stretch: number): number {
  // A leave waits for a silent peer as long as an unconfirmed suspicion lasts, even in a pair.
  const members = leaving && !draining ? Math.max(3, peak) : peak
  return SLACK * ((2 * members - 1) * settings.probeIntervalMs * stretch + longestSuspicionMs(settings, members))
}
