/** Wraps a method of Node for a while. */

/** On a finished wrapper: the function that it replaced. Copies of rollcall in one process share this key, so it must never change. */
const WRAPPED = Symbol.for('rollcall.wrappedKill')

type Method = (...args: never[]) => unknown

/** Gets each call in place of the method. `proceed` makes that call. */
export type Wrapper<Self, Args> = (self: Self, args: Args, proceed: () => unknown) => unknown

/**
 * Returns a function that restores the method. If other code has wrapped it too meanwhile, this wrapper stays beneath that one,
 * and only passes calls on.
 */
export function wrapMethod<Name extends string, Holder extends Record<Name, Method>>(
  holder: Holder,
  name: Name,
  wrapper: Wrapper<Holder, Parameters<Holder[Name]>>,
): () => void {
  const original = holder[name]
  function wrapped(this: Holder, ...args: Parameters<Holder[Name]>): unknown {
    const proceed = (): unknown => Reflect.apply(original, this, args)
    return WRAPPED in wrapped ? proceed() : wrapper(this, args, proceed)
  }
  Reflect.set(holder, name, wrapped)
  return () => {
    Reflect.set(wrapped, WRAPPED, original)
    // Wrappers finish in any order. The outermost one also removes the finished ones beneath it.
    while (WRAPPED in holder[name]) {
      if (!Reflect.set(holder, name, Reflect.get(holder[name], WRAPPED))) break
    }
  }
}
