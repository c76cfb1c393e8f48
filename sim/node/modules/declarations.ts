/** Reads the import and export declarations of an ES module. */
import { runInThisContext } from 'node:vm'
import { END, endsOperand, type Token } from './tokens.ts'

/** The variable that holds an anonymous default export. */
export const DEFAULT_EXPORT = '$$default'

export interface ModuleRequest {
  readonly specifier: string
  /** The `type` import attribute. */
  readonly type: string | undefined
}

export interface ImportEntry {
  readonly specifier: string
  /** Undefined for the whole namespace. */
  readonly name: string | undefined
}

export interface Declarations {
  readonly requests: ModuleRequest[]
  /** By local name. */
  readonly imports: Map<string, ImportEntry>
  /** By exported name: a local name, or what is re-exported. */
  readonly exports: Map<string, string | ImportEntry>
  /** The specifiers of `export * from`. */
  readonly stars: string[]
}

export interface Edit {
  readonly start: number
  readonly end: number
  readonly text: string
}

export class DeclarationParser {
  readonly declarations: Declarations = { requests: [], imports: new Map(), exports: new Map(), stars: [] }
  /** What turns the module into the body of a function. */
  readonly edits: Edit[] = []
  readonly #tokens: readonly Token[]
  readonly #fail: (message: string, position: number) => never
  #index = 0

  constructor(tokens: readonly Token[], fail: (message: string, position: number) => never) {
    this.#tokens = tokens
    this.#fail = fail
  }

