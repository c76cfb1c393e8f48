/** A program's own references to Node's functions. They know its host, whoever calls them and however late. */
import realProcess from 'node:process'
import { promisify } from 'node:util'
import { runHandler } from '../../service/owner.ts'
import type { SimulatedNode } from '../answers.ts'
import { boundTo, type Callable, type Enter, enterHost, visitDisk } from './direct.ts'

/**
 * These compute, call back or wait, which on a host would move the test's callbacks there or need virtual time. Every other module is
 * bound, including any that Node adds.
 */
const UNBOUND_MODULES: ReadonlySet<string> = new Set(
  `assert async_hooks buffer constants crypto diagnostics_channel domain perf_hooks punycode querystring readline stream
  string_decoder sys test timers url util vm zlib`.split(/\s+/),
)

/** Classes and the default of a TLS option are compared by identity. Of `node:path`, only two functions read the working directory. */
const UNBOUND_FUNCTIONS = /\.[A-Z]|^tls\.checkServerIdentity|^path\.(?!resolve|relative)/

/** The properties in which one of Node's functions has another form of itself. */
const FORMS = ['native', promisify.custom]

/** A live view of a built-in module. `builtin` gives the program's other modules. */
export function boundModule(node: SimulatedNode, id: string, shared: object, builtin: (id: string) => object): object {
  const [, family = ''] = id.split(/[:/]/)
  // A proxy cannot replace a frozen function, and Node's permission model freezes `node:path`.
  if (UNBOUND_MODULES.has(family) || Object.isFrozen(shared)) return shared
  const bind = binder(node, family === 'fs' ? visitDisk : enterHost)
  const get = (_: object, key: string | symbol): unknown => {
    const value: unknown = Reflect.get(shared, key)
    if (key === 'promises' && value !== undefined) return builtin(`${id}/promises`)
    if (typeof value !== 'function' || !Object.hasOwn(shared, key)) return value
    return bind(value as Callable, `${family}.${String(key)}`)
  }
  return new Proxy(shared, {
    get,
    // graceful-fs copies a module by its descriptors.
    getOwnPropertyDescriptor(_, key) {
      const property = Reflect.getOwnPropertyDescriptor(shared, key)
      if (property?.configurable !== true) return property
      return 'value' in property ? { ...property, value: get(_, key) } : { ...property, get: () => get(_, key) }
    },
  })
}

/** Gives the same result for the same function. */
function binder(node: SimulatedNode, enter: Enter): (original: Callable, path: string) => Callable {
  const known = new WeakMap<Callable, Callable>()
  return function bind(original, path) {
    let bound = known.get(original)
    if (bound !== undefined) return bound
    bound = UNBOUND_FUNCTIONS.test(path) ? original : boundTo(node, original, enter)
    known.set(original, bound)
    if (bound === original) return bound
    for (const key of Reflect.ownKeys(original)) {
      const property = Reflect.getOwnPropertyDescriptor(original, key) as PropertyDescriptor
      if (FORMS.includes(key) && typeof property.value === 'function') property.value = bind(property.value, path)
      Reflect.defineProperty(bound, key, property)
    }
    return bound
  }
}

/** The globals that each module of a program has in its scope. Must be called as that process. */
export function hostGlobals(node: SimulatedNode): object {
  // Looked up at each call, since a test may install a stub at any time.
  const forward = (name: string, find: () => unknown): Callable => {
    const call: Callable = (...given) => Reflect.apply(find() as Callable, undefined, given)
    return Object.defineProperty(boundTo(node, call), 'name', { value: name })
  }
  for (const name of ['chdir', 'cwd', 'kill', 'umask']) {
    const value = forward(name, () => Reflect.get(realProcess, name))
    Object.defineProperty(process, name, { value, configurable: true, enumerable: true, writable: true })
  }
  return { process, fetch: forward('fetch', () => runHandler(() => globalThis.fetch)) }
}
