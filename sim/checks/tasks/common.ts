/** What the two checkers of tasks share. */
import { printed } from '../../../src/input/checks.ts'
import type { TaskGroup } from '../../kernel/task-record.ts'
import type { WatchedLife } from '../checker.ts'

/** Whether the observer's protocol lists the other's present instance. Its service may lag behind, or hide it. */
export function protocolLists(observer: WatchedLife, other: WatchedLife): boolean {
  const { verdict = 'gone', shown } = observer.entries.get(other.name) ?? {}
  return verdict !== 'gone' && shown === other.cluster.self.instance
}

export function keyText({ name }: TaskGroup, key: string): string {
  return `the key ${printed(key)} of ${JSON.stringify(name)}`
}
