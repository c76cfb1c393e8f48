/** Finds and loads the tools that a project has installed. */
import { resolve } from 'node:path'
import { NodeModule } from '../realms.ts'

/** Looks from the file `path`, and then from the working directory: a workspace may have its tools only where the tests run. */
export function findInstalled(name: string, path: string): string | undefined {
  for (const parent of [path, resolve('package.json')]) {
    try {
      return NodeModule.createRequire(parent).resolve(name)
    } catch {
      // Not installed there.
    }
  }
  return undefined
}

export function loadInstalled<Exports>(path: string): Exports {
  return NodeModule.createRequire(path)(path) as Exports
}

/** Node's permission model may forbid a compiler's thread or process. */
export function isPermitted(...scopes: readonly string[]): boolean {
  return scopes.every((scope) => process.permission?.has(scope) !== false)
}
