/**
 * While two members list each other, each message, request and reply arrives within a bound. Only where no path exists
 * may the user be told instead: by a warning that names the peer, a failed call or a gap.
 */
import type { CheckedWorld, Checker, WatchedLife } from '../checker.ts'
import { describeMessage, type TrackedMessage } from '../messages/events.ts'
import { Routes } from '../messages/routes.ts'
import { Volume } from '../messages/volume.ts'
import { Deadline, type Pending } from './deadline.ts'
import { warnsOfNoPath } from './events.ts'
import { areConnected, sampled } from './reach.ts'

const NAME = 'message-progress'

interface Backlog {
  readonly deadline: Deadline
  /** Oldest first. A request is pending on the way back too, once it has arrived. */
  readonly pending: Map<TrackedMessage, Pending>
  bytes: number
}

/** What a message costs on a stream beyond its padding. */
const OVERHEAD_BYTES = 64

export function messageProgressChecker(): Checker {
  const routes = new Routes<Backlog>((from, to) => ({
    deadline: new Deadline(NAME, from, to, ({ faults }) => faults.delayedUntilMs(to.host)),
    pending: new Map(),
    bytes: 0,
  }))
  const volume = new Volume()

  const expect = (from: WatchedLife, to: WatchedLife, message: TrackedMessage, world: CheckedWorld): void => {
    if (from === to || !areConnected(from, to) || from.readsMessages || to.readsMessages) return
    const route = routes.open(from, to)
    if (route.pending.size === 0) route.deadline.update(world)
    route.bytes += message.bytes + OVERHEAD_BYTES
    route.pending.set(message, { atMs: world.nowMs, backlogBytes: route.bytes })
  }

  const settle = (backlog: Backlog, message: TrackedMessage): void => {
    if (backlog.pending.delete(message)) backlog.bytes -= message.bytes + OVERHEAD_BYTES
  }

  /** A reported loss settles messages only if it had a cause. */
  const lose = (from: WatchedLife, backlog: Backlog, lost: readonly TrackedMessage[], world: CheckedWorld): void => {
    const [oldest] = backlog.pending.values()
    if (oldest === undefined || (!volume.mayOverflow(from) && backlog.deadline.hadPath(world, oldest))) return
    for (const message of lost) settle(backlog, message)
  }

  const judge = sampled((world) => {
    for (const route of routes) {
      const [oldest] = route.pending
      if (oldest === undefined || !areConnected(route.from, route.to)) continue
      const [message, pending] = oldest
      const problem = route.deadline.judge(world, pending)
      const isReply = world.lifeOf(message.from.instance) !== route.from
      if (problem !== undefined) return `${isReply ? 'the reply to ' : ''}${describeMessage(message)} ${problem}`
    }
    return undefined
  })

  return {
    name: NAME,
    sample: judge,
    take(transition, world) {
      if (transition.kind !== 'event' || transition.event !== 'leave') return undefined
      const removed = world.lifeOf(transition.member.instance)
      for (const route of [routes.get(transition.life, removed), routes.get(removed, transition.life)]) {
        if (route !== undefined) for (const message of route.pending.keys()) settle(route, message)
      }
      return undefined
    },
    observeState(life, event, world) {
      if (event.type !== 'warning') return
      for (const peer of world.lives) {
        if (warnsOfNoPath(event, peer)) routes.open(life, peer).deadline.warned(world)
      }
    },
    observe(life, event, world) {
      if (event.type === 'gap') {
        for (const route of routes) {
          if (route.to !== life || route.from.name !== event.from) continue
          const published = [...route.pending.keys()].filter(({ call }) => call === 'publish')
          lose(route.from, route, published, world)
        }
        return undefined
      }
      const { message } = event
      const sender = world.lifeOf(message.from.instance)
      if (message.call === 'broadcast' || sender === undefined) return undefined
      if (event.type === 'called') {
        volume.add(life, message)
        for (const to of world.lives) if ((message.to ?? to.name) === to.name) expect(life, to, message, world)
      } else if (event.type === 'received') {
        const route = routes.get(sender, life)
        route?.deadline.arrived(world)
        if (route?.pending.has(message) !== true) return undefined
        settle(route, message)
        if (message.call !== 'ask') return undefined
        volume.add(life, message)
        expect(life, sender, message, world)
      } else {
        for (const peer of world.lives) {
          for (const route of [routes.get(life, peer), routes.get(peer, life)]) {
            if (route?.pending.has(message) !== true) continue
            if (event.type === 'failed') lose(route.from, route, [message], world)
            else settle(route, message)
          }
        }
      }
      return undefined
    },
  }
}
