/** Runs a measurement in namespaces of its own, so that several can use the same addresses at once. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { launchNode, nextMessage } from '../../processes/launch.ts'
import { UNSHARE } from '../comparison/linux.ts'
import { obstacle } from '../hosts/namespaces.ts'
import type { Measurements } from './run.ts'

export function assertCanRun(proxies: readonly ('haproxy' | 'nginx')[]): void {
  const missing = proxies.filter((proxy) => spawnSync(proxy, ['-v']).status !== 0)
  const problem = missing.length > 0 ? `it needs ${missing.join(' and ')} on the PATH` : obstacle()
  assert(problem === undefined, `This check cannot run: ${problem}`)
}

export function runIsolated<Name extends keyof Measurements>(
  name: Name,
  ...args: Parameters<Measurements[Name]>
): Promise<Awaited<ReturnType<Measurements[Name]>>> {
  const script = fileURLToPath(new URL('run.js', import.meta.url))
  return nextMessage(launchNode(script, [name, JSON.stringify(args)], { wrapper: UNSHARE }))
}
