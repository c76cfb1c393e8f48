/** Finds and reads `package.json` files. */
import { basename, dirname, join } from 'node:path'
import { loaderError } from './errors.ts'
import { exists, isWritten, readText } from './file-view.ts'

export interface Package {
  readonly directory: string
  readonly name?: unknown
  readonly type?: unknown
  readonly main?: unknown
  readonly exports?: unknown
  readonly imports?: unknown
  readonly tsconfig?: unknown
}

/** By directory. Bound: the packages that programs load. */
const packages = new Map<string, Package>()

export function packageAt(directory: string): Package | undefined {
  const path = join(directory, 'package.json')
  if (isWritten(path)) return exists(path) ? readPackage(path) : undefined
  if (!packages.has(directory) && exists(path)) packages.set(directory, readPackage(path))
  return packages.get(directory)
}

function readPackage(path: string): Package {
  try {
    const { name, type, main, exports, imports, tsconfig } = JSON.parse(readText(path)) as Package
    return { directory: dirname(path), name, type, main, exports: exports ?? undefined, imports, tsconfig }
  } catch (cause) {
    throw Object.assign(loaderError('ERR_INVALID_PACKAGE_CONFIG', `Invalid package config ${path}`), { cause })
  }
}

/** The directories that contain `path`, nearest first. */
export function* ancestors(path: string): Generator<string> {
  for (let child = path; dirname(child) !== child; child = dirname(child)) yield dirname(child)
}

/** The package that a file belongs to. */
export function packageScope(path: string): Package | undefined {
  for (const directory of ancestors(path)) {
    if (basename(directory) === 'node_modules') break
    const found = packageAt(directory)
    if (found !== undefined) return found
  }
  return undefined
}
