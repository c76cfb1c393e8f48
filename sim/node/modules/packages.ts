/** Finds and reads `package.json` files. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { loaderError } from './errors.ts'

export interface Package {
  readonly directory: string
  readonly name?: unknown
  readonly type?: unknown
  readonly main?: unknown
  readonly exports?: unknown
  readonly imports?: unknown
}

/** By directory. Bound: the packages that programs load. */
const packages = new Map<string, Package>()

/** Without a byte order mark. */
export function readText(path: string): string {
  return readFileSync(path, 'utf8').replace(/^\uFEFF/, '')
}

/** A search through parent directories may leave those that Node's permission model allows. */
function exists(path: string): boolean {
  return process.permission?.has('fs.read', path) !== false && existsSync(path)
}

export function isFile(path: string): boolean {
  return exists(path) && statSync(path).isFile()
}

export function packageAt(directory: string): Package | undefined {
  const path = join(directory, 'package.json')
  if (!packages.has(directory) && exists(path)) {
    try {
      const { name, type, main, exports, imports } = JSON.parse(readText(path)) as Package
      packages.set(directory, { directory, name, type, main, exports: exports ?? undefined, imports })
    } catch (cause) {
      throw Object.assign(loaderError('ERR_INVALID_PACKAGE_CONFIG', `Invalid package config ${path}`), { cause })
    }
  }
  return packages.get(directory)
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
