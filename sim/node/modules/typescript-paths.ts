/** The specifiers that TypeScript accepts beyond Node's: `./a.js` for `a.ts`, no extension, a directory, `paths` and `baseUrl`. */
import { isBuiltin } from 'node:module'
import { dirname, extname, join, resolve, sep } from 'node:path'
import { presentProgram } from '../patching.ts'
import { isFile, realPath } from './file-view.ts'
import { isPathSpecifier, locateRequired, USUAL_SEARCH } from './locate.ts'
import { packageScope } from './packages.ts'
import { compilerOptionsFor } from './tsconfig.ts'

const SOURCE_EXTENSIONS: Readonly<Record<string, readonly string[]>> = {
  '.js': ['.ts', '.tsx'],
  '.jsx': ['.tsx'],
  '.mjs': ['.mts'],
  '.cjs': ['.cts'],
}
const IMPLICIT_EXTENSIONS = ['.ts', '.tsx', '.js', '.json']
const DECLARATIONS = /\.d(?:\.[^./\\]+)?\.[cm]?ts$/
const INSTALLED = `${sep}node_modules${sep}`
const NOT_FOUND = /MODULE_NOT_FOUND|PATH_NOT_EXPORTED|IMPORT_NOT_DEFINED/

export function isTypeScript(path: string): boolean {
  return /\.(?:[cm]?ts|tsx)$/.test(path)
}

/** Such a program really runs after a build, or under tsx or the like, with which its JavaScript finds the project's sources too. */
export function runsTypeScript(): boolean {
  return isTypeScript(presentProgram()?.host.control.program?.entry.pathname ?? '')
}

/** The TypeScript files that would be compiled to `path`. */
export function sourcesOf(path: string): string[] {
  const extension = extname(path)
  return (SOURCE_EXTENSIONS[extension] ?? []).map((source) => path.slice(0, -extension.length) + source)
}

/** Returns a real path, or undefined if Node's rules apply. */
export function resolveFromTypeScript(specifier: string, parentPath: string): string | undefined {
  if (!isTypeScript(parentPath) || isBuiltin(specifier)) return undefined
  if (!isPathSpecifier(specifier)) return resolveAlias(specifier, parentPath)
  return sourceFile(resolve(dirname(parentPath), specifier) + (/(?:^|\/)\.{0,2}$/.test(specifier) ? sep : ''))
}

/**
 * `tsc` uses aliases only to find types, so its output loads the package. Other tools follow them to the project's own sources: its
 * TypeScript, and any file that an entry of `paths` names. What else an alias finds counts only if Node finds nothing.
 */
function resolveAlias(specifier: string, parentPath: string): string | undefined {
  const { targets, isCatchAll } = aliasOf(specifier, parentPath)
  for (const target of targets) {
    const found = sourceFile(target)
    if (found === undefined || DECLARATIONS.test(found) || found.includes(INSTALLED)) continue
    const isOwn =
      !target.includes(INSTALLED) && (!isCatchAll || (isTypeScript(found) && !lacksExtension(specifier, parentPath)))
    return isOwn || !isFoundByNode(specifier, parentPath) ? found : undefined
  }
  return undefined
}

/** In an ES module under Node's resolution, `tsc` adds no extension. So `redis` is the package there, also beside `redis.ts`. */
function lacksExtension(specifier: string, parentPath: string): boolean {
  const isModule =
    parentPath.endsWith('.mts') || (!parentPath.endsWith('.cts') && packageScope(parentPath)?.type === 'module')
  return (
    isModule && sourcesOf(specifier).length === 0 && /^node/i.test(String(compilerOptionsFor(parentPath)?.['module']))
  )
}

function isFoundByNode(specifier: string, parentPath: string): boolean {
  try {
    return locateRequired(specifier, parentPath, USUAL_SEARCH) !== undefined
  } catch (error) {
    // The package may export it only to `import`.
    return (error as NodeJS.ErrnoException).code === 'ERR_PACKAGE_PATH_NOT_EXPORTED'
  }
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

interface Alias {
  readonly targets: readonly string[]
  /** Whether it applies to every name, as `baseUrl` and the pattern `*` do. */
  readonly isCatchAll: boolean
}

/** An exact entry of `paths` wins, and then the longest prefix. */
function aliasOf(specifier: string, parentPath: string): Alias {
  const { paths = {}, baseUrl, pathsBasePath = '' } = compilerOptionsFor(parentPath) ?? {}
  const inBase = (target: string): string => resolve(baseUrl ?? pathsBasePath, target)
  if (Object.hasOwn(paths, specifier)) return { targets: paths[specifier]?.map(inBase) ?? [], isCatchAll: false }
  for (const [pattern, targets] of Object.entries(paths).sort(
    ([one], [other]) => other.indexOf('*') - one.indexOf('*'),
  )) {
    const [prefix = '', suffix] = pattern.split('*')
    if (suffix === undefined || !specifier.startsWith(prefix) || !specifier.endsWith(suffix)) continue
    const wildcard = specifier.slice(prefix.length, specifier.length - suffix.length)
    return { targets: targets.map((target) => inBase(target.split('*').join(wildcard))), isCatchAll: pattern === '*' }
  }
  return { targets: baseUrl === undefined ? [] : [inBase(specifier)], isCatchAll: true }
}
