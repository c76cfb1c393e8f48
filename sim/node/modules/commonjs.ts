/** `require` for one process. It goes through the same members of `Module` as Node's, because instrumentation and alias packages patch them. */
import { isBuiltin } from 'node:module'
import { dirname, extname, join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { NodeModule } from '../realms.ts'
import { type CommonJsCode, compileCommonJs, type DynamicImport } from './compile.ts'
import { ancestors } from './packages.ts'
import { resolveRequire } from './resolve.ts'
import { codeOfFile } from './sources.ts'

/** What CommonJS needs from the rest of the loader. */
export interface CommonJsHost {
  readonly global: object
  builtin(name: string): object
  importerFor(parentUrl: string): DynamicImport
  requireModule(url: string): unknown
  refuseHooks(): never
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

export function createCommonJsLoader(host: CommonJsHost): CommonJsLoader {
  let main: Module | undefined

  class Module {
    static Module = Module
    static _cache: Record<string, Module> = Object.create(null)
    static _extensions: Record<string, typeof loadFile> = { '.js': loadFile, '.json': loadFile, '.node': loadFile }
    static register = (): never => host.refuseHooks()
    static registerHooks = 'registerHooks' in NodeModule ? Module.register : undefined

    static createRequire = (location: string | URL): unknown => {
      // Node validates the argument.
      NodeModule.createRequire(location)
      return requireFor(new Module(String(location).startsWith('file:') ? fileURLToPath(location) : String(location)))
    }

    static _resolveFilename(
      request: string,
      parent?: Module | null,
      _isMain?: boolean,
      options?: { paths?: string[] },
    ): string {
      return resolveRequire(request, parent?.filename || resolve('index.js'), options)
    }

    static _load(request: string, parent?: Module | null, isMain = false): unknown {
      const filename = request.startsWith('node:') ? request : Module._resolveFilename(request, parent, isMain)
      const cached = Module._cache[filename]
      if (cached !== undefined) return cached.exports
      if (filename.startsWith('node:') || isBuiltin(filename)) return host.builtin(filename)
      const module = new Module(isMain ? '.' : filename, parent)
      if (isMain) main = module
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
    #paths: string[] | undefined

    constructor(id = '', parent?: Module | null) {
      this.id = this.filename = id
      this.parent = parent
    }

    get paths(): string[] {
      return (this.#paths ??= [...ancestors(this.filename)].map((directory) => join(directory, 'node_modules')))
    }

    set paths(paths: string[]) {
      this.#paths = paths
    }

    require(request: string): unknown {
      return Module._load(request, this)
    }

    load(filename: string): void {
      this.filename = filename
      this.path = dirname(filename)
      const load = Module._extensions[extname(filename)] ?? loadFile
      load(this, filename)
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

  function loadFile(module: Module, filename: string): void {
    const code = codeOfFile(filename)
    if (code.format === 'commonjs') module._compile(code.source, filename, code)
    else if (code.format === 'json') module.exports = parseJson(code.source, filename)
    else if (code.format === 'shared') module.exports = code.exports
    else module.exports = host.requireModule(pathToFileURL(filename).href)
  }

  function requireFor(module: Module): unknown {
    const require = (request: string): unknown => module.require(request)
    const resolveRequest = (request: string, options?: { paths?: string[] }): string =>
      Module._resolveFilename(request, module, false, options)
    resolveRequest.paths = (request: string): string[] | null =>
      NodeModule.createRequire(module.filename).resolve.paths(request)
    return Object.assign(require, {
      resolve: resolveRequest,
      main,
      cache: Module._cache,
      extensions: Module._extensions,
    })
  }

  for (const name of Object.keys(NodeModule)) {
    if (!Object.hasOwn(Module, name)) Reflect.set(Module, name, Reflect.get(NodeModule, name))
  }
  return Module
}
