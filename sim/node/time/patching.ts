/** Patches for getters and constructors, and state that is kept per simulated process. */
import { presentNode, type SimulatedNode } from '../answers.ts'

/** Returns a function that gives each process its own value, created on first use. */
export function perProcess<State>(create: (node: SimulatedNode) => State): (node: SimulatedNode) => State {
  const states = new WeakMap<SimulatedNode, State>()
  return (node) => {
    if (!states.has(node)) states.set(node, create(node))
    return states.get(node) as State
  }
}

/** Replaces a getter for all callers. `read` calls the original. */
export function replaceGetter<Self extends object>(holder: Self, name: string, by: (self: Self, read: () => unknown) => unknown): void {
  const property = Object.getOwnPropertyDescriptor(holder, name)
  if (property === undefined) return
  Object.defineProperty(holder, name, {
    get(this: Self): unknown {
      return by(this, () => (property.get === undefined ? property.value : property.get.call(this)))
    },
  })
}

type Constructor = new (...args: unknown[]) => object

/** On simulated hosts `virtual` makes the instances of a global class and of its subclasses. `exporter` is a module that also has the class. */
export function patchConstructor<Args extends unknown[]>(
  name: string,
  virtual: (node: SimulatedNode, args: Args, construct: (...args: unknown[]) => object) => object,
  exporter?: object,
): void {
  const original = Reflect.get(globalThis, name) as Constructor
  const replacement: Constructor = new Proxy(original, {
    construct: (_, args, target) => {
      const construct = (...actual: unknown[]): object => Reflect.construct(original, actual, target === replacement ? original : target) as object
      const node = presentNode()
      return node === undefined ? construct(...args) : virtual(node, args as Args, construct)
    },
  })
  Reflect.set(original.prototype as object, 'constructor', replacement)
  Reflect.set(globalThis, name, replacement)
  if (exporter !== undefined) Reflect.set(exporter, name, replacement)
}
