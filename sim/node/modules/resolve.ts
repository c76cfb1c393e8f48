/** Resolves specifiers. Node exposes its resolver for `require`; that for `import` needs a flag, so its documented algorithm is here. */
import { existsSync, realpathSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { runHandler } from '../../service/owner.ts'
import { NodeModule } from '../realms.ts'
import { loaderError } from './errors.ts'
import { ancestors, isFile, type Package, packageAt, packageScope } from './packages.ts'
import { isTypeScript, resolveFromTypeScript, sourceFile } from './typescript-paths.ts'
import { reportToWatchMode } from './watch-mode.ts'

const NODE_OPTIONS = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ')
const USER_CONDITIONS = [...NODE_OPTIONS.matchAll(/(?:^| )(?:--conditions|-C)[= ](\S+)/g)].map(
  ([, condition]) => condition,
)
const CONDITIONS: ReadonlySet<unknown> = new Set([
  'default',
  'node',
  'import',
  'module-sync',
  'node-addons',
  ...USER_CONDITIONS,
])

const MAX_RESOLUTIONS = 100_000
/** By parent and specifier. The parent is a URL for `import` and a path for `require`, so the two never collide. */
const resolutions = new Map<string, string>()

function cached(specifier: string, parent: string, resolve: () => string): string {
  const key = `${parent}\0${specifier}`
  const resolved = resolutions.get(key) ?? runHandler(resolve)
  if (resolutions.size >= MAX_RESOLUTIONS) resolutions.clear()
  resolutions.set(key, resolved)
  return resolved
}

/** Returns a real path, or the name of a built-in module. */
export function resolveRequire(specifier: string, parentPath: string, options?: { paths?: string[] }): string {
  const resolve = (): string => NodeModule.createRequire(parentPath).resolve(specifier, options)
  if (options !== undefined) return runHandler(resolve)
  return cached(specifier, parentPath, () => resolveFromTypeScript(specifier, parentPath) ?? resolve())
}

/** Returns a URL. If a file is missing, the error has its `url`. */
export function resolveImport(specifier: string, parentUrl: string): string {
  return cached(specifier, parentUrl, () => {
    const parentPath = parentUrl.startsWith('file:') ? fileURLToPath(parentUrl) : ''
    const source = resolveFromTypeScript(specifier, parentPath)
    if (source !== undefined) return pathToFileURL(source).href
    const url = locate(specifier, parentUrl)
    if (url.protocol !== 'file:') return url.href
    const path = fileURLToPath(url)
    if (isFile(path)) return pathToFileURL(realpathSync(path)).href + url.search + url.hash
    // The target of `imports` or `exports` may name an output that has not been built.
    const unbuilt = isTypeScript(parentPath) ? sourceFile(path) : undefined
    if (unbuilt !== undefined) return pathToFileURL(unbuilt).href + url.search + url.hash
    reportToWatchMode(path)
    const error = existsSync(path)
      ? loaderError(
          'ERR_UNSUPPORTED_DIR_IMPORT',
          `Directory import '${path}' is not supported resolving ES modules imported from ${parentUrl}`,
        )
      : loaderError('ERR_MODULE_NOT_FOUND', `Cannot find module '${path}' imported from ${parentUrl}`)
    throw Object.assign(error, { url: url.href })
  })
}

function within({ directory }: Package, subpath: string): URL {
  return new URL(subpath, pathToFileURL(join(directory, '/')))
}

function locate(specifier: string, parentUrl: string): URL {
  if (/^(?:\/|\.\.?(?:\/|$))/.test(specifier)) return new URL(specifier, parentUrl)
  if (URL.canParse(specifier)) return new URL(specifier)
  if (isBuiltin(specifier)) return new URL(`node:${specifier}`)
  const parent = fileURLToPath(parentUrl)
  if (!specifier.startsWith('#')) return locatePackage(specifier, parent)
  const scope = packageScope(parent)
  const found = scope && matchSubpath(scope, Object(scope.imports), specifier)
  if (found) return found
  throw loaderError(
    'ERR_PACKAGE_IMPORT_NOT_DEFINED',
    `Package import specifier "${specifier}" is not defined imported from ${parent}`,
    TypeError,
  )
}

function locatePackage(specifier: string, parent: string): URL {
  const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/')
  const subpath = `.${specifier.slice(name.length)}`
  const scope = packageScope(parent)
  if (scope?.name === name && scope.exports !== undefined) return locateExport(scope, subpath, parent)
  for (const ancestor of ancestors(parent)) {
    const directory = join(ancestor, 'node_modules', name)
    if (!existsSync(directory)) continue
    const found = packageAt(directory) ?? { directory }
    if (found.exports !== undefined) return locateExport(found, subpath, parent)
    return subpath === '.' ? locateMain(found) : within(found, subpath)
  }
  throw loaderError('ERR_MODULE_NOT_FOUND', `Cannot find package '${name}' imported from ${parent}`)
}

function locateMain({ directory, main }: Package): URL {
  const start = join(directory, typeof main === 'string' ? main : 'index')
  const stems = [start, join(start, 'index'), join(directory, 'index')]
  const candidates = [start, ...stems.flatMap((stem) => [`${stem}.js`, `${stem}.json`, `${stem}.node`])]
  return pathToFileURL(candidates.find(isFile) ?? start)
}

function locateExport(owner: Package, subpath: string, parent: string): URL {
  const hasSubpaths = Object.keys(Object(owner.exports)).some((key) => key.startsWith('.'))
  const found = matchSubpath(owner, hasSubpaths ? Object(owner.exports) : { '.': owner.exports }, subpath)
  if (found) return found
  const manifest = join(owner.directory, 'package.json')
  throw loaderError(
    'ERR_PACKAGE_PATH_NOT_EXPORTED',
    `Package subpath '${subpath}' is not defined by "exports" in ${manifest} imported from ${parent}`,
  )
}

/** Looks a subpath up in an `exports` or `imports` map. The most specific pattern wins. */
function matchSubpath(owner: Package, map: Readonly<Record<string, unknown>>, subpath: string): URL | null | undefined {
  const allowsPackages = subpath.startsWith('#')
  if (Object.hasOwn(map, subpath)) return matchTarget(owner, map[subpath], '*', allowsPackages)
  const patterns = Object.keys(map).filter((key) => key.includes('*'))
  patterns.sort((one, other) => other.indexOf('*') - one.indexOf('*') || other.length - one.length)
  for (const pattern of patterns) {
    const [prefix = '', suffix = ''] = pattern.split('*')
    if (subpath.length < pattern.length || !subpath.startsWith(prefix) || !subpath.endsWith(suffix)) continue
    return matchTarget(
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
  owner: Package,
  target: unknown,
  wildcard: string,
  allowsPackages: boolean,
): URL | null | undefined {
  if (target === null) return null
  if (typeof target === 'string') {
    const expanded = target.split('*').join(wildcard)
    if (expanded.startsWith('./') && !expanded.includes('/../')) return within(owner, expanded)
    if (allowsPackages && !/^[./#]/.test(expanded)) return locate(expanded, within(owner, 'package.json').href)
    throw loaderError(
      'ERR_INVALID_PACKAGE_TARGET',
      `Invalid target "${expanded}" in ${join(owner.directory, 'package.json')}`,
    )
  }
  if (Array.isArray(target)) {
    let invalid: unknown
    for (const fallback of target) {
      try {
        const found = matchTarget(owner, fallback, wildcard, allowsPackages)
        if (found) return found
      } catch (error) {
        invalid = error
      }
    }
    if (invalid !== undefined) throw invalid
    return undefined
  }
  for (const [condition, nested] of Object.entries(Object(target))) {
    const found = CONDITIONS.has(condition) ? matchTarget(owner, nested, wildcard, allowsPackages) : undefined
    if (found !== undefined) return found
  }
  return undefined
}
