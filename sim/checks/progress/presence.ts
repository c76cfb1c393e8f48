/** While two members list each other, a reader sees each presence change, or a later one, within a bound. */
import type { Checker, WatchedLife } from '../checker.ts'
import { Routes } from '../messages/routes.ts'
import { Deadline, type Pending } from './deadline.ts'
import { warnsOfNoPath } from './events.ts'
import { areConnected, sampled } from './reach.ts'

const NAME = 'presence-progress'

interface Replica {
  readonly deadline: Deadline
  version: number
  /** The reader has removed the owner, and must ask for its entries. That request may be what is stuck. */
  mustFetch: boolean
  pending: (Pending & { readonly version: number }) | undefined
}

export function presenceProgressChecker(): Checker {
  const routes = new Routes<Replica>((owner, reader) => ({
    deadline: new Deadline(NAME, owner, reader),
    version: 0,
    mustFetch: false,
    pending: undefined,
  }))
  /** The latest write of each owner. Bound: the processes of the run. */
  const written = new Map<WatchedLife, { readonly version: number; readonly bytes: number }>()

  return {
    name: NAME,
    observeState(life, event, world) {
      if (event.type === 'presence-set') written.set(life, event)
      else if (event.type === 'warning') {
        for (const peer of world.lives) {
          if (!warnsOfNoPath(event, peer)) continue
          routes.open(life, peer).deadline.warned(world)
          const incoming = routes.get(peer, life)
          if (incoming?.mustFetch === true) incoming.deadline.warned(world)
        }
      } else if (event.type === 'presence-seen') {
        const owner = world.lifeOf(event.owner)
        if (owner === undefined) return
        const route = routes.open(owner, life)
        route.version = event.version
        if (areConnected(owner, life)) route.mustFetch = false
        route.deadline.arrived(world)
        if (event.version >= (route.pending?.version ?? 0)) route.pending = undefined
      }
    },
    take(transition, world) {
      if (transition.kind !== 'event' || transition.event !== 'leave') return undefined
      const removed = world.lifeOf(transition.member.instance)
      for (const route of [routes.get(transition.life, removed), routes.get(removed, transition.life)]) {
        if (route !== undefined) route.pending = undefined
      }
      if (removed !== undefined) routes.open(removed, transition.life).mustFetch = true
      return undefined
    },
    sample: sampled((world) => {
      for (const [owner, { version, bytes }] of written) {
        for (const reader of world.lives) {
          if (reader === owner || !areConnected(owner, reader)) continue
          const route = routes.open(owner, reader)
          if (route.version >= version) continue
          // An older value may still be ahead of it on the stream.
          route.pending ??= { atMs: world.nowMs, backlogBytes: 2 * bytes, version }
          const problem = route.deadline.judge(world, route.pending)
          if (problem !== undefined) return `presence version ${route.pending.version} of ${owner.host} ${problem}`
        }
      }
      return undefined
    }),
  }
}
