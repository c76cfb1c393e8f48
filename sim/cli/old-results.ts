/** Converts the swarm results of earlier releases, so that only their reader knows what those lack. */
import { isObject } from '../../src/input/checks.ts'
import type { BackendCoverage } from '../play/backend-coverage.ts'
import { KILL_WARNING } from '../play/checks/rollout.ts'
import { type Exercised, NOTHING_EXERCISED } from '../play/exercised.ts'
import { changedPayloadProblem, gapText, RULES } from '../play/untested.ts'
import { counted } from '../scenario/sentences.ts'
import type { Totals } from './campaign.ts'

/** The type with these fields made optional. */
type Lacking<Type, Field extends keyof Type> = Omit<Type, Field> & Partial<Pick<Type, Field>>

/** What any release has stored as `exercised`. */
interface StoredExercised extends Lacking<
  Omit<Exercised, 'backends'>,
  'wroteToDisk' | 'longestOutageMs' | 'runsWithBrokenConnection' | 'mostHosts'
> {
  readonly backends?: Readonly<Record<string, Lacking<BackendCoverage, 'failovers'>>>
  /** Describes one payload that a run has changed. */
  readonly changedPayload?: string
  /** The conditions that returned an array with `false` in it. */
  readonly arrayConditions?: readonly string[]
}

/** The fields of a result that differ between releases, in their current form. */
export interface CurrentFields extends Pick<Totals, 'waivers' | 'oldGaps'> {
  readonly exercised: Exercised | undefined
  readonly workers: number
  readonly twice: number
}

/** The same as any release has stored them. */
export interface StoredFields extends Partial<Omit<CurrentFields, 'exercised'>> {
  readonly exercised?: StoredExercised
}

/** Results before 0.17 do not count the hosts that got calls. */
const USUAL_HOSTS = 5

/** Gives a result of 0.1 or 0.2 the fields that every later one has. It comes before the validation. */
export function withCurrentHead(result: unknown): unknown {
  if (!isObject(result)) return result
  const { seeds, version } = result
  // Only 0.1 wrote its seeds as an object. It could not simulate services in a swarm.
  if (isObject(seeds)) return { subject: 'protocol', ...result, seeds: [seeds['first'], seeds['last']] }
  // Only 0.2 wrote no version. It kept quantiles instead of a histogram, and quantiles cannot be merged.
  if (version === undefined) return { version: '0.2.0', added: [], memberMs: 0, ratios: {}, ...result }
  return result
}

export function currentFields({ waivers, workers, twice, oldGaps, exercised }: StoredFields): CurrentFields {
  return {
    waivers: waivers ?? { worlds: 0, checkers: [] },
    workers: workers ?? 0,
    twice: twice ?? 0,
    oldGaps: oldGaps ?? (exercised === undefined ? [] : gapsWarnedOf(exercised)),
    exercised: exercised && currentExercised(exercised),
  }
}

export function currentExercised({ backends = {}, ...stored }: StoredExercised): Exercised {
  const { payloads = {}, wasKilled, rolloutWarnings } = stored
  // 0.9 stored no warning about a kill.
  const isKillUnexplained = wasKilled === true && rolloutWarnings?.['call'] === undefined
  return {
    ...NOTHING_EXERCISED,
    // Unknown before 0.5.
    faults: undefined,
    mostHosts: Object.keys(payloads).length === 0 ? 0 : USUAL_HOSTS,
    ...stored,
    rolloutWarnings: isKillUnexplained ? { grace: KILL_WARNING, ...rolloutWarnings } : rolloutWarnings,
    // No release before 0.14 had failovers.
    backends: Object.fromEntries(Object.entries(backends).map(([name, one]) => [name, { failovers: [], ...one }])),
  }
}

/** These mistakes fail a run. Releases before 0.17 only warned of them, so their pass does not count. */
function gapsWarnedOf({ calls, changedPayload, arrayConditions = [] }: StoredExercised): readonly string[] {
  const gaps: string[] = []
  const add = (rule: 'hung-call' | 'changed-payload' | 'false-in-array', problem: string): void =>
    void gaps.push(gapText({ problem, remedy: RULES[rule].remedy }))
  const open = calls?.unsettled
  if (open !== undefined) add('hung-call', `${counted(open.count, 'call')} never settled, such as ${open.example}`)
  if (changedPayload !== undefined) add('changed-payload', changedPayloadProblem(changedPayload))
  for (const name of arrayConditions)
    add('false-in-array', `the condition ${JSON.stringify(name)} returned an array that contains false`)
  return gaps
}
