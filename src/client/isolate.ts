import { isThenable, printed, type Thenable } from '../checks.ts'
import { RollcallError } from '../errors.ts'
import type { Surroundings } from '../surroundings.ts'

/**
 * Wraps a user's handler, so that what it throws or rejects with is an uncaught error and never reaches the caller.
 * For an async handler, the wrapper returns a promise that resolves when that has settled.
 */
export function isolate<Values extends unknown[]>(
  handler: (...values: Values) => unknown,
  surroundings: Pick<Surroundings, 'uncaught' | 'handedOver'>,
): (...values: Values) => Promise<unknown> | undefined {
  checkHandler(handler)
  const uncaught = (error: unknown): void => surroundings.uncaught(error)
  return (...values) => {
    surroundings.handedOver()
    try {
      const result = handler(...values)
      if (isThenable(result)) return settlementOf(result, uncaught)
    } catch (error) {
      uncaught(error)
    }
    return undefined
  }
}

/** A query builder runs its query at each call of `then`, so this is the only one. */
function settlementOf(result: Thenable, uncaught: (error: unknown) => void): Promise<void> {
  let settle: () => void
  const settled = new Promise<void>((resolve) => (settle = resolve))
  result.then(
    () => settle(),
    (error) => {
      settle()
      uncaught(error)
    },
  )
  return settled
}

export function checkHandler<Handler>(handler: Handler): Handler {
  if (typeof handler !== 'function')
    throw new RollcallError('ROLLCALL_OPTIONS', `a handler must be a function; got ${printed(handler)}`)
  return handler
}
