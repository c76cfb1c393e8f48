/** The simulator's warnings about a test. A property test makes many simulations, so an identical one is given once in a process. */
import { withoutSecrets } from './secrets.ts'

const CODES = ['SIMULATION_OPTIONS', 'SIMULATION_OUTSIDE', 'PROPERTY_NOT_COVERED'] as const
const MAX_REMEMBERED = 1000

export type WarningCode = (typeof CODES)[number]

/** Their messages. Bound: `MAX_REMEMBERED`. */
const given = new Set<string>()

export function isWarningCode(code: unknown): code is WarningCode {
  return CODES.includes(code as WarningCode)
}

export function warnOfTest(message: string, code: WarningCode): void {
  if (given.has(message)) return
  if (given.size === MAX_REMEMBERED) given.clear()
  given.add(message)
  process.emitWarning(withoutSecrets(message), { code })
}

/** Each may now be given again. A worker leaves it to the test's thread to warn only once. */
export function forgetWarnings(): void {
  given.clear()
}
