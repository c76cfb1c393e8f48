/** Keeps what the test has put on `globalThis` from programs. Otherwise all hosts would share it, across partitions and crashes. */
import { mayWarn, warnOnce } from '../../service/guard/warn.ts'
import { runHandler } from '../../service/owner.ts'

/** Those of Node, of the test runner and of its setup files. */
const FIRST_GLOBALS: ReadonlySet<string | symbol> = new Set(Reflect.ownKeys(globalThis))

/** A function stays visible, since it is usually a polyfill or a mock. */
export function isGlobalOfTest(key: string | symbol): boolean {
  if (FIRST_GLOBALS.has(key)) return false
  const value: unknown = runHandler(() => Reflect.get(globalThis, key))
  return value !== undefined && typeof value !== 'function'
}

/** Call it when a program looks for a global that is not among its `own`. One that goes on to create it has missed nothing. */
export function warnIfMissed(own: object, key: string | symbol): void {
  if (typeof key === 'symbol' || !isGlobalOfTest(key)) return
  void Promise.resolve().then(() => {
    if (Object.hasOwn(own, key) || !mayWarn(`global ${key}`)) return
    warnOnce(
      `global ${key}`,
      `A program found no globalThis.${key}, since hosts do not share the test's memory. ` +
        'Export the value from the program, or make the global a function.',
    )
  })
}
