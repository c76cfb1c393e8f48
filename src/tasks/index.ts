/**
 * `rollcall/tasks`: long-running work, such as polling or consuming, that is spread over the members and follows them.
 *
 * @packageDocumentation
 */
import { type Cluster, RollcallError } from '../index.ts'
import { checkedKey, keysOf, settingsOf } from './arguments.ts'
import { Groups } from './groups.ts'
import type { Task, TaskKey, Tasks, TasksOptions } from './types.ts'

export type { Task, TaskContext, TaskKey, Tasks, TasksOptions } from './types.ts'

/**
 * Runs a task for each key, on one of the members that have set it. A key moves only once its task has stopped. It is
 * no lock: in a partition, each side runs all keys.
 *
 * ```ts
 * const polls = createTasks(cluster, 'poll', async (url, { signal }) => {
 *   while (true) await check(url, signal)
 * })
 * polls.set(urls) // the whole list, on every host
 * ```
 *
 * Keys are strings, unless the task's first parameter has another type.
 *
 * Throws `ROLLCALL_OPTIONS` for wrong arguments. Throws `ROLLCALL_STATE` if this member has open tasks of that name, is
 * an observer, or has closed.
 */
export function createTasks<Key extends TaskKey = string, M = unknown, D = unknown, P = unknown>(
  cluster: Cluster<M, D, P>,
  name: string,
  task: Task<Key>,
  options: TasksOptions = {},
): Tasks<Key, M> {
  const settings = settingsOf(cluster, name, task, options)
  const client = cluster.tasksClient
  const { lifecycle, keepAlive } = client.context
  lifecycle.check('other', 'it can run no tasks')
  if (lifecycle.observes)
    throw new RollcallError(
      'ROLLCALL_STATE',
      'an observer cannot have tasks, because members do not list it; remove the option observe',
    )
  const group = ((client.plugin ??= new Groups(client.context)) as Groups).open(name, settings)
  let closed: Promise<void> | undefined

  function close(): Promise<void> {
    if (group.settings === settings) closed = keepAlive(group.close())
    return closed ?? Promise.resolve()
  }

  return {
    get running() {
      return group.runningOf(settings) as readonly Key[]
    },
    set(keys) {
      if (group.settings !== settings)
        throw new RollcallError(
          'ROLLCALL_STATE',
          `the tasks ${JSON.stringify(name)} are closed; call createTasks() again`,
        )
      group.set(keysOf(name, keys))
    },
    ownerOf(key) {
      checkedKey(name, key)
      const owner = group.settings === settings ? group.ownerOf(key) : undefined
      return owner === undefined ? undefined : cluster.member(owner)
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
