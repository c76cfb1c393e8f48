import { isThenable, printed, type Thenable } from '../../input/checks.ts'
import { RollcallError } from '../../errors.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'

/** Where the user's handlers run. */
export interface HandlerContext extends Pick<Surroundings, 'handedOver'> {
  /** Receives what a handler has thrown or rejected with, and the arguments of that call. */
  onError(error: unknown, values: readonly unknown[]): void
}

export interface EventContext extends HandlerContext {
  /** Runs a handler as work, which a leave finishes. `consumer` is what a warning calls it. */
  runHandler(consumer: string, start: () => Promise<unknown> | undefined): void
}

/** Errors go to the option `onHandlerError`. Without it they are uncaught, and so are its own. */
export function handlerContextOf(
  surroundings: Pick<Surroundings, 'uncaught' | 'handedOver'>,
  runHandler: EventContext['runHandler'],
  onHandlerError?: (error: unknown) => unknown,
): EventContext {
  const handedOver = (): void => surroundings.handedOver()
  const uncaught: EventContext = { handedOver, runHandler, onError: (error) => surroundings.uncaught(error) }
  if (onHandlerError === undefined) return uncaught
  const report = isolate(onHandlerError, uncaught)
  return { ...uncaught, onError: (error) => runHandler('onHandlerError', () => report(error)) }
}

/** A user's handler that neither throws nor rejects. For an async one, it returns a promise that resolves when that has settled. */
export type Isolated<Values extends unknown[]> = (...values: Values) => Promise<unknown> | undefined

/** Wraps a user's handler, so that what it throws or rejects with goes to the context and never reaches the caller. */
export function isolate<Values extends unknown[]>(
  handler: (...values: Values) => unknown,
  context: HandlerContext,
): Isolated<Values> {
  checkHandler(handler)
  return (...values) => {
    context.handedOver()
    try {
      const result = handler(...values)
      return isThenable(result) ? settlementOf(result, context, values) : undefined
    } catch (error) {
      context.onError(error, values)
      return undefined
    }
  }
}

/** A query builder runs its query at each call of `then`, so this is the only one. */
function settlementOf(result: Thenable, context: HandlerContext, values: readonly unknown[]): Promise<void> {
  const { promise: settled, resolve: settle } = Promise.withResolvers<void>()
  result.then(
    () => settle(),
    (error) => {
      settle()
      context.onError(error, values)
    },
  )
  return settled
}

export function checkHandler<Handler>(handler: Handler): Handler {
  if (typeof handler !== 'function')
    throw new RollcallError('ROLLCALL_OPTIONS', `a handler must be a function; got ${printed(handler)}`)
  return handler
}
