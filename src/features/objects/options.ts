/** Checks the arguments of `createObjects()`. */
import { callable, isObject, number, objectOf, optional, problem, problemList, problemsOf } from '../../input/checks.ts'
import { RollcallError } from '../../index.ts'
import { durationMs, numeric, optionsOf } from '../../input/normalize.ts'
import type { ObjectSettings, ObjectStore } from './types.ts'

export interface Settings<State> extends Pick<ObjectSettings, 'hosts'> {
  /** Undefined on a member that only makes calls. */
  readonly store: ObjectStore<State> | undefined
  readonly staleMs: number
  readonly idleMs: number
  readonly maxLoaded: number
  readonly timeoutMs: number
}

/** It begins the names of its methods, which have at most 64 characters. */
const KIND = /^[A-Za-z][\w-]{0,30}$/
const QUERIES = ['load', 'save', 'version'] as const
const LONGEST_TIMEOUT_MS = 2_147_483_647
/** The most entries of a `Map`. */
const MOST_LOADED = 16_777_216

const OPTIONS = objectOf({
  load: optional(callable),
  save: optional(callable),
  version: optional(callable),
  unload: optional(callable),
  hosts: optional(callable),
  staleMs: optional(number({ whole: false, atLeast: 0, atMost: Infinity })),
  idleMs: optional(number({ whole: false, atLeast: 0, atMost: Infinity })),
  maxLoaded: optional(number({ whole: true, atLeast: 1, atMost: MOST_LOADED })),
  timeoutMs: optional(number({ whole: false, atLeast: 1, atMost: LONGEST_TIMEOUT_MS })),
})

const normalize = optionsOf({ staleMs: durationMs, idleMs: durationMs, maxLoaded: numeric, timeoutMs: durationMs })

/** Throws `ROLLCALL_OPTIONS` with all problems. */
export function settingsOf<State>(cluster: unknown, kind: unknown, given: unknown): Settings<State> {
  const options = normalize(given)
  const problems = problemsOf(options, OPTIONS)
  if (!isObject(cluster) || !('objectsSupport' in cluster)) problems.push('the first argument must be a Cluster')
  if (typeof kind !== 'string' || !KIND.test(kind))
    problems.push(problem('the kind', 'must be a letter, followed by up to 30 letters, digits, _ and -', kind))
  const missing = QUERIES.filter((name) => !isObject(options) || options[name] === undefined)
  const hasStore = missing.length < QUERIES.length
  if (hasStore) for (const name of missing) problems.push(`${name} is missing; pass load, save and version, or none`)
  if (problems.length > 0)
    throw new RollcallError('ROLLCALL_OPTIONS', problemList('the arguments of createObjects() have', problems))

  const checked = options as Partial<Settings<State>>
  const { hosts, staleMs = 0, idleMs = 120_000, maxLoaded = 10_000, timeoutMs = 10_000 } = checked
  return { store: hasStore ? (given as ObjectStore<State>) : undefined, hosts, staleMs, idleMs, maxLoaded, timeoutMs }
}
