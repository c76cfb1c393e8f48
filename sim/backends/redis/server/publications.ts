/** Reports each published message to its client's connection. A script's own reply does not show that nobody received it. */
import type { Definition, Executor, Result, Session } from './core.ts'

type Listener = (name: string, args: readonly Buffer[], result: Result) => void

const listeners = new WeakMap<Session, Listener>()

export function onPublish(session: Session, listener: Listener): void {
  listeners.set(session, listener)
}

export function reportPublications(executor: Executor): void {
  for (const name of ['publish', 'spublish']) {
    const definition = executor.getCommandDefinition(name) as Definition<{ channel: Buffer; message: Buffer }>
    const execute = definition.execute.bind(definition)
    definition.execute = (args, context) => {
      const result = execute(args, context)
      listeners.get(context.session)?.(name.toUpperCase(), [args.channel, args.message], result)
      return result
    }
  }
}
