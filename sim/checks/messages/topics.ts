/**
 * A subscriber gets every message or a gap. The gap must follow the missed message's publication and precede the
 * publisher's next delivery, or a cache would keep a stale entry. Without a fault or overflow, nothing may be missed.
 */
import type { CheckedWorld, Checker, WatchedLife } from '../checker.ts'
import { isDisturbed } from '../excuses.ts'
import { describeMessage, type TrackedMessage } from './events.ts'
import { lists, mayStillBeInTransit, Routes } from './routes.ts'
import { Volume } from './volume.ts'

export function topicsChecker(): Checker {
  const routes = new Routes(() => ({
    /** Neither delivered nor followed by a gap, oldest first. */
    owed: new Set<TrackedMessage>(),
    /** Published while the two listed each other, and not delivered. */
    expected: new Set<TrackedMessage>(),
    /** Whether the subscriber has listed the publisher since its last gap. Otherwise it cannot know of a loss. */
    isAware: false,
  }))
  const volume = new Volume()

  const published = (from: WatchedLife, message: TrackedMessage, world: CheckedWorld): void => {
    volume.add(from, message)
    for (const to of world.lives) {
      // Scenario members subscribe as they start, so the subscription is in effect once the publisher lists them.
      const route = to !== from && lists(from, to) ? routes.open(from, to) : routes.get(from, to)
      if (route === undefined || !to.running) continue
      route.owed.add(message)
      route.isAware ||= lists(to, from)
      if (lists(from, to) && lists(to, from)) route.expected.add(message)
    }
  }

  const received = (to: WatchedLife, message: TrackedMessage, world: CheckedWorld): string | undefined => {
    const route = routes.get(world.lifeOf(message.from.instance), to)
    if (route === undefined) return undefined
    const [oldest = message] = route.owed
    route.owed.delete(message)
    route.expected.delete(message)
    route.progressMs = world.nowMs
    return oldest.id < message.id ? `${describeMessage(oldest)} was skipped without a gap` : undefined
  }

  return {
    name: 'topics',
    take(transition, world) {
      if (transition.kind !== 'event' || transition.event !== 'join') return undefined
      const route = routes.get(world.lifeOf(transition.member.instance), transition.life)
      if (route !== undefined) route.isAware = true
      return undefined
    },
    observe(life, event, world) {
      if (event.type === 'gap') {
        for (const route of routes) {
          if (route.to !== life || route.from.name !== event.from) continue
          route.owed.clear()
          route.isAware = false
        }
      } else if (event.message.call === 'publish') {
        if (event.type === 'received') return received(life, event.message, world)
        if (event.type === 'called') published(life, event.message, world)
      }
      return undefined
    },
    end(world) {
      for (const route of routes) {
        const {
          from,
          to,
          owed: [silent],
          expected: [missed = silent],
        } = route
        if (missed === undefined || !to.running) continue
        if (!mayStillBeInTransit(route, world)) {
          if (silent !== undefined && route.isAware)
            return `${to.host} got neither ${describeMessage(silent)} nor a gap`
          const isConnected = from.running && lists(from, to) && lists(to, from)
          const hasCause = !isConnected || volume.mayOverflow(from) || isDisturbed(world, 0)
          if (!hasCause) return `${to.host} missed ${describeMessage(missed)}, although no fault occurred`
        }
        world.waive('topics')
      }
      return undefined
    },
  }
}