  parse(): void {
    for (const [index, token] of this.#tokens.entries()) {
      if (token.depth > 0 || token.kind !== 'word' || index < this.#index) continue
      this.#index = index + 1
      if (token.text === 'export') this.#export(token)
      else if (token.text === 'import' && !['(', '.'].includes(this.#peek().text)) this.#import(token)
    }
  }

  #import(keyword: Token): void {
    const names: [imported: string | undefined, local: string][] = []
    if (this.#peek().kind !== 'string') {
      do {
        if (this.#accept('{')) names.push(...this.#list('as'))
        else if (this.#accept('*')) {
          this.#expect('as')
          names.push([undefined, this.#name()])
        } else names.push(['default', this.#name()])
      } while (this.#accept(','))
      this.#expect('from')
    }
    const specifier = this.#request()
    for (const [name, local] of names) {
      if (this.declarations.imports.has(local))
        this.#fail(`Identifier '${local}' has already been declared`, keyword.start)
      this.declarations.imports.set(local, { specifier, name })
    }
    this.#replaceFrom(keyword, ';')
  }

  #export(keyword: Token): void {
    if (this.#accept('default')) return this.#exportDefault(keyword)
    if (this.#accept('*')) {
      const exported = this.#accept('as') ? this.#name() : undefined
      this.#expect('from')
      const specifier = this.#request()
      if (exported === undefined) this.declarations.stars.push(specifier)
      else this.#addExport(exported, { specifier, name: undefined })
      return this.#replaceFrom(keyword, ';')
    }
    if (this.#accept('{')) {
      const names = this.#list('as')
      const specifier = this.#accept('from') ? this.#request() : undefined
      for (const [name, exported] of names)
        this.#addExport(exported, specifier === undefined ? name : { specifier, name })
      return this.#replaceFrom(keyword, ';')
    }
    this.#replaceFrom(keyword, ';')
    if (this.#acceptFunctionOrClass()) return this.#exportPattern()
    if (!this.#accept('const') && !this.#accept('let')) this.#expect('var')
    do {
      this.#exportPattern()
      this.#skipInitializer()
    } while (this.#accept(','))
  }

  #exportDefault(keyword: Token): void {
    const range = { start: keyword.start, end: this.#peek(-1).end }
    if (!this.#acceptFunctionOrClass()) {
      this.edits.push({ ...range, text: `;let ${DEFAULT_EXPORT}=` })
      return this.#addExport('default', DEFAULT_EXPORT)
    }
    this.edits.push({ ...range, text: ';' })
    const { kind, text, start } = this.#peek()
    const isNamed = kind === 'word' && text !== 'extends'
    if (!isNamed) this.edits.push({ start, end: start, text: ` ${DEFAULT_EXPORT} ` })
    this.#addExport('default', isNamed ? text : DEFAULT_EXPORT)
  }

  #acceptFunctionOrClass(): boolean {
    if (this.#peek(1).text === 'function' && !this.#peek(1).startsLine) this.#accept('async')
    if (!this.#accept('function')) return this.#accept('class')
    this.#accept('*')
    return true
  }

  /** Exports a name, or all names of a destructuring pattern. */
  #exportPattern(): void {
    const isObject = this.#accept('{')
    if (!isObject && !this.#accept('[')) {
      const name = this.#name()
      return this.#addExport(name, name)
    }
    while (!this.#accept(isObject ? '}' : ']')) {
      if (this.#accept(',') || this.#accept('...')) continue
      const afterKey = (this.#peek().partner ?? this.#index) + 1
      if (isObject && this.#tokens[afterKey]?.text === ':') this.#index = afterKey + 1
      this.#exportPattern()
      this.#skipInitializer()
    }
  }

  #skipInitializer(): void {
    if (!this.#accept('=')) return
    while (!['', ',', ';', ']', '}'].includes(this.#peek().text) && !this.#semicolonIsInserted()) {
      this.#index = Math.max(this.#index, this.#peek().partner ?? 0) + 1
    }
  }

  #semicolonIsInserted(): boolean {
    const { kind, text, startsLine } = this.#peek()
    if (!startsLine || !endsOperand(this.#peek(-1))) return false
    if (kind === 'punctuator') return ['++', '--', '~', '!'].includes(text) && this.#peek(1).text !== '='
    return !['in', 'instanceof', 'extends'].includes(text) && !text.startsWith('`')
  }

  #addExport(name: string, origin: string | ImportEntry): void {
    if (this.declarations.exports.has(name)) this.#fail(`Duplicate export of '${name}'`, this.#peek(-1).start)
    this.declarations.exports.set(name, origin)
  }

  /** Reads a specifier with its attributes. */
  #request(): string {
    if (this.#peek().kind !== 'string') this.#unexpected()
    const specifier = this.#name()
    const hasAttributes =
      this.#peek(1).text === '{' && (this.#accept('with') || this.#accept('assert')) && this.#accept('{')
    this.declarations.requests.push({
      specifier,
      type: hasAttributes ? new Map(this.#list(':')).get('type') : undefined,
    })
    return specifier
  }

  /** Reads pairs of names up to the closing brace. A single name is paired with itself. */
  #list(separator: string): [string, string][] {
    const pairs: [string, string][] = []
    while (!this.#accept('}')) {
      const name = this.#name()
      pairs.push([name, this.#accept(separator) ? this.#name() : name])
      if (this.#peek().text !== '}') this.#expect(',')
    }
    return pairs
  }

  #name(): string {
    const { kind, text } = this.#peek()
    if (kind !== 'word' && kind !== 'string') this.#unexpected()
    this.#index++
    const literal = kind === 'string' ? text : `'${text}'`
    return literal.includes('\\') ? (runInThisContext(literal) as string) : literal.slice(1, -1)
  }

  #replaceFrom({ start }: Token, text: string): void {
    this.edits.push({ start, end: this.#peek(-1).end, text })
  }

  #peek(offset = 0): Token {
    return this.#tokens[this.#index + offset] ?? END
  }

  #accept(text: string): boolean {
    if (this.#peek().text !== text) return false
    this.#index++
    return true
  }

  #expect(text: string): void {
    if (!this.#accept(text)) this.#unexpected()
  }

  #unexpected(): never {
    const { kind, text, start } = this.#peek()
    return this.#fail(kind === 'end' ? 'Unexpected end of input' : `Unexpected token '${text}'`, start)
  }
}
