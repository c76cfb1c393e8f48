/** Warns once of each API that escapes the simulation without failing the run. */
import { withoutSecrets } from '../../kernel/secrets.ts'
import { mainProcess } from '../main-process.ts'
import { presentOwner, runHandler } from '../owner.ts'
import { callingPackages, type Entry, isCalledByNode, packageNote } from './caller.ts'

const MAX_FORWARDED = 200

/** By API: its warning. Bound: the names in the simulator's source for each installed package, and `MAX_FORWARDED`. */
const warned = new Map<string, string>()

/** Warns if a host's code is running. `entry` is the API, if Node may have called it. */
export function warnOutside(api: string, problem: string, entry?: Entry): void {
  const owner = presentOwner()
  if (owner === undefined || warned.has(api) || (entry !== undefined && isCalledByNode({ kind: 'api', entry }))) return
  warnOnce(api, `${owner.name} used ${api}, which ${problem}${packageNote(callingPackages())}.`)
}

export function warnOnce(api: string, message: string): void {
  if (warned.has(api)) return
  const text = withoutSecrets(message)
  warned.set(api, text)
  // Outside the host, whose own listeners would get it.
  runHandler(() => mainProcess.emitWarning(text, { code: 'SIMULATION_OUTSIDE' }))
}

/** For warnings whose keys come from the user's code: whether this one is new and within the bound. */
export function mayWarn(key: string): boolean {
  return warned.size < MAX_FORWARDED && !warned.has(key)
}

export function warnUnpatched(api: string): void {
  warnOnce(
    `unpatched ${api}`,
    `The simulator cannot replace ${api}, which is read-only in this process (Node ${process.version}). Hosts get the real one, ` +
      'so a run that uses it may not repeat. Import the simulator before any code that freezes it, or use another version of Node.',
  )
}

/** Passes on a warning in which a program, such as a backend, reports its own limits with the simulator's code. */
export function forwardWarning(warning: unknown): void {
  const { code, message } = Object(warning) as NodeJS.ErrnoException
  if (code === 'SIMULATION_OUTSIDE' && mayWarn(message)) warnOnce(message, message)
}

/** By warning so far: its API, which may now warn again. A worker leaves it to the test's thread to warn only once. */
export function takeWarnings(): ReadonlyMap<string, string> {
  const apis = new Map([...warned].map(([api, message]) => [message, api]))
  warned.clear()
  return apis
}
