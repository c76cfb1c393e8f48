/** Warns once of each API that escapes the simulation without failing the run. */
import { mainProcess } from '../main-process.ts'
import { presentOwner, runHandler } from '../owner.ts'
import type { Scope } from './apis.ts'
import { type Entry, isCalledByNode } from './caller.ts'
import { findGuards, type Guard } from './guards.ts'

/** By API: its warning. Bound: the names in the simulator's source. */
const warned = new Map<string, string>()

export function warningGuards(scope: Scope): readonly Guard[] {
  return findGuards(scope, 'warn', ({ api, text, entry }) => warnOutside(api, text, entry))
}

/** Warns if a host's code is running. `entry` is the API, if Node may have called it. */
export function warnOutside(api: string, problem: string, entry?: Entry): void {
  const owner = presentOwner()
  if (owner === undefined || warned.has(api) || (entry !== undefined && isCalledByNode({ kind: 'api', entry }))) return
  warnOnce(api, `${owner.name} used ${api}, which ${problem}.`)
}

export function warnOnce(api: string, message: string): void {
  if (warned.has(api)) return
  warned.set(api, message)
  // Outside the host, whose own listeners would get it.
  runHandler(() => mainProcess.emitWarning(message, { code: 'SIMULATION_OUTSIDE' }))
}

/** By warning so far: its API, which may now warn again. A worker leaves it to the test's thread to warn only once. */
export function takeWarnings(): ReadonlyMap<string, string> {
  const apis = new Map([...warned].map(([api, message]) => [message, api]))
  warned.clear()
  return apis
}
