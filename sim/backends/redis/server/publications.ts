/** Counts what each client publishes. A script's own reply does not show that nobody received its message. */
import type { Definition, Executor, Session } from './core.ts'

interface Counts {
  readonly published: number
  readonly delivered: number
}

const bySession = new WeakMap<Session, Counts>()

export function countPublications(executor: Executor): void {
  for (const name of ['publish', 'spublish']) {
    const definition = executor.getCommandDefinition(name) as Definition<unknown>
    const execute = definition.execute.bind(definition)
    definition.execute = (args, context) => {
      const result = execute(args, context)
      const { published = 0, delivered = 0 } = bySession.get(context.session) ?? {}
      bySession.set(context.session, { published: published + 1, delivered: delivered + Number(result.value?.value) })
      return result
    }
  }
}

/** Must be called after each command. Returns what to add to its reply, if anything. */
export function takePublicationNote(session: Session, command: string): string {
  const counts = bySession.get(session)
  bySession.delete(session)
  if (counts === undefined || command.endsWith('PUBLISH')) return ''
  return ` (published ${counts.published}, delivered ${counts.delivered})`
}
