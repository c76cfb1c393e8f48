/**
 * Ways out of a simulation that `async_hooks` reports too late or not at all. They are refused before they have an effect, with or
 * without `rollcall/sim/node`.
 */
import childProcess from 'node:child_process'
import crypto from 'node:crypto'
import workerThreads from 'node:worker_threads'
import type { Entry } from './guard/caller.ts'

/** Functions or classes of `holder`, and what a service that calls one has used, as a noun phrase. */
export type Escape = readonly [holder: object, names: readonly string[], what: string]

/** The prototype of `crypto.subtle`. */
export const SUBTLE: object = Object.getPrototypeOf(crypto.subtle) as object
export const SUBTLE_METHODS: readonly string[] = Object.keys(SUBTLE)

/** `rollcall/sim/node` simulates this one. Importing and exporting keys need not use the thread pool, so the hook judges those. */
export const WEB_CRYPTO: Escape = [
  SUBTLE,
  SUBTLE_METHODS.filter((name) => !name.endsWith('portKey')),
  'cryptography outside the run',
]

export const PROCESSES_AND_THREADS: readonly Escape[] = [
  [childProcess, ['exec', 'execFile', 'execFileSync', 'execSync', 'fork', 'spawn', 'spawnSync'], 'a real process'],
  // These two also stop code that took its reference to one of the above before it was patched.
  [childProcess.ChildProcess.prototype, ['spawn'], 'a real process'],
  [synchronousSpawner(), ['spawn'], 'a real process'],
  [workerThreads, ['Worker'], "a real thread (if it is pino's, log to stdout without a transport)"],
]

function synchronousSpawner(): object {
  const { noDeprecation } = process
  // With --pending-deprecation, the user would be warned of a call that is not theirs.
  Reflect.set(process, 'noDeprecation', true)
  try {
    return (process as unknown as { binding(name: string): object }).binding('spawn_sync')
  } catch {
    // Node's permission model denies access to bindings.
    return {}
  } finally {
    Reflect.set(process, 'noDeprecation', noDeprecation)
  }
}

/** The same function or class, except that `check` sees the arguments first and may throw. */
export function checked(original: object, check: (given: readonly unknown[], entry: Entry) => void): object {
  function apply(target: () => unknown, self: unknown, given: unknown[]): unknown {
    check(given, apply)
    return Reflect.apply(target, self, given)
  }
  function construct(target: () => unknown, given: unknown[], maker: () => unknown): object {
    check(given, construct)
    return Reflect.construct(target, given, maker) as object
  }
  return new Proxy(original as () => unknown, { apply, construct })
}
