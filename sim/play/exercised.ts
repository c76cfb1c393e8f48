/** What runs have exercised of the user's code, and whether that is enough for a pass to mean something. */
import { PROPERTY_FAULTS, type PropertyFault, THOROUGH_FAULTS } from '../scenario/constraints.ts'
import type { Step } from '../scenario/scenario.ts'
import { counted, enumerated } from '../scenario/sentences.ts'
import type { Run } from './run.ts'

/** Later addresses are not counted. */
const MAX_ADDRESSES = 1000
/** Addresses that one message names. */
const MAX_NAMED = 10

/** Plain data, since it crosses between threads and is saved with the result of a swarm. */
export interface Exercised {
  /** Undefined without the `call` option. `error` is what one failed call threw. */
  readonly calls?:
    | { readonly made: number; readonly succeeded: number; readonly error?: string | undefined }
    | undefined
  /** By `sometimes` condition: the runs in which it was true. */
  readonly sometimes: Readonly<Record<string, number>>
  /** By `sometimes` condition: what it did instead of returning a boolean. */
  readonly hints: Readonly<Record<string, string>>
  /** By TCP address: whether it accepted any connection. */
  readonly addresses: Readonly<Record<string, boolean>>
  /** The kinds of faults that occurred. Undefined if that is not known for all runs, as in results before 0.5. */
  readonly faults?: readonly PropertyFault[] | undefined
  /** Whether a host other than a backend wrote to its disk. */
  readonly wroteToDisk?: boolean | undefined
}

export const NOTHING_EXERCISED: Exercised = { sometimes: {}, hints: {}, addresses: {}, faults: [] }

export function exercisedBy<S, M>(run: Run<S, M>): Exercised {
  const { scenario, options, calls, conditions, sim } = run
  const names = Object.keys(options.sometimes ?? {})
  return {
    calls: options.call && calls.counts,
    sometimes: Object.fromEntries(names.map((name) => [name, conditions.occurred.has(name) ? 1 : 0])),
    hints: Object.fromEntries(conditions.hints),
    addresses: Object.fromEntries(
      [...sim.history.connections].map(([address, { accepted }]) => [address, accepted > 0]),
    ),
    // A partition is counted as a cut too, but says nothing about one-way cuts.
    faults: PROPERTY_FAULTS.filter((fault) => (fault === 'cut' ? reachedStep(fault, run) : occurred(fault, run))),
    wroteToDisk: [...sim.history.diskWriters].some((host) => scenario.backends?.includes(host) !== true),
  }
}

export function occurred<S, M>(fault: PropertyFault, run: Run<S, M>): boolean {
  if (fault === 'partition' || fault === 'leave' || fault === 'add') return reachedStep(fault, run)
  return run.report.stats.faults[fault] > 0
}

function reachedStep<S, M>(kind: Step['do'], { scenario, report }: Run<S, M>): boolean {
  return scenario.steps.some((step) => step.do === kind && step.atMs <= report.endedAtMs)
}

/** The values do not depend on the order of the two, so neither does a swarm's verdict on which worker was faster. */
export function combined(one: Exercised, other: Exercised): Exercised {
  const both = [one.calls, other.calls].filter((calls) => calls !== undefined)
  const calls = {
    made: both.reduce((sum, { made }) => sum + made, 0),
    succeeded: both.reduce((sum, { succeeded }) => sum + succeeded, 0),
    error: both.flatMap(({ error }) => error ?? []).sort()[0],
  }
  const faults = one.faults && other.faults && new Set([...one.faults, ...other.faults])
  return {
    calls: both.length === 0 ? undefined : calls,
    sometimes: merged(one.sometimes, other.sometimes, (runs, more) => runs + more),
    hints: merged(one.hints, other.hints, (hint, another) => (hint < another ? hint : another)),
    addresses: merged(one.addresses, other.addresses, (before, now) => before || now, MAX_ADDRESSES),
    faults: faults && PROPERTY_FAULTS.filter((fault) => faults.has(fault)),
    wroteToDisk: one.wroteToDisk === true || other.wroteToDisk === true,
  }
}

function merged<Value>(
  one: Readonly<Record<string, Value>>,
  other: Readonly<Record<string, Value>>,
  merge: (one: Value, other: Value) => Value,
  limit: number = Infinity,
): Readonly<Record<string, Value>> {
  const all = new Map(Object.entries(one))
  for (const [key, value] of Object.entries(other)) {
    const before = all.get(key)
    if (before !== undefined) all.set(key, merge(before, value))
    else if (all.size < limit) all.set(key, value)
  }
  return Object.fromEntries(all)
}

/** Why the runs prove too little, as clauses. Empty if they are enough. */
export function notCovered({ calls, sometimes, hints }: Exercised, runs: number): readonly string[] {
  const never = Object.keys(sometimes)
    .filter((name) => sometimes[name] === 0)
    .map((name) => {
      const hint = Object.hasOwn(hints, name) ? `; ${hints[name]}` : ''
      return `the sometimes condition ${JSON.stringify(name)} was never true in ${counted(runs, 'run')}${hint}`
    })
  if (calls === undefined || calls.succeeded > 0) return never
  const example = calls.error === undefined ? '' : `; one failed with: ${calls.error}`
  return [`none of ${counted(calls.made, 'call')} succeeded in ${counted(runs, 'run')}${example}`, ...never]
}

export function refusedAddresses({ addresses }: Exercised): readonly string[] {
  return Object.keys(addresses)
    .filter((address) => addresses[address] === false)
    .sort()
}

/** One sentence with a remedy, or none. */
export function refusalLines(exercised: Exercised): readonly string[] {
  const refused = refusedAddresses(exercised)
  if (refused.length === 0) return []
  const more = refused.length > MAX_NAMED ? [`${refused.length - MAX_NAMED} more`] : []
  const named = enumerated([...refused.slice(0, MAX_NAMED), ...more])
  return [`Every connection to ${named} was refused. If the service needs a server there, add it to backends.`]
}

export function untriedFaults({ faults = PROPERTY_FAULTS }: Exercised): readonly PropertyFault[] {
  return PROPERTY_FAULTS.filter((fault) => !faults.includes(fault))
}

/** One line or none. It names the kinds that any service meets, and counts the others. */
export function untriedLines(exercised: Exercised): readonly string[] {
  const untried = untriedFaults(exercised)
  if (untried.length === 0) return []
  const common = THOROUGH_FAULTS.filter((fault) => untried.includes(fault))
  const rarer = untried.length - common.length
  const groups = [
    ...(common.length === 0 ? [] : [`${common.join(', ')} (all in faults: 'thorough')`]),
    ...(rarer === 0 ? [] : [`${counted(rarer, 'rarer kind')} of fault`]),
  ]
  return [`Not tried: ${groups.join(' and ')}.`]
}

/** What makes a pass misleading: one sentence with a remedy for each cause. */
export function warningLines(exercised: Exercised): readonly string[] {
  if (exercised.wroteToDisk !== true || !untriedFaults(exercised).includes('vanish')) return refusalLines(exercised)
  return [
    ...refusalLines(exercised),
    "The service wrote to its disk but never lost power, so a missing fsync would pass. Add 'vanish' to faults, or use faults: 'thorough'.",
  ]
}
