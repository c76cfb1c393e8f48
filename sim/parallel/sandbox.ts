/**
 * Jest runs a test in a `vm` context, with its own loader, globals and copy of rollcall. Workers have none of those, and that loader
 * cannot strip types. So a search that starts there is handed to a copy of rollcall which Node itself loads.
 */
import { runInThisContext } from 'node:vm'
import { isError } from '../../src/input/realm.ts'
import { SimulationError } from '../kernel/errors.ts'
import { PropertyError } from '../search/error.ts'
import { testActivity } from '../service/activity.ts'
import { mainProcess } from '../service/main-process.ts'

export const IS_SANDBOXED: boolean = runInThisContext('globalThis') !== globalThis

/** Calls `use` with the exports of that copy of `rollcall/sim`. It sees the test's environment, and its errors get the test's classes. */
export async function outsideSandbox<Exports, Result>(use: (exports: Exports) => Promise<Result>): Promise<Result> {
  const require = mainProcess.getBuiltinModule('node:module').createRequire(import.meta.url)
  using _environment = shareEnvironment()
  try {
    return await use(require('rollcall/sim') as Exports)
  } catch (error) {
    const type = [PropertyError, SimulationError].find(({ name }) => isError(error) && error.name === name)
    throw type === undefined ? error : Object.setPrototypeOf(error, type.prototype)
  } finally {
    testActivity.emit('resume')
  }
}

/** The sandbox's `process.env` is a copy. */
function shareEnvironment(): Disposable {
  const real = mainProcess.env
  const changed = Object.keys({ ...real, ...process.env }).filter((name) => real[name] !== process.env[name])
  const copyFrom = (source: NodeJS.ProcessEnv): void => {
    for (const name of changed) {
      if (source[name] === undefined) delete real[name]
      else real[name] = source[name]
    }
  }
  const before = { ...real }
  copyFrom(process.env)
  return { [Symbol.dispose]: () => copyFrom(before) }
}
