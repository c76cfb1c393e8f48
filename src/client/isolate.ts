import { isThenable, printed } from '../checks.ts'
import { RollcallError } from '../errors.ts'
import type { Surroundings } from '../surroundings.ts'

/**
 * Wraps a user's handler, so that what it throws or rejects with is an uncaught error and never reaches the caller.
 * The wrapper returns the handler's result, for a caller that waits for it.
 */
export function isolate<Values extends unknown[]>(
  handler: (...values: Values) => unknown,
  surroundings: Pick<Surroundings, 'uncaught' | 'handedOver'>,
): (...values: Values) => unknown {
  checkHandler(handler)
  const uncaught = (error: unknown): void => surroundings.uncaught(error)
  return (...values) => {
    surroundings.handedOver()
    try {
      const result = handler(...values)
      if (isThenable(result)) result.then(undefined, uncaught)
      return result
    } catch (error) {
      return uncaught(error)
    }
  }
}

export function checkHandler<Handler>(handler: Handler): Handler {
  if (typeof handler !== 'function')
    throw new RollcallError('ROLLCALL_OPTIONS', `a handler must be a function; got ${printed(handler)}`)
  return handler
}
