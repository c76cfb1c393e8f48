/**
 * The rules that keep a test from passing if it has tested nothing, or if its condition cannot fail. `checkProperty`, `play`
 * and the commands all apply this table, and `src/docs/reference/simulator-rules.md` lists it.
 */
import { escaped } from '../../src/input/characters.ts'
import { counted, enumerated } from '../scenario/sentences.ts'
import { UNAWAITED_REMEDY } from '../service/unawaited.ts'
import { failingPayloads } from './payload-outcomes.ts'
import type { Tested, TestedTasks } from './tested.ts'

/** What the runs of a test have shown. */
export interface Evidence extends Tested {
  readonly runs: number
  /** What to raise for more runs. Undefined if the test plays one given scenario. */
  readonly limit: string | undefined
  /** The variables whose markers a given scenario still has in place of their values. */
  readonly unresolved?: readonly string[]
}

interface Rule {
  /** Set if one scenario may rightly break it, such as a saved failure after its fix. */
  readonly needsSearch?: true
  /** What was missing, as clauses. A rule without `find` fails the run in which it is broken. */
  readonly find?: (evidence: Evidence) => readonly string[]
  readonly remedy: string | ((evidence: Evidence) => string)
}

/** A broken rule. */
export interface Gap {
  readonly rule: RuleName
  /** A clause. */
  readonly problem: string
  /** Sentences. */
  readonly remedy: string
}

/** The rules that fail a run at once. */
type RunRule = 'hung-call' | 'changed-payload' | 'false-in-array' | 'unawaited' | 'never-ready' | 'refused-metadata'

export type RuleName =
  | RunRule
  | 'no-program'
  | 'hidden-services'
  | 'missing-secret'
  | 'missing-call'
  | 'no-success'
  | 'misused-call'
  | 'failing-payload'
  | 'never-true'
  | 'no-fault'
  | 'no-task'
  | 'failing-task'

const MAX_NAMED_TASKS = 10

export const PROGRAM_REMEDY: string = "Check the program's entry file and env: it inherits no environment variables."

