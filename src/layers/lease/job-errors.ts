/** Tells a job that has stopped as its signal asked from one that has failed. */
import type { HandlerContext } from '../../client/isolate.ts'
import type { Surroundings } from '../../surroundings.ts'
import { fieldOf } from '../../thrown.ts'

/** Far more wrappers than any client adds. A chain of causes can be a cycle. */
const CAUSES_LIMIT = 64

/** A job's failure is uncaught even with `onHandlerError`, since a member that went on would hold its lease idle. */
export function jobContextOf(surroundings: Pick<Surroundings, 'uncaught' | 'handedOver'>): HandlerContext {
  return {
    handedOver: () => surroundings.handedOver(),
    onError(error, [term]) {
      const signal = fieldOf(term, 'signal') as AbortSignal | undefined
      if (signal?.aborted !== true || !isCausedOnlyBy(error, signal.reason)) surroundings.uncaught(error)
    },
  }
}

function isCausedOnlyBy(thrown: unknown, reason: unknown): boolean {
  let error = thrown
  for (let depth = 0; error !== undefined && depth < CAUSES_LIMIT; depth++) {
    if (error === reason) return true
    if (holdsOtherErrors(error)) return false
    error = fieldOf(error, 'cause')
  }
  return false
}

/** As an `AggregateError` and a `SuppressedError` do. */
function holdsOtherErrors(error: unknown): boolean {
  const errors = fieldOf(error, 'errors')
  return (Array.isArray(errors) && errors.length > 0) || fieldOf(error, 'suppressed') !== undefined
}
