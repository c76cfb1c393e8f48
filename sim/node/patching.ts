/** Patches for getters and constructors, and state that is kept per simulated process. */
import { warnUnpatched } from '../service/guard/warn.ts'
import { installPatch, presentNode, type SimulatedNode } from './answers.ts'

/** The process whose code is running, if it runs an entry file. */
export function presentProgram(): SimulatedNode | undefined {
  const node = presentNode()
  return node?.host.control.program === undefined ? undefined : node
}

/** Returns a function that gives each process its own value, created on first use. */
export function perProcess<State>(create: (node: SimulatedNode) => State): (node: SimulatedNode) => State {
  const states = new WeakMap<SimulatedNode, State>()
  return (node) => states.getOrInsertComputed(node, create)
}

/** Replaces a getter for all callers. `read` calls the original. */
export function replaceGetter<Self extends object>(
  holder: Self,
  name: string,
  by: (self: Self, read: () => unknown) => unknown,
): void {
  const property = Object.getOwnPropertyDescriptor(holder, name)
  // Not every version of Node has each.
  if (!(name in holder)) return
  if (!property?.configurable) return warnUnpatched(name)
  Object.defineProperty(holder, name, {
    get(this: Self): unknown {
      return by(this, () => (property.get === undefined ? property.value : property.get.call(this)))
    },
  })
}

type Constructor = new (...args: unknown[]) => object
type Construct<Args> = (node: SimulatedNode, args: Args, original: (...args: unknown[]) => object) => object

/** On simulated hosts, `new` calls `construct`. The holders all export the same class; subclasses and `instanceof` keep working. */
export function patchConstructor<Args extends unknown[]>(
  holders: readonly [object, ...object[]],
  name: string,
  construct: Construct<Args>,
): void {
  const real = Reflect.get(holders[0], name) as Constructor
  const patched: Constructor = new Proxy(real, {
    construct: (_, args: unknown[], newTarget) => {
      const original = (...others: unknown[]): object =>
        Reflect.construct(real, others, newTarget === patched ? real : newTarget) as object
      const node = presentNode()
      return node === undefined ? original(...args) : construct(node, args as Args, original)
    },
  })
  installPatch(real.prototype as object, 'constructor', patched)
  for (const holder of holders) installPatch(holder, name, patched)
}
