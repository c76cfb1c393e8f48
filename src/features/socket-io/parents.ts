/**
 * A parent namespace emits once for each of its children, and each child reaches the clients of all namespaces with its
 * name. Socket.IO can leave a parent with several children of one name, or with none although clients are connected.
 */
import type { Namespace, ParentNamespace } from './contract.ts'

/** Remembers the parent of a namespace that is no longer among its children. */
const parents = new WeakMap<Namespace, ParentNamespace>()

/** Call this before Socket.IO drops the namespace. */
export function noteParent(nsp: Namespace): void {
  for (const parent of nsp.server.parentNsps?.values() ?? []) if (parent.children.has(nsp)) parents.set(nsp, parent)
}

/** Makes the last of these namespaces, which have one name, its parent's only child with that name. */
export function keepOneChild(namespaces: readonly Namespace[]): void {
  for (const nsp of namespaces) {
    noteParent(nsp)
    const parent = parents.get(nsp)
    if (parent === undefined) continue
    for (const child of parent.children) {
      if (child.name !== nsp.name || child === nsp) continue
      parents.set(child, parent)
      parent.children.delete(child)
    }
    parent.children.add(nsp)
  }
}
