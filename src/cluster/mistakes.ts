/** Options that are valid but probably not what the user meant. Rejecting them would break programs that run today. */
import { RollcallError } from '../errors.ts'
import { isTextKey } from '../input/keys.ts'
import { type BaseOptions, normalizeOptions } from './options.ts'

/** The warnings for options that have passed validation. */
export function optionMistakes(written: unknown, { thread }: { readonly thread: boolean }): RollcallError[] {
  const { hungAfterMs, keys } = normalizeOptions(written) as BaseOptions
  const warnings: RollcallError[] = []
  if (hungAfterMs !== undefined && !thread) {
    const message = 'hungAfterMs has no effect without a protocol thread; set thread: true, or remove it'
    warnings.push(new RollcallError('ROLLCALL_OPTIONS', message))
  }
  const index = Array.isArray(keys) ? keys.findIndex(isTextKey) : -1
  if (index >= 0) {
    const problem = `keys[${index}] is 32 bytes of text, such as a placeholder or a truncated file, and is used as a raw key`
    warnings.push(new RollcallError('ROLLCALL_KEY', `${problem}; rotate to 32 random bytes`))
  }
  return warnings
}
