/** The arguments of `checkProperty` for a property in a module: their types, validation and loading. */
import { fileURLToPath, pathToFileURL } from 'node:url'
import { type Fields, number, optional, problem, problemsOf } from '../../src/input/checks.ts'
import { refuseIf, SimulationError } from '../kernel/errors.ts'
import { hasFields, optionsOf, withInherited } from '../kernel/options.ts'
import { normalizeFields } from '../scenario/normalize.ts'
import {
  type GivenOptions,
  isPath,
  type Property,
  PROPERTY_FIELDS,
  type PropertyOptions,
  resolveProperty,
} from '../search/options.ts'
import { MAX_WORKERS } from './thread.ts'
import { importDefault, type Refusal } from './user-module.ts'

/** The second argument of `checkProperty`, after a module. All but `workers` override what the module exports. */
export interface PropertyModuleOptions extends Pick<
  PropertyOptions,
  'runs' | 'seed' | 'timeLimitMs' | 'signal' | 'reportDirectory' | 'replay' | 'output'
> {
  /**
   * How many threads share the runs. With 1, the test's own thread makes them all, as a debugger needs. Default: one for each core,
   * but at most 8, 4 with a `program`, and 1 with `output`.
   */
  readonly workers?: number | undefined
}

export const MODULE_FIELDS: Fields = {
  workers: optional(number({ whole: true, atLeast: 1, atMost: MAX_WORKERS })),
  runs: PROPERTY_FIELDS.runs,
  seed: PROPERTY_FIELDS.seed,
  timeLimitMs: PROPERTY_FIELDS.timeLimitMs,
  signal: PROPERTY_FIELDS.signal,
  reportDirectory: PROPERTY_FIELDS.reportDirectory,
  replay: PROPERTY_FIELDS.replay,
  output: PROPERTY_FIELDS.output,
} satisfies Record<keyof PropertyModuleOptions, unknown>

/** A string is a path, or a file URL as `import.meta.resolve` returns it. */
export function moduleUrl(given: string | URL): URL {
  const file = typeof given === 'string' && given.startsWith('file:') && URL.canParse(given) ? new URL(given) : given
  const problems = isPath(file) ? [] : [problem('module', 'must be a path or a file URL', file)]
  refuseIf(problems, 'the arguments of checkProperty have')
  return typeof file === 'string' ? pathToFileURL(file) : file
}

/** Without the options that are undefined, which override nothing. Throws `SIMULATION_OPTIONS` with all problems. */
export function resolveModuleOptions(given: PropertyModuleOptions = {}): PropertyModuleOptions {
  const options = hasFields(given) ? { ...given, ...normalizeFields({ timeLimitMs: given['timeLimitMs'] }) } : given
  refuseIf(problemsOf(options, optionsOf(MODULE_FIELDS)), 'the second argument of checkProperty has')
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))
}

/** Throws `SIMULATION_START` if the module cannot load, and `SIMULATION_OPTIONS` if it is missing or exports no property. */
export async function loadProperty(
  url: URL,
  overrides: Omit<PropertyModuleOptions, 'workers'>,
): Promise<Property<unknown, unknown>> {
  const path = fileURLToPath(url)
  const refused: Refusal = (why, options) =>
    new SimulationError(options === undefined ? 'SIMULATION_OPTIONS' : 'SIMULATION_START', `${path}: ${why}`, options)
  const exported = await importDefault(url, refused)
  if (exported === undefined) throw refused('it has no default export. Export the options of checkProperty')
  const given = hasFields(exported) ? { ...withInherited(exported, PROPERTY_FIELDS), ...overrides } : exported
  return resolveProperty(given as GivenOptions<unknown, unknown>, `the default export of ${path} has`)
}
