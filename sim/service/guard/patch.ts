/** Replaces a property, and puts it back. */
import { runInThisContext } from 'node:vm'
import { sharedByCopies } from '../copies.ts'
import type { Entry } from './caller.ts'

export type Undo = () => void

/** Maps the value of a property to what its reader gets. `getter` is given while an accessor is being read. */
export type Wrap = (value: unknown, getter?: Entry) => unknown

interface Layer {
  readonly wrap: Wrap
  /** The function or getter that it has replaced. */
  readonly below: unknown
}

/** By the function or getter that a patch has installed. Made in the main realm, so that it keeps no test file of Jest in memory. */
const layers = sharedByCopies('layers', () => runInThisContext('new WeakMap()') as WeakMap<object, Layer>)

/** A patch cannot be undone while one of another copy of the simulator lies above it. Each run would then add a layer. */
function isApplied(wrap: Wrap, top: unknown): boolean {
  const layer = layers.get(top as object)
  return layer !== undefined && (layer.wrap === wrap || isApplied(wrap, layer.below))
}

/** Whether {@link patch} has installed this function. */
export function isLayer(value: object): boolean {
  return layers.has(value)
}

/** Wraps an own property, if there is one. It keeps its flags, and an accessor stays an accessor. */
export function patch(holder: object, name: string, wrap: Wrap): Undo {
  const before = Object.getOwnPropertyDescriptor(holder, name)
  const below: unknown = before?.get ?? before?.value
  if (before === undefined || isApplied(wrap, below)) return () => {}
  function get(this: unknown): unknown {
    return wrap(before?.get?.call(this), get)
  }
  const change: PropertyDescriptor = 'value' in before ? { value: wrap(before.value) } : { get }
  const top: unknown = change.get ?? change.value
  if (typeof top === 'function' && top !== below) layers.set(top, { wrap, below })
  // The global object of a `vm` context, such as Jest's, resets the flags that a descriptor omits.
  Object.defineProperty(holder, name, { ...before, ...change })
  return () => {
    // A mock or a fake timer that the test has installed meanwhile stays.
    const now = Object.getOwnPropertyDescriptor(holder, name)
    if (now?.value === change.value && now?.get === change.get) Reflect.defineProperty(holder, name, before)
  }
}

/** A check returns this if it has answered the call itself. */
export const ANSWERED: unique symbol = Symbol('answered')

/** The same function or class, except that `check` sees the arguments first and may throw. */
export function checked(
  original: object,
  check: (given: readonly unknown[], entry: Entry, self?: unknown) => unknown,
): object {
  function apply(target: () => unknown, self: unknown, given: unknown[]): unknown {
    return check(given, apply, self) === ANSWERED ? undefined : Reflect.apply(target, self, given)
  }
  function construct(target: () => unknown, given: unknown[], maker: () => unknown): object {
    check(given, construct)
    return Reflect.construct(target, given, maker) as object
  }
  return new Proxy(original as () => unknown, { apply, construct })
}
