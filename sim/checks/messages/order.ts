/** One process's direct messages arrive in the order of their calls, and so do its topic messages. */
import type { Checker } from '../checker.ts'
import { describeMessage, type TrackedMessage } from './events.ts'
import { Routes } from './routes.ts'

export function orderChecker(): Checker {
  const latest = new Routes<{ direct?: TrackedMessage; topic?: TrackedMessage }>(() => ({}))
  return {
    name: 'order',
    observe(life, event, world) {
      if (event.type !== 'received' || event.message.call === 'broadcast') return undefined
      const { message } = event
      const sender = world.lifeOf(message.from.instance)
      if (sender === undefined) return undefined
      const route = latest.open(sender, life)
      const channel = message.call === 'publish' ? 'topic' : 'direct'
      const previous = route[channel] ?? message
      route[channel] = message
      return previous.id > message.id
        ? `${describeMessage(message)} arrived after ${describeMessage(previous)}`
        : undefined
    },
  }
}
