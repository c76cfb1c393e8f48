/** Whether the programs under test did anything that a fault could disturb, and what became of them if not. Backends do not count. */
import { endingText, hasLoggedError, quotedOutput } from '../simulation/last-output.ts'
import type { Simulation } from '../simulation/simulation.ts'
import type { Run } from './run.ts'

/** A process that exits within this time, and has logged an error or written to stderr, is taken to have failed in its start. */
const START_MS = 10_000

export const PROGRAM_REMEDY: string = "Check the program's entry file and env: it inherits no environment variables."

/** Plain data. */
export interface ProgramActivity {
  /** Whether any ran a member, sent a packet, wrote to its disk or completed a call, other than in a failed start. */
  readonly isActive: boolean
  /** A clause about one that exited without being told to. */
  readonly exited?: string | undefined
  /** A clause about any one, from a run in which none was active. */
  readonly idle?: string | undefined
}

/** Undefined in a test without programs. */
export function programActivity<S, M>({
  scenario,
  options,
  sim,
  calls,
  report,
}: Run<S, M>): ProgramActivity | undefined {
  const hosts = sim.hosts.filter((host) => sim.runsProgram(host) && scenario.backends?.includes(host) !== true)
  if (options.program === undefined || (hosts.length === 0 && options.service !== undefined)) return undefined
  if (calls.counts.succeeded > 0) return { isActive: true }
  const isActive =
    !haveGivenUp(sim, hosts) &&
    hosts.some(
      (host) =>
        (report.sent[host]?.packets ?? 0) > 0 ||
        sim.record.diskWriters.has(host) ||
        sim.memberOf(host)?.running === true,
    )
  const clause = (host: string, what: string): string => `${host} ${what}${quotedOutput(sim.process(host))}`
  const exits = hosts
    .filter((host) => hasEndedUnasked(sim, host))
    .map((host) => clause(host, endingText(sim.process(host))))
  const idle = isActive ? [] : hosts.map((host) => clause(host, 'sent no packet, wrote no file and completed no call'))
  return { isActive, exited: mostTelling(exits), idle: mostTelling(idle) }
}

/** The result does not depend on the order of the two. */
export function combinedActivity(one?: ProgramActivity, other?: ProgramActivity): ProgramActivity | undefined {
  if (one === undefined || other === undefined) return one ?? other
  return {
    isActive: one.isActive || other.isActive,
    exited: mostTelling([one.exited, other.exited]),
    idle: mostTelling([one.idle, other.idle]),
  }
}

/** One line or none. */
export function idleProgramLines(programs: ProgramActivity | undefined): readonly string[] {
  if (programs === undefined || programs.isActive) return []
  const example = programs.exited ?? programs.idle
  return example === undefined
    ? ['No program ran, since the option program returned undefined for every host. Return an object with an entry.']
    : [`The programs did nothing that a fault could disturb: ${example}. ${PROGRAM_REMEDY}`]
}

/** A failed start may have joined the cluster or written a log. One example is enough, since faults may have ended the others. */
function haveGivenUp<S, M>(sim: Simulation<S, M>, hosts: readonly string[]): boolean {
  const hasFailedToStart = (host: string): boolean => {
    const { startedMs = 0, status, ended } = sim.processOf(host)
    const hasComplained = status.stderr !== '' || hasLoggedError(status)
    return hasComplained && (ended?.atMs ?? Infinity) - startedMs < START_MS && hasEndedUnasked(sim, host)
  }
  return hosts.every((host) => sim.processOf(host).ended !== undefined) && hosts.some(hasFailedToStart)
}

function hasEndedUnasked<S, M>(sim: Simulation<S, M>, host: string): boolean {
  return (sim.processOf(host).ended?.reason ?? 'stopped') !== 'stopped'
}

/** The longest has output, if any has. */
function mostTelling(clauses: readonly (string | undefined)[]): string | undefined {
  return clauses
    .filter((clause) => clause !== undefined)
    .sort((one, other) => other.length - one.length || (one < other ? -1 : 1))[0]
}