export const RULES: Readonly<Record<RuleName, Rule> & Record<RunRule, { readonly remedy: string }>> = {
  'no-program': {
    needsSearch: true,
    find: ({ programs }) =>
      programs?.isActive === false && (programs.exited ?? programs.idle) === undefined
        ? ['no program ran, since the option program returned undefined for every host']
        : [],
    remedy: 'Return an object with an entry.',
  },
  'hidden-services': {
    find: ({ hidPrograms }) =>
      hidPrograms === true
        ? ['the conditions found no program in sim.services, since none got past its top-level await']
        : [],
    remedy: 'If it awaits cluster.closed, write cluster.closed.then(...) instead.',
  },
  'missing-secret': {
    find: ({ unresolved = [] }) =>
      unresolved.map((name) => `the scenario was saved without the value of ${name}, and ran with a marker instead`),
    remedy: 'Set that variable as it was then, or replace its [hidden:...] marker in the scenario.',
  },
  'missing-call': {
    find: ({ lacksCall }) => (lacksCall === true ? ['the scenario has calls, but none was made'] : []),
    remedy: 'Add the option call.',
  },
  'no-success': {
    needsSearch: true,
    find: ({ calls, programs, runs }) => {
      if (calls?.succeeded !== 0) return []
      const example = calls.error === undefined ? '' : `; one failed with: ${calls.error}`
      const exit = programs?.exited === undefined ? '' : `; ${programs.exited}`
      return [`none of ${counted(calls.made, 'call')} succeeded in ${counted(runs, 'run')}${example}${exit}`]
    },
    remedy: ({ calls, programs, limit }) => {
      if (programs?.exited !== undefined) return PROGRAM_REMEDY
      return calls?.made === 0
        ? `Let the service start before the calls, or raise ${limit}.`
        : 'Make the calls succeed when there is no fault: until then the conditions say nothing about them.'
    },
  },
  'misused-call': {
    find: ({ calls }) =>
      calls?.misuse === undefined ? [] : [`some calls misused the simulator, and so tested nothing: ${calls.misuse}`],
    remedy: 'Correct the option call.',
  },
  'failing-payload': {
    find: ({ calls, payloads = {}, mostHosts }) =>
      calls === undefined || calls.succeeded === 0 ? [] : failingPayloads(payloads, calls, mostHosts),
    remedy: 'Make it succeed without faults, or return an expected error instead of throwing it.',
  },
  'hung-call': { remedy: 'If a call may wait for ever, give it a timeout.' },
  'changed-payload': { remedy: 'In call, give the service structuredClone(payload).' },
  'false-in-array': { remedy: 'If that is no failure, return nothing.' },
  unawaited: { remedy: UNAWAITED_REMEDY },
  'never-true': {
    needsSearch: true,
    find: ({ sometimes, hints, runs }) =>
      Object.keys(sometimes)
        .filter((name) => sometimes[name] === 0)
        .map((name) => {
          const hint = Object.hasOwn(hints, name) ? `; ${hints[name]}` : ''
          return `the sometimes condition ${JSON.stringify(name)} was never true in ${counted(runs, 'run')}${hint}`
        }),
    remedy: ({ limit }) => `Add the faults or calls that lead there, or raise ${limit}.`,
  },
  'no-fault': {
    needsSearch: true,
    find: ({ unmetFaults = [], runs }) =>
      unmetFaults.length === 0
        ? []
        : [`none of the requested faults (${enumerated(unmetFaults)}) occurred in ${counted(runs, 'run')}`],
    remedy: ({ limit }) => `Add calls that they can hit, choose other faults, or raise ${limit}.`,
  },
  'no-task': {
    needsSearch: true,
    find: ({ tasks, runs }) =>
      tasksWith(tasks, ({ progress }) => progress === 'none').map(
        ([name]) => `the tasks ${JSON.stringify(name)} had keys, but none began in ${counted(runs, 'run')}`,
      ),
    remedy: 'Start the cluster, and let at least minHosts members call set().',
  },
  'failing-task': {
    needsSearch: true,
    find: ({ tasks, runs }) =>
      tasksWith(tasks, ({ progress, error }) => progress === 'begun' && error !== undefined).map(
        ([name, { error }]) =>
          `the tasks ${JSON.stringify(name)} only threw in ${counted(runs, 'run')}; their last error in one was: ${error}`,
      ),
    remedy: 'Make a task work when there is no fault: until then the conditions say nothing about it.',
  },
  'never-ready': {
    remedy: 'A real rollout would stall. Check what the process waits for, and what rollout.ready tests.',
  },
  'refused-metadata': {
    remedy: 'Its readMetadata has refused a value. Correct the metadata, or let readMetadata accept it.',
  },
}

/** The first few by name. A transient name, such as one for each session, counts only if no task has worked. */
function tasksWith(tasks: Tested['tasks'], test: (one: TestedTasks) => boolean): readonly [string, TestedTasks][] {
  const all = Object.entries(tasks ?? {})
  const hasWorked = all.some(([, { progress }]) => progress === 'worked')
  return all
    .filter(([, one]) => test(one) && !(hasWorked && one.isTransient))
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .slice(0, MAX_NAMED_TASKS)
}

export function changedPayloadProblem(change: string): string {
  return `a call's payload was changed, which the history of calls and later runs share: ${change}`
}

/** Why a test that has no failure must not pass. Empty if it may. */
export function gapsIn(evidence: Evidence): readonly Gap[] {
  return Object.entries<Rule>(RULES).flatMap(([rule, { needsSearch, find, remedy }]) => {
    if (find === undefined || (needsSearch === true && evidence.limit === undefined)) return []
    return find(evidence).map((problem) => ({
      rule: rule as RuleName,
      problem: escaped(problem),
      remedy: typeof remedy === 'string' ? remedy : remedy(evidence),
    }))
  })
}

/** One line, which begins in lower case. */
export function gapText({ problem, remedy }: Pick<Gap, 'problem' | 'remedy'>): string {
  return `${problem.replace(/\.$/, '')}. ${remedy}`
}
