/** What the progress checkers share: whether two members can reach each other, and since when. */
import type { DatagramFault, FaultKind } from '../../kernel/faults.ts'
import type { CheckedWorld, WatchedLife } from '../checker.ts'
import { isFound } from '../excuses.ts'
import { lists } from '../messages/routes.ts'
import type { Quality } from './paths.ts'

/** Faults during which a member cannot work. Unlike a clock jump, they have an end from which a bound can count. */
const INTERRUPTIONS: ReadonlySet<FaultKind> = new Set(['pause', 'blocked', 'blocked-service', 'busy', 'disconnected'])

/** Faults of datagrams that no link's options show. */
const DISRUPTIONS: readonly DatagramFault[] = ['held', 'buffer']

const SAMPLE_MS = 500

/**
 * - `direct`: both links are good.
 * - `relayed`: one is broken or stateful, and a third member has good links to and from both.
 * - `none`: one is broken, and so is a link of every third member.
 * - `poor`: it depends on chance.
 */
export type Reach = 'direct' | 'relayed' | 'none' | 'poor'

export function areConnected(one: WatchedLife, other: WatchedLife): boolean {
  return one.running && other.running && lists(one, other) && lists(other, one)
}

/** When the member's last interruption ended, or will end. */
export function readyMs({ faults }: CheckedWorld, { host, unreadMs }: WatchedLife): number {
  let lastMs = Math.max(unreadMs, faults.lastDatagramMs(host, DISRUPTIONS))
  for (const { kind, untilMs } of faults.of(host)) if (INTERRUPTIONS.has(kind)) lastMs = Math.max(lastMs, untilMs)
  return lastMs
}

export function reachBetween(world: CheckedWorld, one: WatchedLife, other: WatchedLife): Reach {
  const direct = qualityBetween(world, one, other)
  if (direct === 'good' || direct === 'poor') return direct === 'good' ? 'direct' : 'poor'
  let reach: Reach = direct === 'stateful' || world.nowMs < world.paths.replayUntilMs ? 'poor' : 'none'
  for (const relay of world.lives) {
    if (relay === one || relay === other || !areConnected(relay, one) || !areConnected(relay, other)) continue
    const legs = [qualityBetween(world, one, relay), qualityBetween(world, relay, other)]
    if (legs.includes('broken') || !isRecognized(world, one, relay) || !isRecognized(world, other, relay)) continue
    if (legs.every((leg) => leg === 'good') && readyMs(world, relay) < world.nowMs - SAMPLE_MS) return 'relayed'
    reach = 'poor'
  }
  return reach
}

/** A relay takes datagrams only from the address that their sender advertises, and a host with several may use another. */
function isRecognized(world: CheckedWorld, sender: WatchedLife, relay: WatchedLife): boolean {
  const to = sender.entries.get(relay.name)?.claim.address.host
  const source = to === undefined ? undefined : world.sourceFor(sender, to)
  return source === undefined || source === relay.entries.get(sender.name)?.claim.address.host
}

/** The worse of both directions, since a sender needs acknowledgements. */
function qualityBetween(world: CheckedWorld, one: WatchedLife, other: WatchedLife): Quality {
  const qualities = [world.paths.quality(one.host, other.host), world.paths.quality(other.host, one.host)]
  const isAddressed = one.reachable && other.reachable && isFound(world, one, other) && isFound(world, other, one)
  if (!isAddressed || qualities.includes('broken')) return 'broken'
  if (qualities.includes('poor')) return 'poor'
  return qualities.includes('stateful') ? 'stateful' : 'good'
}

/** The time to find a relay, or to warn that there is none. A member may have to try all others, four a second. */
export function searchMs({ size }: WatchedLife): number {
  return 11_000 + 250 * size
}

/** Calls `judge` twice a second and after each command, as datagrams are sent. A timer would change the run. */
export function sampled(
  judge: (world: CheckedWorld) => string | undefined,
): (world: CheckedWorld) => string | undefined {
  let dueMs = 0
  let revision = 0
  return (world) => {
    if (world.nowMs < dueMs && world.paths.revision === revision) return undefined
    dueMs = world.nowMs + SAMPLE_MS
    revision = world.paths.revision
    return judge(world)
  }
}
