/** Tells a job that has stopped as its signal asked from one that has failed. */
import type { EventContext } from '../../cluster/client/isolate.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import { isOnlyAbort } from '../../input/thrown.ts'
import type { LeaseTerm } from './lease.ts'

/** A job's failure is uncaught even with `onHandlerError`. `onFailed` ends its term first, since the process may go on. */
export function jobContextOf(
  { surroundings, handlerContext }: { surroundings: Pick<Surroundings, 'uncaught'>; handlerContext: EventContext },
  onFailed: (token: number) => void,
): EventContext {
  return {
    ...handlerContext,
    onError(error, [term]) {
      const { token, signal } = term as LeaseTerm
      if (signal.aborted && isOnlyAbort(error, signal.reason)) return
      onFailed(token)
      surroundings.uncaught(error)
    },
  }
}
