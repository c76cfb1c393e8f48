/**
 * Gives each simulated process fresh ES and CommonJS modules.
 *
 * Node's own loader never frees an ES module, and compiles each instance again. This one compiles each file to a function once, loads
 * synchronously, and lets the instances be collected with their process.
 */
import { fileURLToPath } from 'node:url'
import type { SimulatedNode } from '../answers.ts'
import { loaderError } from './errors.ts'
import { ProgramLoader } from './program-loader.ts'
import { resolveRequire } from './resolve.ts'
import { warnOfStartOptions } from './start-options.ts'

/** Runs `entry` as the main module of a process, and resolves with its exports. Must be called as that process. Takes no virtual time. */
export async function loadProgram(
  node: SimulatedNode,
  entry: URL,
  onTopLevelAwait: () => void,
): Promise<Record<string, unknown>> {
  warnOfStartOptions(node)
  const loader = new ProgramLoader(node, resolveEntry(fileURLToPath(entry)))
  // Outside a microtask, so that the ticks of a CommonJS entry run before its promises, as in Node.
  return new Promise((resolve) => process.nextTick(() => resolve(loader.runMain(onTopLevelAwait))))
}

function resolveEntry(path: string): string {
  try {
    return resolveRequire(path, path)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw cause
    throw Object.assign(
      loaderError('ERR_MODULE_NOT_FOUND', `Cannot find the entry file ${path}: check the path, or build it first`),
      { cause },
    )
  }
}
