/** What the rules of `untested.ts` judge. It is plain data, since it crosses between threads and is saved with the result of a swarm. */
import type { TaskProgress } from '../kernel/task-record.ts'
import type { SearchFault } from '../scenario/constraints.ts'
import type { PayloadOutcomes } from './payload-outcomes.ts'

export interface Tested {
  /** Undefined without the `call` option. */
  readonly calls?: CallCounts | undefined
  /** By `sometimes` condition: the runs in which it was true. */
  readonly sometimes: Readonly<Record<string, number>>
  /** By `sometimes` condition: what it did instead of returning a boolean. */
  readonly hints: Readonly<Record<string, string>>
  /** The requested faults if none of them occurred, and otherwise empty. Undefined unless it is a search. */
  readonly unmetFaults?: readonly SearchFault[] | undefined
  /** False if the conditions saw a service. True if they found none, because the programs were at a top-level await. */
  readonly hidPrograms?: boolean | undefined
  /** Set if the scenario has calls for a service, but the test has no `call`. */
  readonly lacksCall?: true | undefined
  /** The most hosts that got calls in one run. */
  readonly mostHosts: number
  /** Undefined without programs. */
  readonly programs?: ProgramActivity | undefined
  /** Undefined without the `call` option. */
  readonly payloads?: PayloadOutcomes | undefined
  /** By name, those with keys. Undefined if there are none. */
  readonly tasks?: Readonly<Record<string, TestedTasks>> | undefined
}

export interface TestedTasks {
  readonly progress: TaskProgress
  /** The last that a task of one run threw before its abort. */
  readonly error?: string | undefined
  /** In no run were its keys set throughout the last second. So faults may have covered its whole life. */
  readonly isTransient?: boolean | undefined
}

export interface CallCounts {
  /** Leaves out the calls of hosts that were down. */
  readonly made: number
  readonly succeeded: number
  /** What one failed call threw. */
  readonly error?: string | undefined
  /** The simulator's message for one call that used it wrongly. */
  readonly misuse?: string | undefined
  /** The calls that were still open at the end, and a description of one. Undefined if there are none. */
  readonly unsettled?: { readonly count: number; readonly example: string } | undefined
}

export interface ProgramActivity {
  /** Whether any ran a member, sent a packet, wrote to its disk or completed a call. */
  readonly isActive: boolean
  /** A clause about one that exited by itself, as `mayExit` and `restarts` allow. */
  readonly exited?: string | undefined
  /** A clause about any one, from a run in which none was active. */
  readonly idle?: string | undefined
}
