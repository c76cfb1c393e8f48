/** Resolves specifiers: among the real files and once for all hosts, unless what a host has written could change the result. */
import { isBuiltin } from 'node:module'
import { dirname, join, resolve, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { runHandler } from '../../service/owner.ts'
import type { Layer } from '../fs/layer.ts'
import { NodeModule } from '../realms.ts'
import { loaderError } from './errors.ts'
import { exists, isFile, realPath, throughLayer, writtenLayer } from './file-view.ts'
import { foldersOf, isPathSpecifier, locate, locateRequired, type Search, USUAL_SEARCH } from './locate.ts'
import {
  isTypeScript,
  resolveFromTypeScript,
  runsTypeScript,
  sourceFile,
  sourcesOf,
  withUnappliedOptions,
} from './typescript-paths.ts'
import { reportToWatchMode } from './watch-mode.ts'

const MAX_RESOLUTIONS = 100_000
/** By parent and specifier. The parent is a URL for `import` and a path for `require`, so the two never collide. */
const resolutions = new Map<string, string>()

function cached(specifier: string, parent: string, find: () => string): string {
  const key = `${parent}\0${specifier}`
  const resolved = resolutions.get(key) ?? runHandler(find)
  if (resolutions.size >= MAX_RESOLUTIONS) resolutions.clear()
  resolutions.set(key, resolved)
  return resolved
}

/**
 * Returns a real path, or the name of a built-in module. Node's own resolver knows only the usual search, so any other comes before
 * it.
 */
export function resolveRequire(
  specifier: string,
  parentPath: string,
  options?: { paths?: string[] },
  search: Search = USUAL_SEARCH,
): string {
  const layer = writtenLayer()
  // Relative ones start at the program's own working directory.
  const paths = Array.isArray(options?.paths) ? options.paths.map((path) => resolve(path)) : undefined
  const parents = paths?.map((path) => join(path, 'index.js')) ?? [parentPath]
  const bySearch = (parent: string): string | undefined => {
    const found = locateRequired(specifier, parent, search)
    return found && realPath(found)
  }
  const amongRealFiles = (): string =>
    (search === USUAL_SEARCH ? undefined : parents.map(bySearch).find(Boolean)) ??
    NodeModule.createRequire(parentPath).resolve(specifier, paths ? { paths } : options)
  let missing: unknown
  try {
    const context = search === USUAL_SEARCH ? parentPath : `${parentPath}\0${JSON.stringify(search)}`
    const found =
      options === undefined
        ? cached(specifier, context, () => resolveFromTypeScript(specifier, parentPath) ?? amongRealFiles())
        : runHandler(amongRealFiles)
    if (layer === undefined || !mayDiffer(layer, specifier, parentPath, found, search)) return found
  } catch (error) {
    missing = runHandler(() => withUnappliedOptions(error, specifier, parentPath))
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error
  }
  const findsSources = runsTypeScript() && isPathSpecifier(specifier)
  for (const parent of parents) {
    const found = throughLayer(layer, () => {
      const written = layer && (resolveFromTypeScript(specifier, parent) ?? bySearch(parent))
      return written ?? (findsSources ? sourceFile(resolve(dirname(parent), specifier)) : undefined)
    })
    if (found !== undefined) return found
  }
  throw missing ?? loaderError('MODULE_NOT_FOUND', `Cannot find module '${specifier}'\nRequire stack:\n- ${parentPath}`)
}

/** Returns a URL. If a file is missing, the error has its `url`. */
export function resolveImport(specifier: string, parentUrl: string): string {
  const layer = writtenLayer()
  try {
    const found = cached(specifier, parentUrl, () => findImport(specifier, parentUrl, false))
    if (layer === undefined || !mayDiffer(layer, specifier, parentUrl, found, USUAL_SEARCH)) return found
  } catch {
    // The second attempt throws the error that holds for this program.
  }
  const findsSources = runsTypeScript()
  return throughLayer(layer, () => {
    try {
      return findImport(specifier, parentUrl, findsSources)
    } catch (error) {
      throw withUnappliedOptions(error, specifier, pathOfParent(parentUrl))
    }
  })
}

function pathOfParent(url: string): string {
  return url.startsWith('file:') ? fileURLToPath(url) : ''
}

function findImport(specifier: string, parentUrl: string, findsSources: boolean): string {
  const parentPath = pathOfParent(parentUrl)
  const source = resolveFromTypeScript(specifier, parentPath)
  if (source !== undefined) return pathToFileURL(source).href
  const url = locate('import', specifier, parentUrl)
  if (url.protocol !== 'file:') return url.href
  const path = fileURLToPath(url)
  // A framework, which may itself be the entry, imports the project's files by URL and as if they were built.
  const file = [path, ...(specifier.startsWith('file:') ? sourcesOf(path) : [])].find(isFile)
  if (file !== undefined) return pathToFileURL(realPath(file)).href + url.search + url.hash
  // The target of `imports` or `exports` may name an output that has not been built.
  const unbuilt = findsSources || isTypeScript(parentPath) ? sourceFile(path) : undefined
  if (unbuilt !== undefined) return pathToFileURL(unbuilt).href + url.search + url.hash
  reportToWatchMode(path)
  const error = exists(path)
    ? loaderError(
        'ERR_UNSUPPORTED_DIR_IMPORT',
        `Directory import '${path}' is not supported resolving ES modules imported from ${parentUrl}`,
      )
    : loaderError('ERR_MODULE_NOT_FOUND', `Cannot find module '${path}' imported from ${parentUrl}`)
  throw Object.assign(error, { url: url.href })
}

const INSTALLED = /[\\/]node_modules[\\/]/

/** Whether the host has changed the real result `found`, or written a file that would take precedence. Takes paths or URLs. */
function mayDiffer(layer: Layer, specifier: string, parent: string, found: string, search: Search): boolean {
  if (!layer.isInUse || isBuiltin(found)) return false
  const pathOf = (name: string): string => (name.startsWith('file:') ? fileURLToPath(name) : name)
  if (layer.hasChanged(pathOf(found))) return true
  // Most requests are among installed packages, and must not get slower because a program writes a log.
  if (INSTALLED.test(parent) && INSTALLED.test(found)) return false
  const starts = isPathSpecifier(pathOf(specifier))
    ? [resolve(dirname(pathOf(parent)), pathOf(specifier))]
    : foldersOf(search, pathOf(parent)).map((folder) => join(folder, specifier))
  const endings = ['', ...search.extensions, `${sep}package.json`, `${sep}index.js`]
  return starts.some((start) => endings.some((ending) => layer.hasChanged(start + ending)))
}
