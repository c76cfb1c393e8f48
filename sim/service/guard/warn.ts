/** Warns once of each API that escapes the simulation without failing the run. */
import { mainProcess } from '../main-process.ts'
import { presentOwner, runHandler } from '../owner.ts'
import { type Entry, isCalledByNode } from './caller.ts'

/** Bound: the names in the simulator's source. */
const warned = new Set<string>()

/** Warns if a host's code is running. `entry` is the API, if Node may have called it. */
export function warnOutside(api: string, problem: string, entry?: Entry): void {
  const owner = presentOwner()
  if (owner === undefined || warned.has(api) || (entry !== undefined && isCalledByNode(entry))) return
  warned.add(api)
  // Outside the host, whose own listeners would get it.
  runHandler(() =>
    mainProcess.emitWarning(`${owner.name} used ${api}, which ${problem}.`, { code: 'SIMULATION_OUTSIDE' }),
  )
}
