/** Observes the use of Node's APIs without changing what they do. */
import { checked } from './escapes.ts'
import type { Entry } from './guard/caller.ts'
import { mainProcess, quietly } from './main-process.ts'
import type { WatchedApis } from './warnings.ts'

type OnUse = (values: readonly unknown[], entry: Entry) => void
type Report = (api: string, problem: string, entry: Entry) => void

/** Finds the APIs that this version of Node has. Each returned function starts to watch one, and returns its undo. */
export function apiWatchers(root: object, groups: readonly WatchedApis[], report: Report): (() => () => void)[] {
  return groups.flatMap(({ paths, problem, applies }) =>
    paths.split(/\s+/).flatMap((path) => {
      const isGetter = path.endsWith('?')
      const keys = path.replace('?', '').split('.')
      const name = keys.pop() as string
      const holder = quietly(() => holderOf(root, keys, name))
      if (holder === undefined) return []
      // A lazy getter may replace itself, or warn, at its first read.
      if (!isGetter) quietly(() => Reflect.get(holder, name) as unknown)
      const api = path.replace(/^node:|\.prototype|\?$|(?<=^Temporal\.Now).*/g, '')
      const onUse: OnUse = (values, entry) => {
        if (applies?.(values) ?? true) report(api, problem, entry)
      }
      return [watcher(holder, name, isGetter ? observeReads(onUse) : observeCalls(onUse))]
    }),
  )
}

/** The object in the prototype chain that has the property. Throws if there is none. */
function holderOf(root: object, keys: readonly string[], name: string): object {
  let holder = root
  for (const key of keys)
    holder = (key.startsWith('node:') ? mainProcess.getBuiltinModule(key) : Reflect.get(holder, key)) as object
  while (!Object.hasOwn(holder, name)) holder = Object.getPrototypeOf(holder) as object
  return holder
}

/** Maps the value of a property to what its reader gets. `getter` is given while the property is being read. */
type Observe = (value: unknown, getter?: Entry) => unknown

function observeReads(onUse: OnUse): Observe {
  return (value, getter) => {
    if (getter !== undefined) onUse([value], getter)
    return value
  }
}

function observeCalls(onUse: OnUse): Observe {
  const proxies = new WeakMap<object, object>()
  return (value) => {
    // The mocks of node:test, Vitest and Jest have this property.
    if (typeof value !== 'function' || Reflect.get(value, 'mock') !== undefined) return value
    if (!proxies.has(value)) proxies.set(value, checked(value, onUse))
    return proxies.get(value)
  }
}

function watcher(holder: object, name: string, observe: Observe): () => () => void {
  return () => {
    const before = Object.getOwnPropertyDescriptor(holder, name)
    if (before === undefined) return () => {}
    function get(this: unknown): unknown {
      return observe(before?.get?.call(this), get)
    }
    const patch: PropertyDescriptor = 'value' in before ? { value: observe(before.value) } : { get }
    Reflect.defineProperty(holder, name, patch)
    return () => {
      // A mock that the test has installed meanwhile stays.
      const now = Object.getOwnPropertyDescriptor(holder, name)
      if (now?.value === patch.value && now?.get === patch.get) Reflect.defineProperty(holder, name, before)
    }
  }
}
