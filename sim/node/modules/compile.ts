/**
 * Compiles a module to a function that each simulated process calls for an instance of its own. Line numbers are preserved.
 *
 * An ES module becomes a generator: its first step hands out getters for the exports, so that functions are hoisted across cycles, and
 * its second runs the body. Imports are getters on the object of a `with` statement, which makes them live and read-only.
 */
import { compileFunction } from 'node:vm'
import { DeclarationParser, type Declarations, type Edit } from './declarations.ts'
import { ModuleScript, type Source, withoutHashbang } from './scripts.ts'
import { END, type Token, tokenize } from './tokens.ts'

export type Getter = () => unknown
export type DynamicImport = (specifier: unknown, options?: ImportCallOptions) => Promise<object>

export interface CommonJsCode {
  readonly format: 'commonjs'
  readonly source: string
  /** Whether the loader has compiled it from TypeScript. */
  readonly isCompiled: boolean
  readonly instantiate: (global: object, dynamicImport: DynamicImport) => (...wrapperArguments: unknown[]) => unknown
}

export interface ModuleCode extends Declarations {
  readonly format: 'module'
  /** Whether it has a top-level `await`. */
  readonly isAsync: boolean
  readonly instantiate: (
    global: object,
    dynamicImport: DynamicImport,
    meta: object,
    imports: object,
  ) => (onLocals: (locals: [string, Getter][]) => void) => Generator | AsyncGenerator
}

/** In the scope of every module. `$$Function` is the `Function` constructor with the module's `import()` in scope. */
const PRELUDE = [
  'var global = globalThis, Reflect = globalThis.Reflect, JSON = globalThis.JSON;',
  'function $$Function(...parts) { return Function("$$load", "return " + Function(...parts))($$load) }',
].join(' ')

const IMPORT_CALL = /(?<![\w$.])import(?=\s*\()/g

/** A lookup through `with` is slow, so the most common globals are bound inside it. */
const FREQUENT_GLOBALS: readonly string[] = [
  'undefined',
  'Array',
  'Map',
  'Math',
  'Number',
  'Object',
  'Set',
  'String',
  'Symbol',
  'Uint8Array',
]

export function compileCommonJs(source: Source): CommonJsCode {
  const text = withoutHashbang(source.text)
  const script = new ModuleScript(source, /\bimport\s*[(/]/.test(text) ? dynamicImports(tokenize(text)) : [])
  const head = `(function (globalThis, $$load) { ${PRELUDE} return function (exports, require, module, __filename, __dirname) {`
  return {
    format: 'commonjs',
    source: source.text,
    isCompiled: source.origin === 'compiler',
    instantiate: script.evaluate(head, '} })') as CommonJsCode['instantiate'],
  }
}

export function compileModule(source: Source): ModuleCode {
  const text = withoutHashbang(source.text)
  const tokens = tokenize(text)
  const parser = new DeclarationParser(tokens, (message, position) => {
    throw new SyntaxError(`${message} (${source.filename}:${text.slice(0, position).split('\n').length})`)
  })
  parser.parse()
  const { imports, exports } = parser.declarations
  const script = new ModuleScript(source, [
    ...parser.edits,
    ...dynamicImports(tokens),
    ...importMetas(tokens),
    ...importedCalls(tokens, imports),
  ])
  const isAsync = tokens.some((token) => token.text === 'await') && hasTopLevelAwait(script.body)
  const locals = [...exports.values()]
    .filter((local) => typeof local === 'string')
    .map((local) => `['${local}', () => ${local}]`)
  const head = [
    `(function (globalThis, $$load, $$meta, $$imports) { ${PRELUDE} with ($$imports) {`,
    `const $$value = (value) => value, { ${FREQUENT_GLOBALS.filter((name) => !imports.has(name)).join()} } = arguments[0];`,
    `return ${isAsync ? 'async ' : ''}function* ($$onLocals) { 'use strict'; $$onLocals([${locals.join()}]); yield;`,
  ].join(' ')
  return {
    format: 'module',
    ...parser.declarations,
    isAsync,
    instantiate: script.evaluate(head, '} } })') as ModuleCode['instantiate'],
  }
}

/** A static block allows `await` only within async functions. Any other syntax error recurs when the module is compiled. */
function hasTopLevelAwait(body: string): boolean {
  try {
    compileFunction(`(class { static { ${body}\n} })`)
    return false
  } catch {
    return true
  }
}

/** Whether the word at `index` is called, as opposed to being the name in a function or method definition. */
function isCall(tokens: readonly Token[], index: number): boolean {
  const { text, partner } = tokens[index + 1] ?? END
  if (tokens[index]?.kind !== 'word' || text !== '(' || partner === undefined) return false
  return tokens[partner + 1]?.text !== '{' || ['await', '='].includes(tokens[index - 1]?.text ?? '')
}

function dynamicImports(tokens: readonly Token[]): Edit[] {
  const edits: Edit[] = []
  for (const [index, token] of tokens.entries()) {
    if (!isCall(tokens, index)) continue
    if (token.text === 'import') edits.push({ ...token, text: '$$load' })
    if (token.text !== 'Function' && token.text !== 'eval') continue
    // Packages hide import() in a string, so that TypeScript does not turn it into require().
    const code = tokens[(tokens[index + 1]?.partner ?? 0) - 1] ?? END
    const text = code.text.replace(IMPORT_CALL, () => '$$load')
    if (text === code.text) continue
    edits.push({ ...code, text })
    if (token.text === 'Function') edits.push({ ...token, text: '$$Function' })
  }
  return edits
}

function importMetas(tokens: readonly Token[]): Edit[] {
  const edits: Edit[] = []
  for (const [index, { kind, text, start }] of tokens.entries()) {
    if (kind !== 'word' || text !== 'import') continue
    const property = tokens[index + 2] ?? END
    if (property.kind === 'property' && property.text === 'meta')
      edits.push({ start, end: property.end, text: '$$meta' })
  }
  return edits
}

/** A function found through `with` would be called with that object as `this`. */
function importedCalls(tokens: readonly Token[], imports: Declarations['imports']): Edit[] {
  return tokens
    .filter(
      ({ text }, index) =>
        imports.has(text) && text !== 'async' && isCall(tokens, index) && tokens[index - 1]?.text !== 'new',
    )
    .map((token) => ({ ...token, text: `$$value(${token.text})` }))
}
