/** Refuses arguments that a call would otherwise ignore. */
import { RollcallError } from '../../errors.ts'

const ONE_VALUE = 'to pass several values, put them in one, such as { type, data }'

/**
 * For calls such as `send(name, 'event', data)`. `last` is the last argument that the call takes, and `extra` has those after it.
 * The index and the array that `map()` and `forEach()` add are no mistake.
 */
export function refuseExtra(
  signature: string,
  last: unknown,
  extra: readonly unknown[],
  remedy: string = ONE_VALUE,
): void {
  if (extra.length === 0 || extra.every((value) => value === undefined)) return
  const [index, array] = extra
  if (typeof index === 'number' && Array.isArray(array) && Object.is(array[index], last)) return
  throw new RollcallError('ROLLCALL_OPTIONS', `${signature} takes no further argument; ${remedy}`)
}

/** An `EventTarget` takes `{ signal }` or `{ once }` there. */
export function refuseListenerOptions(method: 'on' | 'once', extra: readonly unknown[]): void {
  refuseExtra(`${method}(event, handler)`, undefined, extra, 'remove a handler with off()')
}

/** The whole list in place of a filtered one would be wrong in silence. A bound method that serves a route gets more arguments. */
export function refuseFilter(method: 'members' | 'peers' | 'departed', given: ArrayLike<unknown>): void {
  if (given.length !== 1 || given[0] === undefined) return
  const remedy = `write ${method}().filter((member) => member.name.startsWith('db-'))`
  throw new RollcallError('ROLLCALL_OPTIONS', `${method}() takes no filter; ${remedy}`)
}
