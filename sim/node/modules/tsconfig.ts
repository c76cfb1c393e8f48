/** Finds and reads the `tsconfig.json` of a TypeScript file. */
import { dirname, join, resolve, sep } from 'node:path'
import { NodeModule } from '../realms.ts'
import { loaderError } from './errors.ts'
import { isFile, isWritten, readText, throughLayer } from './file-view.ts'
import { ancestors } from './packages.ts'

export interface CompilerOptions {
  readonly [name: string]: unknown
  /** Absolute. */
  readonly baseUrl?: string
  readonly paths?: Readonly<Record<string, readonly string[]>>
  /** The directory of the file that sets `paths`. */
  readonly pathsBasePath?: string
}

interface Config {
  readonly extends?: string | readonly string[]
  readonly compilerOptions?: CompilerOptions
}

const STRING_OR_COMMENT = /("(?:\\.|[^"\\])*")|\/\/.*|\/\*[^]*?\*\//g
const STRING_OR_TRAILING_COMMA = /("(?:\\.|[^"\\])*")|,(?=\s*[\]}])/g

/** By path. Bound: the projects that programs are in. */
const configs = new Map<string, CompilerOptions>()

/** Those of the nearest configuration, with what it extends. That of an installed package may extend what is not installed. */
export function compilerOptionsFor(path: string): CompilerOptions {
  if (path.includes(`${sep}node_modules${sep}`)) return {}
  const config = [...ancestors(path)].map((directory) => join(directory, 'tsconfig.json')).find(isFile)
  if (config === undefined) return {}
  if (isWritten(config)) return readOptions(config, [])
  const options = configs.get(config) ?? throughLayer(undefined, () => readOptions(config, []))
  configs.set(config, options)
  return options
}

function readOptions(path: string, extending: readonly string[]): CompilerOptions {
  if (extending.includes(path)) throw invalid(path, 'it extends itself')
  const { extends: bases = [], compilerOptions: own = {} } = parse(path)
  return Object.assign(
    {},
    ...[bases].flat().map((base) => readOptions(locateBase(base, path), [...extending, path])),
    own,
    own.baseUrl !== undefined && { baseUrl: resolve(dirname(path), own.baseUrl) },
    own.paths !== undefined && { pathsBasePath: dirname(path) },
  ) as CompilerOptions
}

function parse(path: string): Config {
  try {
    const json = readText(path).replace(STRING_OR_COMMENT, '$1').replace(STRING_OR_TRAILING_COMMA, '$1')
    return JSON.parse(json.trim() || '{}') as Config
  } catch (cause) {
    throw invalid(path, (cause as Error).message)
  }
}

function locateBase(base: string, path: string): string {
  for (const specifier of [base, `${base}.json`, `${base}/tsconfig.json`]) {
    try {
      const found = NodeModule.createRequire(path).resolve(specifier)
      if (found.endsWith('.json')) return found
    } catch {
      // The next form may exist.
    }
  }
  throw invalid(path, `cannot find '${base}', which it extends`)
}

function invalid(path: string, problem: string): Error {
  return loaderError('ERR_INVALID_TSCONFIG', `Invalid ${path}: ${problem}`)
}
