/** Reads one configuration file, and finds those that it extends, as `tsc` does. */
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { isPlainObject } from '../../../src/input/realm.ts'
import { decodeText } from '../../../src/input/text.ts'
import { NodeModule } from '../realms.ts'
import { loaderError } from './errors.ts'
import { isFile, readBytes, realPath } from './file-view.ts'
import { ancestors, packageAt } from './packages.ts'

export interface CompilerOptions {
  readonly [name: string]: unknown
  readonly target?: string
  /** Absolute, once the bases are merged. */
  readonly baseUrl?: string
  readonly paths?: Readonly<Record<string, readonly string[]>>
  /** The directory of the file that sets `paths`. */
  readonly pathsBasePath?: string
}

export interface FileLists {
  readonly files?: readonly string[] | undefined
  readonly include?: readonly string[] | undefined
  readonly exclude?: readonly string[] | undefined
}

/** Its paths have forward slashes. An option may be null. */
export interface Config extends FileLists {
  readonly extends: readonly string[]
  readonly compilerOptions: CompilerOptions
  readonly references: readonly string[]
}

const STRING_OR_IGNORED = /("(?:\\.|[^"\\])*")|\/\/.*|\/\*[^]*?\*\/|[^\S \t\r\n]/g
const STRING_OR_TRAILING_COMMA = /("(?:\\.|[^"\\])*")|,(?=\s*[\]}])/g

export function readConfig(path: string): Config {
  try {
    return configOf(parse(decodeText(readBytes(path))))
  } catch (cause) {
    throw invalidConfig(path, (cause as Error).message)
  }
}

/** Blanks replace comments, trailing commas and unusual spaces, so that an error has the right line. */
function parse(text: string): unknown {
  const blanked = (match: string, string?: string): string => string ?? match.replaceAll(/[^\n]/g, ' ')
  const json = text.replace(STRING_OR_IGNORED, blanked).replace(STRING_OR_TRAILING_COMMA, blanked)
  return json.trim() === '' ? {} : JSON.parse(json)
}

function configOf(json: unknown): Config {
  const { extends: bases, compilerOptions, files, include, exclude, references } = objectOf(json, 'its content')
  const options = objectOf(compilerOptions ?? {}, 'compilerOptions')
  const { baseUrl = null, paths = null } = options
  const aliases = Object.entries(objectOf(paths ?? {}, 'paths'))
  return {
    extends: pathsOf(bases, 'extends') ?? [],
    compilerOptions: {
      ...options,
      ...(baseUrl !== null && { baseUrl: pathOf(baseUrl, 'baseUrl') }),
      ...(paths !== null && {
        paths: Object.fromEntries(aliases.map(([alias, targets]) => [alias, pathsOf(targets, 'paths') ?? []])),
      }),
    },
    files: pathsOf(files, 'files'),
    include: pathsOf(include, 'include'),
    exclude: pathsOf(exclude, 'exclude'),
    references: [references].flat().flatMap((reference) => pathsOf(Object(reference).path, 'references') ?? []),
  }
}

function objectOf(value: unknown, name: string): Readonly<Record<string, unknown>> {
  if (!isPlainObject(value)) throw new TypeError(`${name} must be an object`)
  return value
}

function pathsOf(value: unknown, name: string): string[] | undefined {
  if (value === undefined || value === null) return undefined
  return [value]
    .flat()
    .filter((each) => each !== null)
    .map((each) => pathOf(each, name))
}

function pathOf(value: unknown, name: string): string {
  if (typeof value !== 'string') throw new TypeError(`${name} has ${JSON.stringify(value)} in place of a path`)
  return value.replaceAll('\\', '/')
}

export function locateBase(base: string, path: string): string {
  const found =
    isAbsolute(base) || /^\.\.?(?:\/|$)/.test(base)
      ? formsOf(resolve(dirname(path), base)).find(isFile)
      : inPackage(base, path)
  if (found === undefined) throw invalidConfig(path, `cannot find '${base}', which it extends`)
  return found
}

function formsOf(base: string): string[] {
  return [base, `${base}.json`, `${base}/tsconfig.json`]
}

/** A package names its configuration in `exports`, or else in the field `tsconfig`. */
function inPackage(base: string, path: string): string | undefined {
  for (const ancestor of ancestors(path)) {
    const { directory = '', tsconfig } = packageAt(join(ancestor, 'node_modules', base)) ?? {}
    const named = typeof tsconfig === 'string' ? formsOf(resolve(directory, tsconfig)).find(isFile) : undefined
    if (named !== undefined) return realPath(named)
  }
  for (const specifier of formsOf(base)) {
    try {
      const found = NodeModule.createRequire(path).resolve(specifier)
      if (/\.jsonc?$/.test(found)) return found
    } catch {
      // The next form may exist.
    }
  }
  return undefined
}

export function invalidConfig(path: string, problem: string): Error {
  return loaderError('ERR_INVALID_TSCONFIG', `Invalid ${path}: ${problem}`)
}
