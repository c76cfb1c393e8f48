/** Checks the arguments of `pool()` and `run()`. */
import {
  abortSignal,
  callable,
  number,
  objectOf,
  optional,
  problemsOf,
  refused,
  required,
  single,
} from '../../input/checks.ts'
import { durationMs, optionsOf } from '../../input/normalize.ts'
import { fixedWord } from '../../input/text.ts'
import { nameFault } from '../../wire/text.ts'
import type { PoolName } from './errors.ts'
import type { PoolOptions, PoolRunOptions } from './types.ts'

export const DEFAULT_TIMEOUT_MS = 10_000
const LONGEST_TIMEOUT_MS = 2_147_483_647

export type PoolSettings<M, Client> = Omit<PoolOptions<M, Client>, 'timeoutMs' | 'keepFailedMs'> & {
  readonly timeoutMs: number
  readonly keepFailedMs: number
}
export type RunSettings = Omit<PoolRunOptions, 'timeoutMs'> & { readonly timeoutMs?: number | undefined }

const timeout = single((value) => {
  const isValid = typeof value === 'number' && value >= 1 && (value <= LONGEST_TIMEOUT_MS || value === Infinity)
  return isValid ? undefined : `must be a number from 1 to ${LONGEST_TIMEOUT_MS}, or Infinity`
})

const retry = single((value) =>
  typeof value === 'boolean' || typeof value === 'function' ? undefined : 'must be true, false or a function',
)

const key = single((value) =>
  typeof value === 'string' || typeof value === 'bigint' || Number.isFinite(value)
    ? undefined
    : 'must be a string, a finite number or a bigint',
)

const POOL_OPTIONS = objectOf({
  name: optional(single(nameFault)),
  endpoint: required(callable),
  open: optional(callable),
  close: optional(callable),
  check: optional(callable),
  weight: optional(callable),
  timeoutMs: optional(timeout),
  keepFailedMs: optional(number({ whole: false, atLeast: 0, atMost: LONGEST_TIMEOUT_MS })),
})

const RUN_OPTIONS = objectOf({
  retry: optional(retry),
  key: optional(key),
  timeoutMs: optional(timeout),
  signal: optional(abortSignal),
})

function durationOrInfinity(value: unknown): unknown {
  return fixedWord(value, ['Infinity']) === 'Infinity' ? Infinity : durationMs(value)
}

const normalizePool = optionsOf({ name: (name) => name, timeoutMs: durationOrInfinity, keepFailedMs: durationMs })
const normalizeRun = optionsOf({ timeoutMs: durationOrInfinity })

/** Throws `ROLLCALL_OPTIONS` with all problems. */
export function poolSettings<M, Client>(given: PoolOptions<M, Client>): PoolSettings<M, Client> {
  const options = normalizePool(given) as Partial<PoolSettings<M, Client>> & Pick<PoolOptions<M, Client>, 'endpoint'>
  const problems = problemsOf(options, POOL_OPTIONS)
  if (problems.length > 0) throw refused(problems, ' of pool()')
  const { name, endpoint, open, close, check, weight, timeoutMs = DEFAULT_TIMEOUT_MS, keepFailedMs = 0 } = options
  return { name, endpoint, open, close, check, weight, timeoutMs, keepFailedMs }
}

/** Throws `ROLLCALL_OPTIONS` with all problems. */
export function runSettings(pool: PoolName, call: unknown, given: PoolRunOptions = {}): RunSettings {
  const options = normalizeRun(given) as RunSettings
  const problems = problemsOf(options, RUN_OPTIONS)
  callable(call, 'the first argument', problems)
  if (problems.length > 0)
    throw refused(problems, pool === undefined ? ' of run()' : ` of run() in the pool ${JSON.stringify(pool)}`)
  // A copy, because the caller may change its object while the call is open.
  return { retry: options.retry, key: options.key, timeoutMs: options.timeoutMs, signal: options.signal }
}
