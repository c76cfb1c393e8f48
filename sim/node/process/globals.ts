import { presentNode, type SimulatedNode } from '../answers.ts'

/** Gives a global its own value on each host for which `create` returns one. Assignments by that host stay there. */
export function perProcessGlobal(name: string, create: (node: SimulatedNode) => unknown): void {
  let shared: unknown = Reflect.get(globalThis, name)
  const values = new WeakMap<SimulatedNode, unknown>()
  const valueOn = (node: SimulatedNode): unknown => values.getOrInsertComputed(node, create)
  Object.defineProperty(globalThis, name, {
    configurable: true,
    get() {
      const node = presentNode()
      return (node && valueOn(node)) ?? shared
    },
    set(value: unknown) {
      const node = presentNode()
      if (node === undefined || valueOn(node) === undefined) shared = value
      else values.set(node, value)
    },
  })
}
