import { type Fields, flag, optional, problemsOf } from '../../src/input/checks.ts'
import { refuseIf } from '../kernel/errors.ts'
import { optionsOf } from '../kernel/options.ts'

/** Throws `SIMULATION_OPTIONS` with all problems. Every backend has the option `crashes`, besides its own `fields`. */
export function checkOptions(backend: string, options: unknown, fields: Fields): void {
  refuseIf(problemsOf(options, optionsOf({ ...fields, crashes: optional(flag) })), `the options of ${backend}() have`)
}
