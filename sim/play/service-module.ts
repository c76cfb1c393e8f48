/** A service with all that it takes to play and to judge it, as one value: what `rollcall-sim --service` reads from a file. */
import { callable, type Check, isObject, objectOf, optional, required } from '../../src/checks.ts'
import { constraintsCheck, type DrawConstraints } from '../scenario/constraints.ts'
import { PLAY_FIELDS, type PlayOptions } from './play.ts'

/**
 * The default export of a module for `rollcall-sim swarm --service`: the options of {@link play}, and the worlds to draw. `S` is the type of
 * the service.
 *
 * ```ts
 * export default { service: () => new Ledger(), invariants: { ... }, worlds: { membersAtMost: 5 } } satisfies ServiceModule<Ledger>
 * ```
 */
export interface ServiceModule<S = unknown, M = unknown> extends PlayOptions<S, M> {
  /** What a swarm draws from. With `call` it needs `calls`. Default: what {@link drawScenario} does. */
  readonly worlds?: DrawConstraints | undefined
}

/** Without a service or a program, there would be nothing of the user's to try. */
export const serviceModuleCheck: Check = (value, path, problems) => {
  const service = isObject(value) && value['program'] !== undefined ? optional(callable) : required(callable)
  objectOf({ ...PLAY_FIELDS, service, worlds: optional(constraintsCheck) })(value, path, problems)
}
