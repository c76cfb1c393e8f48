/** What the condition of `runUntil` may return. */
import { isThenable } from '../../src/input/checks.ts'

/** Any value but a promise. */
export type Truthiness =
  | boolean
  | number
  | bigint
  | string
  | null
  | undefined
  | (object & {
      /** A condition must not be async. */
      readonly then?: never
    })

/**
 * Converts a result to a boolean, unless it is truthy by mistake: a promise, a method that was not called, or the array of
 * `filter()`. The loop refuses those.
 */
export function truthOf(result: unknown): unknown {
  return isThenable(result) || typeof result === 'function' || Array.isArray(result) ? result : Boolean(result)
}
