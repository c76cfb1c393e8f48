/**
 * `rollcall/tasks`: long-running work, such as polling or consuming, that is spread over the members and follows them.
 *
 * @packageDocumentation
 */
import { checkArguments } from '../../cluster/options.ts'
import { type CallOptions, type Cluster, RollcallError } from '../../index.ts'
import { checkedKey, closedError, keysOf, settingsOf } from './arguments.ts'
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
 * Keys are strings, unless the task's first parameter has another type. To type `call()`, give the second one the type
 * `TaskContext<Request, Reply>`.
 *
 * Throws `ROLLCALL_OPTIONS` for wrong arguments. Throws `ROLLCALL_STATE` if this member has open tasks of that name, is
 * an observer, or has closed.
 */
export function createTasks<
  Key extends TaskKey = string,
  M = unknown,
  D = unknown,
  P = unknown,
  In = unknown,
  Out = unknown,
>(
  cluster: Cluster<M, D, P>,
  name: string,
  task: Task<Key, In, Out>,
  options: TasksOptions = {},
): Tasks<Key, M, In, Out> {
  const settings = settingsOf(cluster, name, task, options)
  const client = cluster.tasksClient
  const { lifecycle, keepAlive } = client.context
  lifecycle.check('other', 'it can run no tasks')
  if (lifecycle.observes)
    throw new RollcallError(
      'ROLLCALL_STATE',
      'an observer cannot have tasks, because members do not list it; remove the option observe',
    )
  const groups = (client.plugin ??= new Groups(client)) as Groups
  const group = groups.open(name, settings)
  let closed: Promise<void> | undefined
  /** Until then, a cleanup can still make calls. */
  let hasStopped = false

  function close(): Promise<void> {
    if (group.settings === settings) closed = keepAlive(group.close().then(() => void (hasStopped = true)))
    return closed ?? Promise.resolve()
  }

  return {
    get running() {
      return group.runningOf(settings) as readonly Key[]
    },
    set(keys) {
      if (group.settings !== settings) throw closedError(name)
      group.set(keysOf(name, keys))
      if (!groups.isLeaving) groups.calls.serve(name)
    },
    ownerOf(key) {
      checkedKey(name, key)
      const owner = group.settings === settings ? group.ownerOf(key) : undefined
      return owner === undefined ? undefined : cluster.member(owner)
    },
    call(key, ...[data, given = {}]) {
      return groups.calls.call(name, data, () => {
        if (hasStopped) throw closedError(name)
        return { ...checkArguments<CallOptions>('call', given), key: String(checkedKey(name, key)) }
      }) as Promise<Out>
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
