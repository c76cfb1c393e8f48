/** The options of a property test: their types, defaults and validation. */
import {
  arrayOf,
  type Field,
  isObject,
  number,
  objectOf,
  oneOf,
  optional,
  problemsOf,
  single,
} from '../../../src/checks.ts'
import { fixedWord } from '../../../src/input/text.ts'
import type { Profile } from '../../../src/protocol/settings/settings.ts'
import { refuseIf } from '../../kernel/errors.ts'
import { CONSTRAINT_FIELDS, type DrawConstraints } from '../../scenario/constraints.ts'
import { normalizeFields } from '../../scenario/normalize.ts'
import type { Scenario } from '../../scenario/scenario.ts'
import { PROPERTY_FAULTS, type PropertyFault } from '../../scenario/constraints.ts'
import type { Simulation } from '../../simulation/simulation.ts'
import type { Called } from '../calls.ts'
import { PLAY_FIELDS, type PlayOptions } from '../play.ts'

/** The options of `play`, the constraints of `drawScenario`, and those of the search. `S` is the type of the service, `M` of the metadata. */
export interface PropertyOptions<S = undefined, M = unknown>
  extends Omit<PlayOptions<S, M>, 'invariants' | 'finally'>, Pick<DrawConstraints, 'calls' | 'moments'> {
  /** Named conditions that must hold after every event. Each is synchronous, and returns a boolean or uses assertions. */
  readonly invariants?: Readonly<Record<string, (sim: Simulation<S, M>) => boolean | void>> | undefined
  /** Named conditions that must hold once the cluster has recovered. Each returns a boolean or uses assertions, and may be async. */
  readonly finally?:
    | Readonly<
        Record<string, (sim: Simulation<S, M>, calls: readonly Called[]) => boolean | void | Promise<boolean | void>>
      >
    | undefined
  /** Named conditions that must return true after some event of at least one run. Each is synchronous; throwing counts as false. */
  readonly sometimes?: Readonly<Record<string, (sim: Simulation<S, M>) => boolean>> | undefined
  /** The faults to inject, each in most scenarios. Default: `partition`, `crash` and `pause`. */
  readonly faults?: readonly PropertyFault[] | undefined
  /** The exact number of hosts at the start, instead of a range. */
  readonly members?: number | undefined
  /** The fewest hosts at the start, also when shrinking. Default: 3, or `membersAtMost` if that is less. */
  readonly membersAtLeast?: number | undefined
  /** The most hosts at the start. Default: 5, or `membersAtLeast` if that is more. */
  readonly membersAtMost?: number | undefined
  /** The virtual time by which every fault has begun. Default: the time to remove a member, for each kind of outage. */
  readonly lengthAtMostMs?: number | undefined
  /** The profiles to choose from. Default: `lan`. */
  readonly profiles?: readonly Profile[] | undefined
  /** Whether members encrypt their traffic. Default: in every tenth scenario, or in all if `faults` has `stranger`. */
  readonly sealed?: boolean | undefined
  /** Whether a second process may start under a name in use. Default: false. */
  readonly namesakes?: boolean | undefined
  /** The number of scenarios. Default: 20, or 10 with `program`. */
  readonly runs?: number | undefined
  /** The seed of the first scenario; the others count up from it. Default: 1. */
  readonly seed?: number | undefined
  /** The most smaller scenarios to try after a failure. Default: 60, or 25 with `program`. */
  readonly shrinkRuns?: number | undefined
  /** Where each failure gets a new folder for its report and scenario. Default: the system's temporary folder. */
  readonly reportDirectory?: string | URL | undefined
  /** A scenario, or its file, to run once instead of searching. `sometimes` conditions are then counted but not required. */
  readonly replay?: Scenario | string | URL | undefined
}

export const DEFAULTS = {
  seed: 1,
  faults: ['partition', 'crash', 'pause'],
  membersAtLeast: 3,
  membersAtMost: 5,
  profiles: ['lan'],
  /** Encryption slows a run down and rarely matters to a service. */
  encryptEvery: 10,
  effort: { runs: 20, shrinkRuns: 60 },
  /** Every process loads its program's modules again, which makes runs slow. */
  programEffort: { runs: 10, shrinkRuns: 25 },
} as const

type Defaulted = 'seed' | 'faults' | 'membersAtLeast' | 'membersAtMost' | 'profiles' | 'runs' | 'shrinkRuns'

/** Valid options, with their defaults. */
export type Property<S, M> = PropertyOptions<S, M> & {
  readonly [Name in Defaulted]: NonNullable<PropertyOptions[Name]>
}

const MAX_RUNS = 1_000_000_000

