/**
 * Jest runs a test, and with it rollcall and the programs, in a `vm` context. That realm has its own `Date`, `Math` and `Error`, and
 * copies of the other globals and of `process`. Node's own code, such as `fetch`, still uses those of the main realm.
 */
import { Session } from 'node:inspector'
import Module, { isBuiltin } from 'node:module'
import vm from 'node:vm'
import { SimulationError } from '../kernel/errors.ts'
import { presentNode } from './answers.ts'

export const mainGlobal = vm.runInThisContext('globalThis') as typeof globalThis
export const IS_SANDBOXED: boolean = mainGlobal !== globalThis

/** The global objects to patch. The test's comes first, because it copies from the other on first use. */
export const GLOBALS: readonly [typeof globalThis, ...(typeof globalThis)[]] = IS_SANDBOXED
  ? [globalThis, mainGlobal]
  : [globalThis]

/** Jest's `node:module` resolves and loads with Jest's own rules and mocks. */
export const NodeModule: typeof Module = IS_SANDBOXED ? mainGlobal.process.getBuiltinModule('module') : Module

/** The classes of the language whose instances Node's functions return or throw. */
const CLASSES = [
  'Object',
  'Function',
  'Array',
  'Map',
  'Set',
  'Date',
  'Promise',
  'Error',
  'AggregateError',
  'RangeError',
  'SyntaxError',
  'TypeError',
] as const

/** The ES modules that stand for built-in modules in the test's realm. Empty in the main realm. */
let builtinModules: readonly vm.SyntheticModule[] = []

/** Must be called before anything is patched. Throws `SIMULATION_NODE` in a realm in which hosts cannot be simulated. */
export function prepareRealm(): void {
  if (!IS_SANDBOXED) return
  builtinModules = syntheticModules().filter(
    ({ identifier, context }) =>
      isBuiltin(identifier) && context !== undefined && vm.runInContext('globalThis', context) === globalThis,
  )
  if (builtinModules.length === 0) {
    throw new SimulationError(
      'SIMULATION_NODE',
      "rollcall/sim/node cannot run in this sandbox: use the test runner's default Node environment",
    )
  }
  for (const name of CLASSES) acceptInstances(globalThis[name], mainGlobal[name])
}

/** Evaluates a script in the realm of the test. */
export function runInTestRealm(script: vm.Script): unknown {
  const context = builtinModules[0]?.context
  return context === undefined ? script.runInThisContext() : script.runInContext(context)
}

/** Named imports of built-in modules are copies, which this brings up to date. Jest's `syncBuiltinESMExports` does nothing. */
export function syncNamedImports(): void {
  Module.syncBuiltinESMExports()
  for (const module of builtinModules) {
    const { default: exports, ...named } = module.namespace as Record<string, object>
    for (const name of Object.keys(named)) module.setExport(name, Reflect.get(exports as object, name))
  }
}

/** The runner links these before any code of the test runs and does not expose them, so only a search of the heap finds them. */
function syntheticModules(): vm.SyntheticModule[] {
  if (vm.SyntheticModule === undefined) return []
  const key = 'rollcall.syntheticModules'
  const slot = { prototype: vm.SyntheticModule.prototype, found: [] as vm.SyntheticModule[] }
  const session = new Session()
  Reflect.set(mainGlobal, key, slot)
  session.connect()
  try {
    // A session with the own thread answers synchronously.
    session.post('Runtime.evaluate', { expression: `globalThis['${key}'].prototype` }, (_, { result }) => {
      session.post('Runtime.queryObjects', { prototypeObjectId: result.objectId as string }, (__, { objects }) => {
        const functionDeclaration = `function () { globalThis['${key}'].found = this }`
        session.post('Runtime.callFunctionOn', { objectId: objects.objectId, functionDeclaration })
      })
    })
  } finally {
    session.disconnect()
    Reflect.deleteProperty(mainGlobal, key)
  }
  return slot.found.filter(({ status }) => status === 'evaluated')
}

/** On a host, an error of `fs` or `fetch` is an `instanceof Error`, as it is without a sandbox. */
function acceptInstances(own: { readonly prototype: unknown }, main: object): void {
  const isInstance = Function.prototype[Symbol.hasInstance]
  Object.defineProperty(own, Symbol.hasInstance, {
    configurable: true,
    value(this: typeof own, value: unknown): boolean {
      if (isInstance.call(this, value)) return true
      return this.prototype === own.prototype && presentNode() !== undefined && isInstance.call(main, value)
    },
  })
}
