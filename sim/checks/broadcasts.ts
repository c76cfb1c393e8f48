/**
 * What a service says to all is told once to each life that was on its member's list by then, and stays there; and to nobody who came
 * later. A life whose name an older process has taken back is on no list: it hears nothing, and nobody hears it.
 *
 * Every broadcast is followed through the messaging layer. Numbered ones are also followed from the call to the handler.
 */
import type { FaultKind } from '../kernel/faults.ts'
import type { CheckedWorld, Checker, WatchedLife } from './checker.ts'
import { couldNotRead, isDisturbed } from './excuses.ts'
import { lists } from './messages/routes.ts'

/** A member that is cut off for less than this still hears it. */
const CUT_OFF_MS = 60_000

/** A datagram may be on its way for so long, and more with one of these faults: then nobody can know how old it is. */
const LONGEST_WAY_MS = 5_000
const DELAYS: readonly FaultKind[] = ['held', 'blocked', 'busy', 'spike', 'bandwidth', 'stranger']

/** Well beyond the two minutes for which members retain a broadcast. An older one is judged and forgotten. */
const WATCHED_MS = 300_000

/** A service may broadcast until the run ends. One that gossip has missed arrives after a comparison or two, well within this time. */
const SPREADING_MS = 10_000

/** A minute's worth of the largest broadcasts at the documented rate. With fewer, overload excuses nothing. */
const GUARANTEED_COUNT = 60 * 25

const CLOCK_JUMP: ReadonlySet<FaultKind> = new Set(['clock-jump'])

interface Said {
  readonly by: WatchedLife
  readonly atMs: number
  /** Who is to hear it. Bound: the members at that time. */
  readonly listeners: readonly WatchedLife[]
  /** Who has heard it. Bound: the lives of the run. */
  readonly heard: Set<WatchedLife>
}

export function broadcastsChecker(): Checker {
  /** Key: instance and number, or the id of a numbered message; the earliest first. Bound: {@link WATCHED_MS}. */
  const all = new Map<string | number, Said>()
  /** The first violation among those that were forgotten. */
  let violation: string | undefined
  let sweptMs = 0
  let wasOverloaded = false

  const sweep = (world: CheckedWorld, untilMs: number, quietMs: number): void => {
    sweptMs = world.nowMs
    wasOverloaded ||= all.size > GUARANTEED_COUNT && [...world.everyLife].some(reportsOverload)
    for (const [key, said] of all) {
      if (said.atMs > untilMs) return
      violation ??= judge(said, world, quietMs, wasOverloaded)
      all.delete(key)
    }
  }

  const watch = (key: string | number, by: WatchedLife, world: CheckedWorld): void => {
    if (world.nowMs > sweptMs + WATCHED_MS / 10) sweep(world, world.nowMs - WATCHED_MS, world.nowMs)
    const listed = by.cluster.members().flatMap(({ instance }) => world.lifeOf(instance) ?? [])
    const mayFilter = (life: WatchedLife): boolean => typeof key === 'number' && (life.hides || life.readsMessages)
    const listeners = listed.filter((life) => life !== by && life.running && !mayFilter(life))
    all.set(key, { by, atMs: world.nowMs, listeners, heard: new Set() })
  }

  return {
    name: 'broadcasts',
    said: (by, number, world) => watch(`${by.cluster.self.instance} ${number}`, by, world),
    told: (life, instance, number, world) => receive(life, all.get(`${instance} ${number}`), world),
    observe(life, event, world) {
      if (event.type === 'gap' || event.message.call !== 'broadcast') return undefined
      if (event.type === 'called') watch(event.message.id, life, world)
      // Duplicates are left to `at-most-once`, and age to the layer's record: a broadcast may queue before it leaves.
      if (event.type === 'received') all.get(event.message.id)?.heard.add(life)
      return event.type === 'failed' && life.running ? `broadcast() rejected: ${event.reason}` : undefined
    },
    end(world, quietMs) {
      sweep(world, Math.max(quietMs, world.nowMs - SPREADING_MS), quietMs)
      return violation
    },
  }
}

function receive(life: WatchedLife, said: Said | undefined, world: CheckedWorld): string | undefined {
  if (said === undefined) return undefined
  const what = `what ${said.by.host} broadcast at ${said.atMs.toFixed(3)} ms`
  if (said.heard.has(life)) return `it receives ${what} a second time`
  said.heard.add(life)
  // A broadcast does not age on a suspended machine, which cannot tell that from a step of its wall clock.
  if (life.bornMs <= said.atMs + LONGEST_WAY_MS + world.faults.suspendedMs(said.atMs)) return undefined
  const seemsOlder = world.faults.happenedTo(life.host, CLOCK_JUMP, life.bornMs)
  const mayBeLate = seemsOlder || DELAYS.some((kind) => world.faults.lastMs(kind) >= said.atMs)
  return mayBeLate ? world.waive('broadcasts') : `it receives ${what}, but started only at ${life.bornMs.toFixed(3)} ms`
}

function reportsOverload(life: WatchedLife): boolean {
  const stats = life.stats().messaging?.broadcasts
  return stats !== undefined && stats.queued + stats.dropped + stats.evicted > 0
}

function judge({ by, atMs, listeners, heard }: Said, world: CheckedWorld, quietMs: number, wasOverloaded: boolean): string | undefined {
  // Nobody can repeat what the only one who knew it took along.
  const isTold = (life: WatchedLife): boolean =>
    [by, ...heard].some((teller) => teller.host !== life.host && teller.running && lists(teller, life) && lists(life, teller))
  const missing = listeners.filter((life) => life.running && !heard.has(life) && isTold(life))
  if (missing.length === 0) return undefined
  const wasDisrupted = isDisturbed(world, atMs) || couldNotRead(atMs, by, ...missing) || !by.running
  if (wasOverloaded || (wasDisrupted && atMs < quietMs - CUT_OFF_MS)) return world.waive('broadcasts')
  return `${missing.map(({ host }) => host).join(', ')} never received what ${by.host} broadcast at ${atMs.toFixed(3)} ms`
}
