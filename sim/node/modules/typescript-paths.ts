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

/** An exact entry of `paths` wins, and then the longest prefix. */
function aliases(specifier: string, parentPath: string): string[] {
  const { paths = {}, baseUrl, pathsBasePath = '' } = compilerOptionsFor(parentPath)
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
