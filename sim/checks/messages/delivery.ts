/** Between members that keep running and listing each other, every `send()` arrives and every `ask()` gets its reply. */
import type { CheckedWorld, Checker, WatchedLife } from '../checker.ts'
import { describeMessage, type TrackedMessage } from './events.ts'
import { lists, mayStillBeInTransit, Routes } from './routes.ts'
import { Volume } from './volume.ts'

export function deliveryChecker(): Checker {
  /** `owed`: the outstanding messages, each with what became of its call. */
  const routes = new Routes(() => ({ owed: new Map<TrackedMessage, string>() }))
  const routeOf = new WeakMap<TrackedMessage, ReturnType<typeof routes.open>>()
  const volume = new Volume()

  const called = (from: WatchedLife, message: TrackedMessage, world: CheckedWorld): undefined => {
    const to = world.lifeOf(from.cluster.member(message.to ?? '')?.instance ?? '')
    if (to === undefined || to === from) return
    volume.add(from, message)
    if (message.call === 'ask') volume.add(to, message)
    if (!lists(to, from) || to.readsMessages || from.readsMessages) return
    const route = routes.open(from, to)
    route.owed.set(message, message.call === 'ask' ? 'got no reply' : 'never arrived')
    routeOf.set(message, route)
  }

  return {
    name: 'delivery',
    take(transition, world) {
      if (transition.kind !== 'event' || transition.event !== 'leave') return undefined
      const removed = world.lifeOf(transition.member.instance)
      for (const route of [routes.get(transition.life, removed), routes.get(removed, transition.life)]) {
        if (route !== undefined && route.owed.size > 0) world.waive('delivery')
        route?.owed.clear()
      }
      return undefined
    },
    observe(life, event, world) {
      if (event.type === 'gap') return undefined
      const { message } = event
      if (event.type === 'called') return called(life, message, world)
      if (
        'isIntact' in event &&
        !event.isIntact &&
        !life.readsMessages &&
        (event.type === 'received' || routeOf.has(message))
      ) {
        return `${describeMessage(message)} ${event.type === 'received' ? 'arrived altered' : 'got the wrong reply'}`
      }
      const route = routeOf.get(message)
      if (route?.owed.has(message) !== true) return undefined
      if (event.type !== 'failed') {
        route.progressMs = world.nowMs
        if (event.type === 'replied' || message.call === 'send') route.owed.delete(message)
      } else if (volume.mayOverflow(route.from) || volume.mayOverflow(route.to)) {
        route.owed.delete(message)
        world.waive('delivery')
      } else route.owed.set(message, `failed (${event.reason})`)
      return undefined
    },
    end(world) {
      for (const route of routes) {
        const {
          from,
          to,
          owed: [first],
        } = route
        if (first === undefined) continue
        const [message, outcome] = first
        if (!from.running || !to.running || mayStillBeInTransit(route, world)) world.waive('delivery')
        else return `${describeMessage(message)} ${outcome}, although ${from.host} and ${to.host} stayed connected`
      }
      return undefined
    },
  }
}
