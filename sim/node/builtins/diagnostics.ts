/** Diagnostics channels are shared by all hosts, so a program's subscribers are filtered by process and removed when it ends. */
import type { AsyncLocalStorage } from 'node:async_hooks'
import diagnostics, { type Channel, type ChannelListener } from 'node:diagnostics_channel'
import { answer, presentNode } from '../answers.ts'
import { perProcess, presentProgram } from '../patching.ts'

type Transform = (message: unknown) => unknown

interface Subscription {
  readonly channel: Channel
  readonly listener: ChannelListener
  readonly filtered: ChannelListener
}

/** Bound: the subscriptions that the program has not removed. */
const subscriptionsOf = perProcess(({ host }) => {
  const subscriptions = new Set<Subscription>()
  host.process.whenEnded(() => {
    for (const { channel, filtered } of subscriptions) channel.unsubscribe(filtered)
  })
  return subscriptions
})

export function patchDiagnostics(): void {
  const prototype = activeChannelPrototype()
  answer<Channel, [ChannelListener]>(prototype, 'subscribe', (node, [listener], channel, original) => {
    if (presentProgram() === undefined || typeof listener !== 'function') return original(listener)
    const filtered: ChannelListener = (message, name) => {
      if (presentNode() === node) listener(message, name)
    }
    subscriptionsOf(node).add({ channel, listener, filtered })
    return original(filtered)
  })
  answer<Channel, [ChannelListener]>(prototype, 'unsubscribe', (node, [listener], channel, original) => {
    const subscriptions = subscriptionsOf(node)
    const found = subscriptions.values().find((each) => each.channel === channel && each.listener === listener)
    if (found !== undefined) subscriptions.delete(found)
    return original(found?.filtered ?? listener)
  })
  answer<Channel, [store: AsyncLocalStorage<unknown>, transform?: Transform | undefined]>(
    prototype,
    'bindStore',
    (node, [store, transform], channel, original) => {
      if (presentProgram() === undefined) return original(store, transform)
      // Otherwise each use of the channel would enable the store again.
      node.host.process.whenEnded(() => channel.unbindStore(store))
      return original(store, transform && ((message) => (presentNode() === node ? transform(message) : undefined)))
    },
  )
}

/** Node switches a channel to this prototype before it adds the first subscriber. */
function activeChannelPrototype(): object {
  const channel = diagnostics.channel(Symbol('probe'))
  const listener = (): void => {}
  channel.subscribe(listener)
  const prototype = Object.getPrototypeOf(channel) as object
  channel.unsubscribe(listener)
  return prototype
}
