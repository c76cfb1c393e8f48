/** Patches the constructors of Node's classes. */
import { presentNode, type SimulatedNode } from './answers.ts'

type Constructor = new (...args: unknown[]) => object
type Construct = (node: SimulatedNode, args: unknown[], original: (...args: unknown[]) => object) => object

/** On simulated hosts, `new` calls `construct`. The holders all export the same class; subclasses and `instanceof` keep working. */
export function patchConstructor(holders: readonly [object, ...object[]], name: string, construct: Construct): void {
  const real = Reflect.get(holders[0], name) as Constructor
  const patched: Constructor = new Proxy(real, {
    construct: (_, args: unknown[], newTarget) => {
      const original = (...others: unknown[]): object => Reflect.construct(real, others, newTarget === patched ? real : newTarget) as object
      const node = presentNode()
      return node === undefined ? original(...args) : construct(node, args, original)
    },
  })
  Reflect.set(real.prototype as object, 'constructor', patched)
  for (const holder of holders) Reflect.set(holder, name, patched)
}