export function isPath(value: unknown): value is string | URL {
  return value instanceof URL ? value.protocol === 'file:' : typeof value === 'string' && value !== ''
}

const FIELDS: Readonly<Record<keyof PropertyOptions, Field>> = {
  ...PLAY_FIELDS,
  ...CONSTRAINT_FIELDS,
  sometimes: PLAY_FIELDS.invariants,
  faults: optional(arrayOf(oneOf(PROPERTY_FAULTS), 'kinds of faults')),
  members: CONSTRAINT_FIELDS.membersAtMost,
  runs: optional(number({ whole: true, atLeast: 1, atMost: MAX_RUNS })),
  seed: optional(number({ whole: true, atLeast: Number.MIN_SAFE_INTEGER, atMost: Number.MAX_SAFE_INTEGER - MAX_RUNS })),
  shrinkRuns: optional(number({ whole: true, atLeast: 0, atMost: MAX_RUNS })),
  reportDirectory: optional(single((value) => (isPath(value) ? undefined : 'must be a path or a file URL'))),
  replay: optional(
    single((value) => (isPath(value) || isObject(value) ? undefined : 'must be a scenario, or the path of its file')),
  ),
}

/** Names from related APIs, which are too far from ours for a spelling hint. */
const MISTAKEN_NAMES = {
  always: 'invariants',
  eventually: 'finally',
  numRuns: 'runs',
  settings: 'options',
  worlds: '...worlds',
}

const SUBJECT = 'the options of checkProperty have'

/** Throws `SIMULATION_OPTIONS` with the problems, if there are any. */
export function resolveProperty<S, M>(given: PropertyOptions<S, M>): Property<S, M> {
  const options = isObject(given) ? normalized<S, M>(given) : given
  refuseIf(mistakenNames(options), SUBJECT)
  refuseIf(problemsOf(options, objectOf(FIELDS)), SUBJECT)
  refuseIf(conflicts(options), SUBJECT)
  const effort = options.program === undefined ? DEFAULTS.effort : DEFAULTS.programEffort
  const membersAtMost =
    options.members ?? options.membersAtMost ?? Math.max(DEFAULTS.membersAtMost, options.membersAtLeast ?? 0)
  return {
    ...options,
    membersAtMost,
    membersAtLeast: options.members ?? options.membersAtLeast ?? Math.min(DEFAULTS.membersAtLeast, membersAtMost),
    seed: options.seed ?? DEFAULTS.seed,
    faults: options.faults ?? DEFAULTS.faults,
    profiles: options.profiles ?? DEFAULTS.profiles,
    runs: options.runs ?? effort.runs,
    shrinkRuns: options.shrinkRuns ?? effort.shrinkRuns,
  }
}

/** Accepts durations and any letter case, as `drawScenario` does. */
function normalized<S, M>(options: PropertyOptions<S, M>): PropertyOptions<S, M> {
  const { faults, lengthAtMostMs, moments, profiles } = options
  const canonical = (fault: unknown): PropertyFault =>
    (typeof fault === 'string' ? fixedWord(fault, PROPERTY_FAULTS) : fault) as PropertyFault
  return {
    ...options,
    ...normalizeFields({ lengthAtMostMs, moments, profiles }),
    faults: Array.isArray(faults) ? faults.map(canonical) : faults,
  }
}

function mistakenNames(options: unknown): readonly string[] {
  const used = Object.entries(MISTAKEN_NAMES).filter(([name]) => isObject(options) && name in options)
  return used.map(([name, meant]) => `${name} is not an option, did you mean ${meant}?`)
}

function conflicts<S, M>(options: PropertyOptions<S, M>): readonly string[] {
  const { members, membersAtLeast, membersAtMost, call, calls = [], faults = [], replay } = options
  const problems: string[] = []
  if (members !== undefined && (membersAtLeast ?? membersAtMost) !== undefined) {
    problems.push('members cannot be combined with membersAtLeast or membersAtMost')
  }
  if ((membersAtLeast ?? 0) > (membersAtMost ?? Infinity)) {
    problems.push(`membersAtLeast must not exceed membersAtMost; got ${membersAtLeast} and ${membersAtMost}`)
  }
  if ((members ?? membersAtMost) === 1 && (faults.includes('partition') || faults.includes('cut'))) {
    problems.push('a partition needs at least 2 members')
  }
  if (options.program !== undefined && (options.sealed === true || options.namesakes === true)) {
    problems.push('sealed and namesakes cannot be combined with program, which chooses its own keys and name')
  }
  if (call !== undefined && calls.length === 0 && replay === undefined)
    problems.push('call needs calls, the payloads to call it with')
  if (call === undefined && calls.length > 0) problems.push('calls needs call, the function that performs them')
  return problems
}
