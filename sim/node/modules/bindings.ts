/** The variables that modules export, and the namespace objects that show them. */

/** `isForMember` if only a property of the value is wanted. A namespace may then give its {@link copyOfNamespace}. */
export type Getter = (isForMember?: 1) => unknown

/** Each variable has one, however many modules export it again. */
export interface Binding {
  read: Getter
  /** Whether the value can no longer change, so that an importer may copy it. */
  isFinal(): boolean
  /** Whether the first read runs a getter of CommonJS, which may load further modules or warn. */
  readonly isLazy?: boolean
  /** Calls back if `read` is replaced by a faster function. */
  follow?: (onReplaced: () => void) => void
  readonly isNamespace?: boolean
}

/** A property of what CommonJS, JSON or a built-in module exports. */
export function propertyBinding(values: object, name: string, isSnapshot: boolean): Binding {
  const { get, writable } = Object.getOwnPropertyDescriptor(values, name) ?? {}
  if (get === undefined)
    return { read: () => Reflect.get(values, name), isFinal: () => isSnapshot || writable === false }
  if (!isSnapshot) return { read: get.bind(values), isFinal: () => false }
  let first: { readonly value: unknown } | undefined
  const read = (): unknown => (first ??= { value: Reflect.get(values, name) }).value
  const isFinal = (): boolean => {
    try {
      read()
    } catch {
      // The error belongs to a use of the import, and there may be none.
    }
    return first !== undefined
  }
  return { read, isFinal, isLazy: true }
}

export const NAMESPACE_TAG: PropertyDescriptorMap = { [Symbol.toStringTag]: { value: 'Module' } }

/**
 * A copy for expressions such as `bits.rotate`, with plain values in place of getters. The namespace itself cannot have those: a proxy
 * must pass on a frozen value unchanged, and programs wrap namespaces in proxies.
 */
export function copyOfNamespace(bindings: ReadonlyMap<string, Binding>): object {
  // `Object.create(null)` would make a hash table, whose properties V8 cannot inline.
  const copy = Object.defineProperties(Object.setPrototypeOf({}, null) as object, NAMESPACE_TAG)
  for (const [name, binding] of bindings) {
    const isPlain = binding.isLazy !== true && binding.isNamespace !== true && binding.isFinal()
    Object.defineProperty(
      copy,
      name,
      isPlain ? { enumerable: true, value: binding.read() } : { enumerable: true, get: binding.read },
    )
  }
  return Object.preventExtensions(copy)
}
