/** `require` for one process. It goes through the same members of `Module` as Node's, because instrumentation and alias packages patch them. */
import { isBuiltin } from 'node:module'
import { basename, dirname, resolve, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { NodeModule } from '../realms.ts'
import { type CommonJsCode, compileCommonJs, type DynamicImport } from './compile.ts'
import { resolveRequire } from './resolve.ts'
import { SearchPaths, usualFolders } from './search-paths.ts'
import type { Code } from './sources.ts'
import { isTypeScript } from './typescript-paths.ts'

/** ts-node sets it on `process`. */
const TS_NODE = Symbol.for('ts-node.register.instance')

/** What CommonJS needs from the rest of the loader. */
export interface CommonJsHost {
  readonly global: object
  builtin(name: string): object
  codeOf(path: string): Code
  importerFor(parentUrl: string): DynamicImport
  requireModule(url: string): unknown
  /** Starts an ES module as the main one. */
  importMain(url: string): void
}

/** The process's `node:module`. */
export interface CommonJsLoader {
  _load(request: string, parent?: null, isMain?: boolean): unknown
}

export function parseJson(source: string, filename: string): unknown {
  try {
    return JSON.parse(source)
  } catch (cause) {
    throw new SyntaxError(`${filename}: ${(cause as Error).message}`, { cause })
  }
}

/** Must be called as the simulated process. */
export function createCommonJsLoader(host: CommonJsHost): CommonJsLoader {
  const own = process as unknown as Pick<NodeJS.Process, 'argv' | 'env'> & { mainModule: Module | undefined }
  const searchPaths = new SearchPaths()

  class Module {
    static Module = Module
    static _cache: Record<string, Module> = Object.create(null)
    static _extensions: Record<string, typeof loadFile> = { '.js': loadFile, '.json': loadFile, '.node': loadFile }

    static globalPaths: string[] = []
    static _nodeModulePaths = usualFolders
    static _resolveLookupPaths = searchPaths.lookupPaths
    static _initPaths = (): void => void (Module.globalPaths = searchPaths.setNodePath(own.env['NODE_PATH']))

    /** Launchers such as ts-node call it for their option `--require`. */
    static _preloadModules = (requests: unknown): void => {
      const parent = place(new Module('internal/preload'), resolve('index.js'))
      if (Array.isArray(requests)) for (const request of requests) parent.require(request)
    }

    static runMain = (path: string = own.argv[1] ?? ''): void => void Module._load(resolve(path), null, true)

    static createRequire = (location: string | URL): unknown => {
      // Node validates the argument.
      NodeModule.createRequire(location)
      const path = String(location).startsWith('file:') ? fileURLToPath(location) : String(location)
      // As in Node, a directory stands for a file in it.
      const filename = path.endsWith('/') || path.endsWith(sep) ? `${path}noop.js` : path
      return requireFor(place(new Module(filename), filename))
    }

    static _resolveFilename(
      request: string,
      parent?: Module | null,
      _isMain?: boolean,
      options?: { paths?: string[] },
    ): string {
      const filename = parent?.filename || resolve('index.js')
      return resolveRequire(request, filename, options, searchPaths.searchFor(Module, request, parent, options?.paths))
    }

    static _load(request: string, parent?: Module | null, isMain = false): unknown {
      const filename = request.startsWith('node:') ? request : Module._resolveFilename(request, parent, isMain)
      const cached = Module._cache[filename]
      if (cached !== undefined) return cached.exports
      if (filename.startsWith('node:') || isBuiltin(filename)) return host.builtin(filename)
      const module = new Module(isMain ? '.' : filename, parent)
      if (isMain) own.mainModule = module
      Module._cache[filename] = module
      parent?.children?.push(module)
      try {
        module.load(filename)
      } finally {
        if (!module.loaded) delete Module._cache[filename]
      }
      return module.exports
    }

    id: string
    filename: string
    parent: Module | null | undefined
    exports: unknown = {}
    loaded = false
    children: Module[] = []
    path = ''

    constructor(id = '', parent?: Module | null) {
      this.id = this.filename = id
      this.parent = parent
    }

    /** Computed on first use, since few modules have other than the usual ones. */
    get paths(): string[] {
      return (this.paths = usualFolders(dirname(this.filename)))
    }

    set paths(value: string[]) {
      Object.defineProperty(this, 'paths', { value, configurable: true, enumerable: true, writable: true })
    }

    require(request: string): unknown {
      return Module._load(request, this)
    }

    load(filename: string): void {
      place(this, filename)
      handlerOf(filename)(this, filename)
      this.loaded = true
    }

    _compile(source: string, filename: string, cached?: CommonJsCode): unknown {
      const code = cached?.source === source ? cached : compileCommonJs({ text: source, filename, origin: 'memory' })
      const wrapper = code.instantiate(host.global, (specifier, options) =>
        host.importerFor(pathToFileURL(filename).href)(specifier, options),
      )
      return wrapper.call(this.exports, this.exports, requireFor(this), this, filename, dirname(filename))
    }
  }

  function place(module: Module, filename: string): Module {
    module.filename = filename
    module.path = dirname(filename)
    if (Module._nodeModulePaths !== usualFolders) module.paths = Module._nodeModulePaths(module.path)
    return module
  }

  /** That of the longest registered extension. */
  function handlerOf(filename: string): typeof loadFile {
    // ts-node would get what the loader has compiled, and report that it lacks types.
    if (Object.hasOwn(own, TS_NODE) && isTypeScript(filename)) return loadFile
    const name = basename(filename)
    for (let dot = name.indexOf('.', 1); dot !== -1; dot = name.indexOf('.', dot + 1)) {
      const handler = Module._extensions[name.slice(dot)]
      if (handler !== undefined) return handler
    }
    // A program in TypeScript really runs under tsx or the like, whose handlers keep its files from that of `.js`.
    return (isTypeScript(filename) ? undefined : Module._extensions['.js']) ?? loadFile
  }

  function loadFile(module: Module, filename: string): void {
    const code = host.codeOf(filename)
    if (code.format === 'commonjs') module._compile(code.source, filename, code)
    else if (code.format === 'json') module.exports = parseJson(code.source, filename)
    else if (code.format === 'shared') module.exports = code.exports
    else if (module === own.mainModule) importMain(filename)
    else module.exports = host.requireModule(pathToFileURL(filename).href)
  }

  function importMain(filename: string): void {
    own.mainModule = undefined
    delete Module._cache[filename]
    host.importMain(pathToFileURL(filename).href)
  }

  function requireFor(module: Module): unknown {
    const require = (request: string): unknown => module.require(request)
    const resolveRequest = (request: string, options?: { paths?: string[] }): string =>
      Module._resolveFilename(request, module, false, options)
    resolveRequest.paths = (request: string): string[] | null => Module._resolveLookupPaths(request, module)
    return Object.assign(require, {
      resolve: resolveRequest,
      main: own.mainModule,
      cache: Module._cache,
      extensions: Module._extensions,
    })
  }

  for (const name of Object.keys(NodeModule)) {
    if (!Object.hasOwn(Module, name)) Reflect.set(Module, name, Reflect.get(NodeModule, name))
  }
  Module._initPaths()
  return Module
}
