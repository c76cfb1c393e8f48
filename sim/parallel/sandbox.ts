/**
 * Jest runs a test in a `vm` context, with its own loader, globals and copy of rollcall. Workers have none of those, and that loader
 * cannot strip types. So a search that starts there is handed to a copy of rollcall which Node itself loads.
 */
import { runInThisContext } from 'node:vm'
import { isError } from '../../src/input/realm.ts'
import { SimulationError } from '../kernel/errors.ts'
import { PropertyError } from '../search/error.ts'
import { mainProcess } from '../service/main-process.ts'
import { untilTestFileEnds } from '../service/test-file.ts'
import { claimUncaught } from '../service/uncaught.ts'
import { shareEnvironment } from './shared-environment.ts'

export const IS_SANDBOXED: boolean = runInThisContext('globalThis') !== globalThis

/**
 * Calls `use` with the exports of that copy of `rollcall/sim`, and a signal for the end of the test file. The copy sees the test's
 * environment, and its errors get the test's classes.
 */
export function outsideSandbox<Exports, Result>(
  use: (exports: Exports, fileEnd: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const require = mainProcess.getBuiltinModule('node:module').createRequire(import.meta.url)
  return untilTestFileEnds(async (ended) => {
    const fileEnd = new AbortController()
    void ended.then(() => fileEnd.abort())
    const stops = [shareEnvironment(), claimUncaught()]
    try {
      return await use(require('rollcall/sim') as Exports, fileEnd.signal)
    } catch (error) {
      const type = [PropertyError, SimulationError].find(({ name }) => isError(error) && error.name === name)
      throw type === undefined ? error : Object.setPrototypeOf(error, type.prototype)
    } finally {
      for (const stop of stops) stop()
    }
  })
}
