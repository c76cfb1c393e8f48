/** A service with all that it takes to play and to judge it, as one value: what `rollcall-sim --service` reads from a file. */
import { callable, type Check, type Fields, isObject, objectOf, optional, required } from '../../src/input/checks.ts'
import { constraintsCheck, type DrawConstraints } from '../scenario/constraints.ts'
import { PLAY_FIELDS, type PlayOptions } from '../play/options.ts'
import { PROPERTY_FIELDS } from './options.ts'

/**
 * The default export of a module for `rollcall-sim swarm --service`: the options of {@link play}, and in `worlds` the limits of
 * the generated scenarios. `S` is the type of the service.
 * A module may export the options of `checkProperty` instead.
 *
 * ```ts
 * export default { service: () => new Ledger(), invariants: { ... }, worlds: { membersAtMost: 5 } } satisfies ServiceModule<Ledger>
 * ```
 */
export interface ServiceModule<S = unknown, M = unknown, D = unknown, P = unknown, V = unknown> extends PlayOptions<
  S,
  M,
  D,
  P,
  V
> {
  /** The limits of the scenarios that a swarm generates. With `call` it needs `calls`. Default: the limits of {@link drawScenario}. */
  readonly worlds?: DrawConstraints | undefined
}

export const SERVICE_MODULE_FIELDS: Fields = { ...PROPERTY_FIELDS, worlds: optional(constraintsCheck) }

/** Whether a module states its limits as options of `checkProperty`, and so has their defaults and not those of `worlds`. */
export function isProperty(module: unknown): boolean {
  return isObject(module) && module['worlds'] === undefined && searchOptionsIn(module).length > 0
}

/** The names of the given options that only `checkProperty` takes. */
function searchOptionsIn(module: Readonly<Record<string, unknown>>): readonly string[] {
  return Object.keys(PROPERTY_FIELDS).filter((name) => !(name in PLAY_FIELDS) && module[name] !== undefined)
}

/** Without a service or a program, there would be nothing of the user's to try. */
export const serviceModuleCheck: Check = (value, path, problems) => {
  const service = isObject(value) && value['program'] !== undefined ? optional(callable) : required(callable)
  const misplaced = isObject(value) ? searchOptionsIn(value) : []
  if (isObject(value) && value['callTimeoutMs'] !== undefined && value['call'] === undefined)
    problems.push('callTimeoutMs needs call')
  if (misplaced.length > 0)
    problems.push(
      `worlds cannot be combined with ${misplaced.join(', ')}; move its fields to the top level of the default export, and remove worlds`,
    )
  else objectOf({ ...SERVICE_MODULE_FIELDS, service })(value, path, problems)
}
