/** Node's documented algorithms for finding a module. Its own resolver for `import` needs a flag, and both see only real files. */
import { isBuiltin } from 'node:module'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { loaderError } from './errors.ts'
import { exists, isFile } from './file-view.ts'
import { ancestors, type Package, packageAt, packageScope } from './packages.ts'

type Kind = 'import' | 'require'

const NODE_OPTIONS = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ')
const USER_CONDITIONS = [...NODE_OPTIONS.matchAll(/(?:^| )(?:--conditions|-C)[= ](\S+)/g)].map(
  ([, condition]) => condition,
)
const CONDITIONS: ReadonlySet<unknown> = new Set(['default', 'node', 'module-sync', 'node-addons', ...USER_CONDITIONS])

/** Where `require` looks, and what it appends to a name. */
export interface Search {
  /** For a specifier that is no path. By default, each `node_modules` above the parent. */
  readonly folders?: readonly string[] | undefined
  readonly extensions: readonly string[]
}

export const USUAL_SEARCH: Search = { extensions: ['.js', '.json', '.node'] }

export function isPathSpecifier(specifier: string): boolean {
  return isAbsolute(specifier) || /^\.\.?(?:\/|$)/.test(specifier)
}

export function foldersOf({ folders }: Search, parent: string): readonly string[] {
  return folders ?? [...ancestors(parent)].map((ancestor) => join(ancestor, 'node_modules'))
}

/** The file that `require` finds, if any. */
export function locateRequired(specifier: string, parent: string, search: Search): string | undefined {
  const at = (path: string): string | undefined => completePath(path, specifier, search.extensions)
  if (isPathSpecifier(specifier)) return at(resolve(dirname(parent), specifier))
  if (URL.canParse(specifier)) return undefined
  const scope = packageScope(parent)
  if (specifier.startsWith('#') && scope?.imports !== undefined) return locateRequiredImport(specifier, parent)
  const { name, subpath } = splitSpecifier(specifier)
  if (scope?.name === name && scope.exports !== undefined)
    return existingFile(locateExport('require', scope, subpath, parent))
  for (const folder of foldersOf(search, parent)) {
    const owner = packageAt(join(folder, name))
    if (owner?.exports !== undefined) return existingFile(locateExport('require', owner, subpath, parent))
    const found = at(join(folder, specifier))
    if (found !== undefined) return found
  }
  return undefined
}

function locateRequiredImport(specifier: string, parent: string): string | undefined {
  try {
    return existingFile(locate('require', specifier, pathToFileURL(parent).href))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error
    return undefined
  }
}

function existingFile(url: URL): string | undefined {
  return url.protocol === 'file:' ? [fileURLToPath(url)].find(isFile) : undefined
}

/** `require` tries extensions and a directory's main file, except on a target of `exports` or `imports`. */
function completePath(path: string, specifier: string, extensions: readonly string[]): string | undefined {
  const endings = /(?:^|\/)\.{0,2}$/.test(specifier) ? [] : ['', ...extensions]
  const file = endings.map((ending) => path + ending).find(isFile)
  return file ?? existingFile(locateMain(packageAt(path) ?? { directory: path }, extensions))
}

function splitSpecifier(specifier: string): { readonly name: string; readonly subpath: string } {
  const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/')
  return { name, subpath: `.${specifier.slice(name.length)}` }
}

function within({ directory }: Package, subpath: string): URL {
  return new URL(subpath, pathToFileURL(join(directory, '/')))
}

export function locate(kind: Kind, specifier: string, parentUrl: string): URL {
  if (/^(?:\/|\.\.?(?:\/|$))/.test(specifier)) return new URL(specifier, parentUrl)
  if (URL.canParse(specifier)) return new URL(specifier)
  if (isBuiltin(specifier)) return new URL(`node:${specifier}`)
  const parent = fileURLToPath(parentUrl)
  if (!specifier.startsWith('#')) return locatePackage(kind, specifier, parent)
  const scope = packageScope(parent)
  const found = scope && matchSubpath(kind, scope, Object(scope.imports), specifier)
  if (found) return found
  throw loaderError(
    'ERR_PACKAGE_IMPORT_NOT_DEFINED',
    `Package import specifier "${specifier}" is not defined imported from ${parent}`,
    TypeError,
  )
}

