/**
 * Gives a rejection the stack of the call that it ends. An error that is made in a timer or for a packet has no frame of
 * that caller. It is marked where it is made, since a call can also reject with the user's errors, which must not change.
 */
import { RollcallError } from '../../errors.ts'

/** `own`: it ends one call. `shared`: it may end many, and each needs a copy for its stack. */
const marks = new WeakMap<object, 'own' | 'shared'>()

/** Marks an error that is made outside the one call that it ends. */
export function forCaller<Failure extends Error>(error: Failure): Failure {
  marks.set(error, 'own')
  return error
}

/** Marks an error that ends all open calls of some kind. */
export function forCallers(error: RollcallError): RollcallError {
  marks.set(error, 'shared')
  return error
}

/**
 * What a public method throws in place of `thrown`. Call it after the method's `await`, where V8 can follow the chain of
 * awaiting functions. The reason of the caller's `signal` belongs to whoever aborted it, even if that was another of our calls.
 */
export function withCaller(thrown: unknown, signal?: AbortSignal): unknown {
  const mark = thrown === signal?.reason ? undefined : marks.get(thrown as object)
  if (mark === undefined) return thrown
  const error = mark === 'own' ? (thrown as Error) : copyOf(thrown as RollcallError)
  marks.delete(error)
  // User code, such as a pool's callback, may have seen it and frozen it.
  if (Object.isExtensible(error)) Error.captureStackTrace(error, withCaller)
  return error
}

export function copyOf({ code, message, cause }: RollcallError): RollcallError {
  return new RollcallError(code, message, cause === undefined ? undefined : { cause })
}
