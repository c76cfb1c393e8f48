/** Attributes the test's direct calls of a service to that service, and guards them. */
import { types } from 'node:util'
import { testActivity } from './activity.ts'
import { watchOutside } from './guard/watch.ts'
import { type CodeOwner, runAs, runWithin } from './owner.ts'

type Callable = (...given: readonly unknown[]) => unknown

/** Runs code that the test calls on a service, between two runs as within one. */
export function runWatchedAs<Answer>(owner: CodeOwner, then: () => Answer): Answer {
  using _watch = watchOutside()
  return runAs(owner, then)
}

/**
 * A service as the test sees it: its methods do the same, and what they do is attributed to the service. Anything but an object with
 * methods, or a function, is returned as it is.
 *
 * The target of the proxy is an empty object, since a frozen target would have to show its own methods. Methods are called on the
 * service itself, which may have private fields.
 */
export function attributed<S>(service: S, owner: CodeOwner): S {
  if (typeof service === 'function') return attributedFunction(service as Callable, owner, (self) => self) as S
  if (typeof service !== 'object' || service === null || Array.isArray(service)) return service
  /** By method: what the test gets in its place, each time the same. */
  const methods = new WeakMap<object, unknown>()
  const seen: object = new Proxy(
    {},
    {
      get: (_, key) => {
        testActivity.emit('read', owner.name)
        const value: unknown = runAs(owner, () => Reflect.get(service, key, service) as unknown)
        if (typeof value !== 'function' || key === 'constructor') return value
        const method =
          methods.get(value) ?? attributedFunction(value as Callable, owner, (self) => (self === seen ? service : self))
        methods.set(value, method)
        return method
      },
      set: (_, key, value) => runWithin(owner, () => Reflect.set(service, key, value, service)),
      has: (_, key) => Reflect.has(service, key),
      deleteProperty: (_, key) => Reflect.deleteProperty(service, key),
      ownKeys: () => Reflect.ownKeys(service),
      getOwnPropertyDescriptor: (_, key) => {
        const property = Reflect.getOwnPropertyDescriptor(service, key)
        return property && { ...property, configurable: true }
      },
      getPrototypeOf: () => Reflect.getPrototypeOf(service),
    },
  )
  return seen as S
}

/** `selfOf` gives the `this` with which it is called. */
function attributedFunction(original: Callable, owner: CodeOwner, selfOf: (self: unknown) => unknown): Callable {
  return new Proxy(original, {
    apply: (_, self, given) => {
      const result: unknown = runWatchedAs(owner, () => Reflect.apply(original, selfOf(self), given))
      if (types.isPromise(result)) testActivity.emit('promise', owner.name, result)
      return result
    },
  })
}
