/** Keeps the warnings of a failed attempt from the user. */
import { setImmediate as nextTurn } from 'node:timers/promises'

/** Emits the process warnings that match only once `attempt` has succeeded. Node's own code does not call `process.emitWarning`. */
export async function holdingWarnings<Value>(pattern: RegExp, attempt: () => Promise<Value>): Promise<Value> {
  const emit: unknown = Reflect.get(process, 'emit')
  const held: Error[] = []
  let isHolding = true
  function hold(this: unknown, ...given: unknown[]): unknown {
    const [event, warning] = given
    if (isHolding && event === 'warning' && pattern.test(String(warning))) return held.push(warning as Error) > 0
    return Reflect.apply(emit as () => unknown, this, given)
  }
  Reflect.set(process, 'emit', hold)
  // A warning is emitted in a later tick.
  const value = await attempt().finally(async () => {
    await nextTurn()
    isHolding = false
    // Otherwise a concurrent attempt or the module has wrapped it.
    if (Reflect.get(process, 'emit') === hold) Reflect.set(process, 'emit', emit)
  })
  for (const warning of held) process.emit('warning', warning)
  return value
}
