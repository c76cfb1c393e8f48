/** The specifiers that TypeScript accepts beyond Node's: `./a.js` for `a.ts`, no extension, a directory, `paths` and `baseUrl`. */
import { isBuiltin } from 'node:module'
import { dirname, extname, isAbsolute, join, resolve, sep } from 'node:path'
import { isFile, realPath } from './file-view.ts'
import { compilerOptionsFor } from './tsconfig.ts'

const SOURCE_EXTENSIONS: Readonly<Record<string, readonly string[]>> = {
  '.js': ['.ts', '.tsx'],
  '.jsx': ['.tsx'],
  '.mjs': ['.mts'],
  '.cjs': ['.cts'],
}
const IMPLICIT_EXTENSIONS = ['.ts', '.tsx', '.js', '.json']
const NOT_FOUND = /MODULE_NOT_FOUND|PATH_NOT_EXPORTED|IMPORT_NOT_DEFINED/

export function isTypeScript(path: string): boolean {
  return /\.(?:[cm]?ts|tsx)$/.test(path)
}

export function isPathSpecifier(specifier: string): boolean {
  return isAbsolute(specifier) || /^\.\.?(?:\/|$)/.test(specifier)
}

/** The TypeScript files that would be compiled to `path`. */
export function sourcesOf(path: string): string[] {
  const extension = extname(path)
  return (SOURCE_EXTENSIONS[extension] ?? []).map((source) => path.slice(0, -extension.length) + source)
}

/** Returns a real path, or undefined if Node's rules apply. */
export function resolveFromTypeScript(specifier: string, parentPath: string): string | undefined {
  if (!isTypeScript(parentPath) || isBuiltin(specifier)) return undefined
  const base = dirname(parentPath)
  const targets = isPathSpecifier(specifier)
    ? [resolve(base, specifier) + (/(?:^|\/)\.{0,2}$/.test(specifier) ? sep : '')]
    : aliases(specifier, parentPath)
  return targets.map(sourceFile).find((found) => found !== undefined)
}

/** The real path of the file that TypeScript means by `path`. A source wins over its output, which may be stale. */
export function sourceFile(path: string): string | undefined {
  const found = [
    ...sourcesOf(path),
    path,
    ...[path, join(path, 'index')].flatMap((stem) => IMPLICIT_EXTENSIONS.map((implicit) => stem + implicit)),
  ].find(isFile)
  return found && realPath(found)
}

/**
 * These options only guide the type checker, so the compiled program finds its files without them, and so does a simulated one.
 * If it finds none, its error names those that are set.
 */
export function withUnappliedOptions<Failure>(error: Failure, specifier: string, parentPath: string): Failure {
  const { code = '' } = error as NodeJS.ErrnoException
  if (!isTypeScript(parentPath) || !NOT_FOUND.test(code)) return error
  const project = compilerOptionsFor(parentPath) ?? {}
  const remedies = {
    moduleSuffixes: 'import the file by its full name',
    ...(isPathSpecifier(specifier)
      ? { rootDirs: 'import the file by its real path' }
      : { customConditions: 'build the package, or start the test with node --conditions' }),
  }
  for (const [name, remedy] of Object.entries(remedies)) {
    const note = `\nLike Node, the simulator ignores ${name} in tsconfig.json. If the import relies on it, ${remedy}.`
    if (project[name] !== undefined) (error as Error).message += note
  }
  return error
}

/** An exact entry of `paths` wins, and then the longest prefix. */
function aliases(specifier: string, parentPath: string): string[] {
  const { paths = {}, baseUrl, pathsBasePath = '' } = compilerOptionsFor(parentPath) ?? {}
  const inBase = (target: string): string => resolve(baseUrl ?? pathsBasePath, target)
  if (Object.hasOwn(paths, specifier)) return paths[specifier]?.map(inBase) ?? []
  for (const [pattern, targets] of Object.entries(paths).sort(
    ([one], [other]) => other.indexOf('*') - one.indexOf('*'),
  )) {
    const [prefix = '', suffix] = pattern.split('*')
    if (suffix === undefined || !specifier.startsWith(prefix) || !specifier.endsWith(suffix)) continue
    const wildcard = specifier.slice(prefix.length, specifier.length - suffix.length)
    return targets.map((target) => inBase(target.split('*').join(wildcard)))
  }
  return baseUrl === undefined ? [] : [inBase(specifier)]
}
