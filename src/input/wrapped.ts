/** Objects that keep their contents outside their fields would pass for empty options, and so for a member without a key. */
import { isObject, isThenable } from './checks.ts'
import { RollcallError } from '../errors.ts'
import { typeTag } from './realm.ts'

const FROM_ENTRIES = 'Convert it with Object.fromEntries()'

const REMEDIES: ReadonlyMap<string, string> = new Map([
  ['Promise', 'Await it first'],
  ['URL', 'Pass its parts, as in { host: url.hostname, port: url.port }'],
  ['Map', FROM_ENTRIES],
  ['URLSearchParams', FROM_ENTRIES],
])

/** Throws `ROLLCALL_OPTIONS` for such an object. The message leaves out its contents, which may hold a key. */
export function refuseWrapped(name: string, value: unknown): void {
  if (!isObject(value)) return
  const type = isThenable(value) ? 'Promise' : typeTag(value)
  const remedy = REMEDIES.get(type)
  if (remedy !== undefined)
    throw new RollcallError('ROLLCALL_OPTIONS', `${name} must be a plain object; got a ${type}. ${remedy}`)
}
