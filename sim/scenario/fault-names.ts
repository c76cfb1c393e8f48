/** Checks the names of faults. There are too many to find the right one in a list, so a near miss gets a suggestion. */
import { type Check, nearest, oneOf, problem } from '../../src/input/checks.ts'

/** The name that was probably meant, also by a longer word such as `deployment`. Undefined if none is near, or `typed` is one. */
export function meantFault(typed: unknown, names: readonly string[]): string | undefined {
  if (typeof typed !== 'string' || names.includes(typed)) return undefined
  const word = typed.toLowerCase()
  return nearest(word, names) ?? names.findLast((name) => word.startsWith(name))
}

/** `otherwise` judges all but the near misses. */
export function faultName(names: readonly string[], otherwise: Check = oneOf(names)): Check {
  return (value, path, problems) => {
    const meant = meantFault(value, names)
    if (meant === undefined) otherwise(value, path, problems)
    else problems.push(problem(path, `is not a kind of fault, did you mean "${meant}"?`, value))
  }
}
