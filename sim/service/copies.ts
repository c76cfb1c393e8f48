/**
 * A process may have several copies of the simulator. Jest loads one for each test file, and Node one more for the property modules of
 * them all. They share Node's modules and the real process.
 */
import { mainProcess } from './main-process.ts'

function keyOf(name: string): symbol {
  return Symbol.for(`rollcall.${name}`)
}

/** The same value for all copies. The first one to ask creates it. */
export function sharedByCopies<Value extends object>(name: string, create: () => Value): Value {
  const key = keyOf(name)
  if (!Object.hasOwn(mainProcess, key)) Object.defineProperty(mainProcess, key, { value: create(), configurable: true })
  return Reflect.get(mainProcess, key) as Value
}

/** A shared value keeps the test file that created it in memory. */
export function stopSharing(name: string): void {
  Reflect.deleteProperty(mainProcess, keyOf(name))
}
