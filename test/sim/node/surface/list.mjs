// Prints the public APIs of this Node as JSON, and whether rollcall/sim/node replaces each.
import { builtinModules, isBuiltin } from 'node:module'

/** Globals whose members differ in kind. */
const NAMESPACES = [
  'globalThis',
  'AbortSignal',
  'Atomics',
  'URL',
  'WebAssembly',
  'Temporal.Now',
  'Navigator.prototype',
  'Performance.prototype',
]
/** Node 20 and 22 leave these out of their list. */
const PREFIXED = ['node:sea', 'node:sqlite', 'node:test', 'node:test/reporters']
/** Private names, parts of every class, and `promises`, which is listed as a module. */
const IGNORED = /^(?:_.*|length|name|prototype|constructor|constants|promises)$/

const holders = [
  ...NAMESPACES.map((path) => [path, path.split('.').reduce((holder, key) => holder?.[key], globalThis) ?? {}]),
  ...[...new Set([...builtinModules, ...PREFIXED])]
    .filter((id) => isBuiltin(id) && !id.startsWith('_'))
    .map((id) => [id.replace('node:', ''), process.getBuiltinModule(id)]),
]

function valueOf(holder, name) {
  try {
    return holder[name]
  } catch {
    // A getter of a prototype.
    return Object.getOwnPropertyDescriptor(holder, name).get
  }
}

const apis = holders
  .flatMap(([owner, holder]) =>
    Object.getOwnPropertyNames(holder)
      .filter((name) => !IGNORED.test(name))
      .map((name) => ({ owner, holder, name, value: valueOf(holder, name) })),
  )
  .filter(({ name, value }) => Object(value) === value || name !== name.toUpperCase())

await import('rollcall/sim/node')
const listed = apis.map(({ owner, holder, name, value }) => ({
  owner,
  name,
  isReplaced: typeof value === 'function' && value !== valueOf(holder, name),
}))
console.log(JSON.stringify(listed))
