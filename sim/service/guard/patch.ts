/** Replaces a property, and puts it back. */
import type { Entry } from './caller.ts'

export type Undo = () => void

/** Maps the value of a property to what its reader gets. `getter` is given while an accessor is being read. */
export type Wrap = (value: unknown, getter?: Entry) => unknown

/** Wraps an own property, if there is one. It keeps its flags, and an accessor stays an accessor. */
export function patch(holder: object, name: string, wrap: Wrap): Undo {
  const before = Object.getOwnPropertyDescriptor(holder, name)
  if (before === undefined) return () => {}
  function get(this: unknown): unknown {
    return wrap(before?.get?.call(this), get)
  }
  const change: PropertyDescriptor = 'value' in before ? { value: wrap(before.value) } : { get }
  // The global object of a `vm` context, such as Jest's, resets the flags that a descriptor omits.
  Object.defineProperty(holder, name, { ...before, ...change })
  return () => {
    // A mock or a fake timer that the test has installed meanwhile stays.
    const now = Object.getOwnPropertyDescriptor(holder, name)
    if (now?.value === change.value && now?.get === change.get) Reflect.defineProperty(holder, name, before)
  }
}

/** The same function or class, except that `check` sees the arguments first and may throw. */
export function checked(original: object, check: (given: readonly unknown[], entry: Entry) => void): object {
  function apply(target: () => unknown, self: unknown, given: unknown[]): unknown {
    check(given, apply)
    return Reflect.apply(target, self, given)
  }
  function construct(target: () => unknown, given: unknown[], maker: () => unknown): object {
    check(given, construct)
    return Reflect.construct(target, given, maker) as object
  }
  return new Proxy(original as () => unknown, { apply, construct })
}