function locatePackage(kind: Kind, specifier: string, parent: string): URL {
  const { name, subpath } = splitSpecifier(specifier)
  const scope = packageScope(parent)
  if (scope?.name === name && scope.exports !== undefined) return locateExport(kind, scope, subpath, parent)
  const { extensions } = USUAL_SEARCH
  for (const folder of foldersOf(USUAL_SEARCH, parent)) {
    const directory = join(folder, name)
    if (!exists(directory)) continue
    const found = packageAt(directory) ?? { directory }
    if (found.exports !== undefined) return locateExport(kind, found, subpath, parent)
    if (subpath === '.') return locateMain(found, extensions)
    const completed = kind === 'require' ? completePath(join(directory, subpath), specifier, extensions) : undefined
    return completed === undefined ? within(found, subpath) : pathToFileURL(completed)
  }
  throw loaderError('ERR_MODULE_NOT_FOUND', `Cannot find package '${name}' imported from ${parent}`)
}

function locateMain({ directory, main }: Package, extensions: readonly string[]): URL {
  const start = join(directory, typeof main === 'string' ? main : 'index')
  const stems = [start, join(start, 'index'), join(directory, 'index')]
  const candidates = [start, ...stems.flatMap((stem) => extensions.map((extension) => stem + extension))]
  return pathToFileURL(candidates.find(isFile) ?? start)
}

function locateExport(kind: Kind, owner: Package, subpath: string, parent: string): URL {
  const hasSubpaths = Object.keys(Object(owner.exports)).some((key) => key.startsWith('.'))
  const found = matchSubpath(kind, owner, hasSubpaths ? Object(owner.exports) : { '.': owner.exports }, subpath)
  if (found) return found
  const manifest = join(owner.directory, 'package.json')
  throw loaderError(
    'ERR_PACKAGE_PATH_NOT_EXPORTED',
    `Package subpath '${subpath}' is not defined by "exports" in ${manifest} imported from ${parent}`,
  )
}

/** Looks a subpath up in an `exports` or `imports` map. The most specific pattern wins. */
function matchSubpath(
  kind: Kind,
  owner: Package,
  map: Readonly<Record<string, unknown>>,
  subpath: string,
): URL | null | undefined {
  const allowsPackages = subpath.startsWith('#')
  if (Object.hasOwn(map, subpath)) return matchTarget(kind, owner, map[subpath], '*', allowsPackages)
  const patterns = Object.keys(map).filter((key) => key.includes('*'))
  patterns.sort((one, other) => other.indexOf('*') - one.indexOf('*') || other.length - one.length)
  for (const pattern of patterns) {
    const [prefix = '', suffix = ''] = pattern.split('*')
    if (subpath.length < pattern.length || !subpath.startsWith(prefix) || !subpath.endsWith(suffix)) continue
    return matchTarget(
      kind,
      owner,
      map[pattern],
      subpath.slice(prefix.length, subpath.length - suffix.length),
      allowsPackages,
    )
  }
  return undefined
}

/** Returns null if the target is excluded, and undefined if no condition matches. */
function matchTarget(
  kind: Kind,
  owner: Package,
  target: unknown,
  wildcard: string,
  allowsPackages: boolean,
): URL | null | undefined {
  if (target === null) return null
  if (typeof target === 'string') {
    const expanded = target.split('*').join(wildcard)
    if (expanded.startsWith('./') && !expanded.includes('/../')) return within(owner, expanded)
    if (allowsPackages && !/^[./#]/.test(expanded)) return locate(kind, expanded, within(owner, 'package.json').href)
    throw loaderError(
      'ERR_INVALID_PACKAGE_TARGET',
      `Invalid target "${expanded}" in ${join(owner.directory, 'package.json')}`,
    )
  }
  if (Array.isArray(target)) {
    let invalid: unknown
    for (const fallback of target) {
      try {
        const found = matchTarget(kind, owner, fallback, wildcard, allowsPackages)
        if (found) return found
      } catch (error) {
        invalid = error
      }
    }
    if (invalid !== undefined) throw invalid
    return undefined
  }
  for (const [condition, nested] of Object.entries(Object(target))) {
    const found =
      condition === kind || CONDITIONS.has(condition)
        ? matchTarget(kind, owner, nested, wildcard, allowsPackages)
        : undefined
    if (found !== undefined) return found
  }
  return undefined
}
