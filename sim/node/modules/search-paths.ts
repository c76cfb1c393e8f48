/** What a program has changed about the search of `require`: by `NODE_PATH`, `module.paths`, or by patching members of `Module`. */
import { isBuiltin } from 'node:module'
import { delimiter, resolve } from 'node:path'
import { NodeModule } from '../realms.ts'
import { isPathSpecifier, type Search, USUAL_SEARCH } from './locate.ts'
import { isTypeScript } from './typescript-paths.ts'

/** A module, or the imitation of one that a package passes to `Module._resolveFilename`. */
interface Parent {
  readonly id?: string | undefined
  readonly filename?: string | undefined
  /** An own property, unless they are the usual ones. */
  readonly paths?: readonly string[] | undefined
}

/** The members of `Module` that decide the search. */
interface SearchMembers {
  readonly _extensions: object
  readonly _nodeModulePaths: (directory: string) => string[]
  readonly _resolveLookupPaths: (request: string, parent?: Parent | null) => string[] | null
}

const usual = NodeModule as unknown as SearchMembers & { readonly globalPaths: readonly string[] }
const USUAL_EXTENSIONS = USUAL_SEARCH.extensions.join()

/** Each `node_modules` from a directory upwards. */
export const usualFolders: SearchMembers['_nodeModulePaths'] = usual._nodeModulePaths

export class SearchPaths {
  #nodePath: readonly string[] = []

  /** `Module._resolveLookupPaths`. Node adds the test's own global folders at the end. */
  readonly lookupPaths: SearchMembers['_resolveLookupPaths'] = (request, parent) => {
    const paths = [...(parent?.paths ?? []), ...this.#nodePath]
    return usual._resolveLookupPaths(request, { id: parent?.id, filename: parent?.filename, paths })
  }

  /** Returns `Module.globalPaths`. */
  setNodePath(value: string = ''): string[] {
    this.#nodePath = value.split(delimiter).filter(Boolean)
    return [...this.#nodePath, ...usual.globalPaths]
  }

  /** `starts` is the option `paths` of `require.resolve`. */
  searchFor(members: SearchMembers, request: string, parent: Parent | null | undefined, starts: unknown): Search {
    if (isBuiltin(request)) return USUAL_SEARCH
    const extensions = Object.keys(members._extensions)
    if (isPathSpecifier(request) || this.#hasUsualFolders(members, parent))
      return extensions.join() === USUAL_EXTENSIONS ? USUAL_SEARCH : { extensions }
    const parents = Array.isArray(starts)
      ? starts.map((start) => ({ paths: members._nodeModulePaths(resolve(start)) }))
      : [parent]
    const folders = parents.flatMap((each) => members._resolveLookupPaths(request, each) ?? [])
    // Such a file really runs under tsx or the like, which registers its extensions.
    if (isTypeScript(parent?.filename ?? '')) extensions.push('.ts', '.tsx')
    // Relative ones start at the program's own working directory.
    return { folders: folders.map((folder) => resolve(folder)), extensions }
  }

  #hasUsualFolders(members: SearchMembers, parent: Parent | null | undefined): boolean {
    const isPatched = members._nodeModulePaths !== usualFolders || members._resolveLookupPaths !== this.lookupPaths
    return !isPatched && this.#nodePath.length === 0 && !Object.hasOwn(parent ?? {}, 'paths')
  }
}
