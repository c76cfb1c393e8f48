/** A reply that was sent before a graceful leave arrives, if the path works within the leave's timeout. */
import type { CheckedWorld, Checker, WatchedLife } from '../checker.ts'
import { BYTES_PER_MS } from '../progress/deadline.ts'
import { reachBetween, readyMs } from '../progress/reach.ts'
import { describeMessage, type TrackedMessage } from './events.ts'
import { hasLeft, lists, type Route, Routes } from './routes.ts'
import { Volume } from './volume.ts'

/** A scenario's leave has the default timeout, and flushes for this much of it. */
const FLUSH_MS = 900

/** The member gives up on a silent caller after so many probe intervals. */
const SILENT_INTERVALS = 5

/** The longest round trip over two good links. */
const ROUND_TRIP_MS = 200

/** From a responder to a caller. */
interface Replies {
  /** Those that have not arrived, each with why its call failed, if it has. */
  readonly owed: Map<TrackedMessage, string | undefined>
  /** The last times at which the responder was seen running or draining, and seen leaving. */
  runningMs: number
  openMs: number
  /** Since when the two have had good direct links; infinite while they have none. */
  linkedMs: number
}

export function lastRepliesChecker(): Checker {
  const routes = new Routes<Replies>(() => ({ owed: new Map(), runningMs: 0, openMs: 0, linkedMs: 0 }))
  const volume = new Volume()
  /** Those with replies owed. Bound: the routes. */
  const active = new Set<Route & Replies>()

  const onReply = (responder: WatchedLife, message: TrackedMessage, world: CheckedWorld): void => {
    const caller = world.lifeOf(message.from.instance)
    if (caller === undefined || !serves(responder) || !lists(responder, caller) || !lists(caller, responder)) return
    if (caller.readsMessages || caller.hides || responder.hides) return
    volume.add(responder, message)
    const route = routes.open(responder, caller)
    route.owed.set(message, undefined)
    route.runningMs = world.nowMs
    active.add(route)
  }

  const judge = (route: Route & Replies, world: CheckedWorld): string | undefined => {
    const { from: responder, to: caller, owed } = route
    if (serves(responder)) return void (route.runningMs = world.nowMs)
    const untilMs = route.runningMs + Math.min(FLUSH_MS, SILENT_INTERVALS * responder.settings.probeIntervalMs)
    if (responder.leaving) route.openMs = world.nowMs
    if (world.nowMs <= untilMs)
      route.linkedMs = areLinked(route, world) ? Math.min(route.linkedMs, world.nowMs) : Infinity
    const failed = owed.entries().find(([, reason]) => reason !== undefined)
    if (failed === undefined || world.nowMs <= untilMs || !hasLeft(responder)) return undefined

    // A member that closed early held its work to be done, so it cannot have lacked the time for a transfer.
    const bytes = owed.keys().reduce((sum, message) => sum + message.bytes, 0)
    const transferMs = route.openMs < untilMs - ROUND_TRIP_MS ? 0 : ROUND_TRIP_MS + bytes / BYTES_PER_MS
    const worksFromMs = Math.max(route.runningMs, route.linkedMs, readyMs(world, responder), readyMs(world, caller))
    owed.clear()
    if (worksFromMs + ROUND_TRIP_MS + transferMs > untilMs || volume.mayOverflow(responder))
      return world.waive('delivery')
    const [message, reason] = failed
    return `${describeMessage(message)} failed (${reason}), although ${responder.host} replied before it left, and their links worked in time`
  }

  return {
    name: 'delivery',
    observe(life, event, world) {
      if (event.type === 'gap' || event.message.call !== 'ask') return undefined
      if (event.type === 'received') onReply(life, event.message, world)
      for (const { owed } of active) {
        if (event.type === 'replied') owed.delete(event.message)
        else if (event.type === 'failed' && owed.has(event.message)) owed.set(event.message, event.reason)
      }
      return undefined
    },
    take(transition, world) {
      if (transition.kind !== 'event' || transition.event !== 'leave') return undefined
      const removed = world.lifeOf(transition.member.instance)
      routes.get(transition.life, removed)?.owed.clear()
      if (transition.reason !== 'left') routes.get(removed, transition.life)?.owed.clear()
      return undefined
    },
    sample(world) {
      for (const route of active) {
        if (route.owed.size === 0 || !route.to.running) active.delete(route)
        const problem = active.has(route) ? judge(route, world) : undefined
        if (problem !== undefined) return problem
      }
      return undefined
    },
    end() {
      for (const { from, to, owed } of active) {
        const [message] = owed.entries().find(([, reason]) => reason === undefined) ?? []
        if (message !== undefined && to.running && hasLeft(from) && !lists(to, from))
          return `${describeMessage(message)} is still open, although ${from.host} left long ago`
      }
      return undefined
    },
  }
}

/** A member that has closed has no address any more, so only its host's links count. */
function areLinked({ from, to }: Route, world: CheckedWorld): boolean {
  if (from.cluster.state !== 'closed') return reachBetween(world, from, to) === 'direct'
  return world.paths.quality(from.host, to.host) === 'good' && world.paths.quality(to.host, from.host) === 'good'
}

function serves({ running, draining }: WatchedLife): boolean {
  return running || draining
}
