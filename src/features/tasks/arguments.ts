/** Checks the arguments of `createTasks()` and of its handle. Each check throws `ROLLCALL_OPTIONS`. */
import {
  callable,
  isObject,
  isThenable,
  number,
  objectOf,
  optional,
  problem,
  problemList,
  problemsOf,
  single,
} from '../../input/checks.ts'
import { RollcallError } from '../../index.ts'
import { numeric, optionsOf } from '../../input/normalize.ts'
import { nameFault } from '../../wire/text.ts'
import { KEYS_LIMIT } from './keys.ts'
import { isWeight } from './loads.ts'
import type { Task, TaskKey } from './types.ts'

/** Also identifies a handle. */
export interface Settings {
  readonly task: Task<TaskKey>
  readonly minHosts: number
  readonly weight: number
}

const OPTIONS = objectOf({
  minHosts: optional(number({ whole: true, atLeast: 1, atMost: 65_536 })),
  weight: optional(single((value) => (isWeight(value) ? undefined : 'must be a positive number'))),
})
const normalize = optionsOf({ minHosts: numeric, weight: numeric })

export function settingsOf(cluster: unknown, name: unknown, task: unknown, given: unknown): Settings {
  const options = normalize(given)
  const problems = problemsOf(options, OPTIONS)
  if (!isObject(cluster) || !('tasksClient' in cluster)) problems.push('the first argument must be a Cluster')
  single(nameFault)(name, 'the name', problems)
  callable(task, 'the task', problems)
  if (problems.length > 0)
    throw new RollcallError('ROLLCALL_OPTIONS', problemList('the arguments of createTasks() have', problems))
  const { minHosts = 1, weight = 1 } = options as Partial<Settings>
  return { task: task as Settings['task'], minHosts, weight }
}

/** A copy. An endless iterable is refused too. */
export function keysOf(name: string, given: unknown): readonly TaskKey[] {
  const of = `of the tasks ${JSON.stringify(name)}`
  if (!isIterable(given)) {
    const hint = isThenable(given) ? ', not a promise: await it' : ', such as [key]'
    throw new RollcallError(
      'ROLLCALL_OPTIONS',
      problem(`the keys ${of}`, `must be an array or another iterable${hint}`, given),
    )
  }
  const keys: TaskKey[] = []
  for (const key of given) {
    if (keys.push(checkedKey(name, key)) > KEYS_LIMIT)
      throw new RollcallError(
        'ROLLCALL_OPTIONS',
        `there are over ${KEYS_LIMIT} keys ${of}; let each task do the work of several`,
      )
  }
  return keys
}

export function checkedKey(name: string, key: unknown): TaskKey {
  if (typeof key === 'string' || Number.isFinite(key)) return key as TaskKey
  throw new RollcallError(
    'ROLLCALL_OPTIONS',
    problem(`a key of the tasks ${JSON.stringify(name)}`, 'must be a string or a finite number', key),
  )
}

export function closedError(name: string): RollcallError {
  return new RollcallError(
    'ROLLCALL_STATE',
    `the tasks ${JSON.stringify(name)} are closed; stop using them before close(), or call createTasks() again`,
  )
}

/** Text and bytes are iterable too, but are no list of keys. */
function isIterable(value: unknown): value is Iterable<unknown> {
  if (typeof value !== 'object' || value === null || value instanceof String || Buffer.isBuffer(value)) return false
  return typeof (value as Partial<Iterable<unknown>>)[Symbol.iterator] === 'function'
}
