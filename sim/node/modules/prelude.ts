/** The code in front of a module that gives it the globals of its process. */
import { COPIED_GLOBALS, onGlobalReplaced } from './overlays.ts'
import type { Source } from './scripts.ts'

/** `$$Function` is the `Function` constructor with the module's `import()` in scope. */
const COMMON = [
  'var global = globalThis;',
  'function $$Function(...parts) { return Function("$$load", "return " + Function(...parts))($$load) }',
].join(' ')

/** How a module can use a name that its text lacks. */
const HIDDEN_NAME = /\beval\b|\\u/

/** A lookup through `with` is slow, so the globals that loops use most are bound inside it. */
const FREQUENT_GLOBALS =
  'undefined Array BigInt Infinity Map Math Number Object Set String Symbol Uint8Array Uint32Array'.split(' ')

/** What the code of {@link preludeOf} expects as `$$follow`. */
export function followGlobals(global: object, copy: () => void): void {
  copy()
  onGlobalReplaced(global, copy)
}

/** One line, which leaves a block open. There, each of `imports` is read from its function in `$$getters` at every use. */
export function preludeOf({ text: source, isOfTest }: Source, imports: readonly string[] = []): string {
  // The test's modules serve all hosts, so they must look these up at each use.
  const copied = isOfTest ? [] : COPIED_GLOBALS.filter((name) => source.includes(name) || HIDDEN_NAME.test(source))
  const copying = `var ${copied.join()}; $$follow(global, () => { ({ ${copied.join()} } = globalThis) });`
  const start = copied.length === 0 ? COMMON : `${COMMON} ${copying}`
  const assigned = copied.filter((name) => !imports.includes(name) && assigns(source, name))
  const accessors = [
    ...imports.map((name) => `get ${name}() { return $$getters.${name}() }`),
    ...assigned.map((name) => `get ${name}() { return ${name} }, set ${name}(value) { globalThis.${name} = value }`),
  ]
  if (accessors.length === 0) return `${start} {`
  const frequent = FREQUENT_GLOBALS.filter((name) => !imports.includes(name) && !assigns(source, name))
  return `${start} var $$getters = {}; with ({ __proto__: null, ${accessors.join()} }) { let { ${frequent.join()} } = arguments[0];`
}

/** Whether a statement may replace a global by its bare name, as in `JSON = require('json-bigint')`. */
function assigns(source: string, name: string): boolean {
  return new RegExp(String.raw`${name}(?=\s*=[^=>])(?<!(?:[\w$.#]|(?:[,(]|\bconst|\blet|\bvar)\s*)${name})`).test(
    source,
  )
}
