/** The modules that `import` sees in one process, with the linking and evaluation order of ECMAScript. */
import type { DynamicImport, Getter, ModuleCode } from './compile.ts'
import { DEFAULT_EXPORT, type ImportEntry, type ModuleRequest } from './declarations.ts'

export abstract class ModuleRecord {
  /** By specifier, in source order. */
  readonly dependencies: Map<string, ModuleRecord> = new Map()
  #namespace: Record<string, unknown> | undefined
  #state: 'new' | 'evaluating' | 'evaluated' | { readonly error: unknown } = 'new'
  #pending: Promise<void> | undefined

  /** `visited` breaks cycles of `export *`. */
  abstract exportedNames(visited?: Set<ModuleRecord>): string[]
  /** `visited` breaks cycles of re-exports. */
  abstract resolveExport(name: string, visited?: Set<string>): Getter | undefined
  protected abstract execute(): Promise<unknown> | undefined

  get isEvaluated(): boolean {
    return this.#state === 'evaluated'
  }

  readonly namespace = (): Record<string, unknown> => {
    const namespace = (this.#namespace ??= Object.create(null, { [Symbol.toStringTag]: { value: 'Module' } }) as Record<
      string,
      unknown
    >)
    if (!Object.isExtensible(namespace)) return namespace
    for (const name of this.exportedNames().sort()) {
      const get = Object.hasOwn(namespace, name) ? undefined : this.resolveExport(name)
      if (get !== undefined) Object.defineProperty(namespace, name, { enumerable: true, get })
    }
    // The names that come from CommonJS are known only once it has run.
    return this.isEvaluated ? Object.preventExtensions(namespace) : namespace
  }

  /** Runs the dependencies and then the module, once. Returns a promise only while a top-level `await` is outstanding. */
  evaluate(): Promise<void> | undefined {
    if (typeof this.#state === 'object') throw this.#state.error
    if (this.#state !== 'new') return this.#pending
    this.#state = 'evaluating'
    try {
      const awaited = [...this.dependencies.values()].flatMap((dependency) => dependency.evaluate() ?? [])
      const running = awaited.length === 0 ? this.execute() : Promise.all(awaited).then(() => this.execute())
      this.#pending = running?.then(() => this.#finish())
      // An importer that fails for another reason never waits for this promise.
      this.#pending?.catch(() => {})
      if (running === undefined) this.#finish()
      return this.#pending
    } catch (error) {
      this.#state = { error }
      throw error
    }
  }

  #finish(): void {
    this.#state = 'evaluated'
    this.#pending = undefined
  }
}

/** CommonJS, JSON or a built-in module. Its exports are the properties of the object that `load` returns. */
export class SyntheticRecord extends ModuleRecord {
  readonly #load: () => object
  readonly #mayExport: (name: string) => boolean
  readonly #getters = new Map<string, Getter>()
  #values: object = {}

  /** `mayExport` accepts further names, which are imported as undefined. */
  constructor(load: () => object, mayExport: (name: string) => boolean = () => false) {
    super()
    this.#load = load
    this.#mayExport = mayExport
  }

  exportedNames(): string[] {
    return Object.keys(this.#values)
  }

  resolveExport(name: string): Getter | undefined {
    if (!this.#getters.has(name) && (Object.hasOwn(this.#values, name) || this.#mayExport(name))) {
      this.#getters.set(name, () => Reflect.get(this.#values, name))
    }
    return this.#getters.get(name)
  }

  protected execute(): undefined {
    this.#values = this.#load()
  }
}

export class SourceRecord extends ModuleRecord {
  readonly url: string
  readonly code: ModuleCode
  readonly #imports: object = Object.create(null)
  readonly #body: Generator | AsyncGenerator
  #locals = new Map<string, Getter>()

  constructor(url: string, code: ModuleCode, global: object, dynamicImport: DynamicImport, meta: object) {
    super()
    this.url = url
    this.code = code
    for (const [local, entry] of code.imports) {
      // Resolved on first use: in a cycle, a hoisted function may be called before its module runs.
      let binding: Getter | undefined
      Object.defineProperty(this.#imports, local, { get: () => (binding ??= this.#resolveImport(entry))?.() })
    }
    this.#body = code.instantiate(
      global,
      dynamicImport,
      meta,
      this.#imports,
    )((locals) => {
      this.#locals = new Map(locals)
    })
    void this.#body.next()
  }

  /** Loads the direct dependencies without running them. */
  link(load: (request: ModuleRequest) => ModuleRecord): void {
    for (const request of this.code.requests) {
      if (!this.dependencies.has(request.specifier)) this.dependencies.set(request.specifier, load(request))
    }
  }

  exportedNames(visited: Set<ModuleRecord> = new Set()): string[] {
    if (visited.has(this)) return []
    visited.add(this)
    return [
      ...this.code.exports.keys(),
      ...this.code.stars.flatMap((star) => this.dependencies.get(star)?.exportedNames(visited) ?? []),
    ]
  }

  resolveExport(name: string, visited: Set<string> = new Set()): Getter | undefined {
    const exported = this.code.exports.get(name)
    const origin = typeof exported === 'string' ? (this.code.imports.get(exported) ?? exported) : exported
    if (typeof origin === 'string') return this.#locals.get(origin)
    if (origin === undefined && (name === 'default' || this.code.stars.length === 0)) return undefined
    const key = `${this.url} ${name}`
    if (visited.has(key)) return undefined
    visited.add(key)
    if (origin !== undefined) return this.#resolveImport(origin, visited)
    const [found, ...others] = this.code.stars.flatMap(
      (specifier) => this.#resolveImport({ specifier, name }, visited) ?? [],
    )
    return others.every((other) => other === found) ? found : undefined
  }

  protected execute(): Promise<unknown> | undefined {
    for (const entry of [...this.code.imports.values(), ...this.code.exports.values()]) {
      if (typeof entry === 'string' || this.#resolveImport(entry) !== undefined) continue
      // Within a cycle, the name may still come from a CommonJS module that has not run yet.
      if (this.dependencies.get(entry.specifier)?.isEvaluated !== true) continue
      throw new SyntaxError(
        `The requested module '${entry.specifier}' does not provide an export named '${entry.name}' (${this.url})`,
      )
    }
    const step = this.#body.next()
    return 'then' in step ? step.then(() => this.#nameDefaultExport()) : this.#nameDefaultExport()
  }

  #nameDefaultExport(): undefined {
    const value = this.#locals.get(DEFAULT_EXPORT)?.()
    if (typeof value === 'function' && value.name === DEFAULT_EXPORT)
      Reflect.defineProperty(value, 'name', { value: 'default' })
  }

  #resolveImport({ specifier, name }: ImportEntry, visited?: Set<string>): Getter | undefined {
    const dependency = this.dependencies.get(specifier)
    return name === undefined ? dependency?.namespace : dependency?.resolveExport(name, visited)
  }
}
