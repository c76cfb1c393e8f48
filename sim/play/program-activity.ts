/** Whether the programs under test did anything that a fault could disturb, and what became of them if not. Backends do not count. */
import { escaped } from '../../src/characters.ts'
import type { ProcessStatus } from '../service/program.ts'
import { brief } from '../simulation/plain-text.ts'
import type { Simulation } from '../simulation/simulation.ts'
import type { Run } from './run.ts'

const MAX_OUTPUT_LENGTH = 300
/** A process that exits within this time, and has written to stderr, is taken to have failed in its start. */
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
  const clause = (host: string, what: string): string => `${host} ${what}${outputText(sim.process(host))}`
  const exits = hosts
    .filter((host) => hasExitedByItself(sim, host))
    .map((host) => clause(host, `exited with code ${sim.process(host).exitCode}`))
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
    const { startedMs = 0, status } = sim.processOf(host)
    const end = sim.record.entries.findLast((entry) => entry.do === 'ended' && entry.host === host)
    return status.stderr !== '' && (end?.atMs ?? Infinity) - startedMs < START_MS && hasExitedByItself(sim, host)
  }
  return hosts.every((host) => sim.hasEnded(host)) && hosts.some(hasFailedToStart)
}

function hasExitedByItself<S, M>(sim: Simulation<S, M>, host: string): boolean {
  if (sim.process(host).exitCode === undefined) return false
  const events = sim.record.entries.flatMap((entry) => ('host' in entry && entry.host === host ? entry.do : []))
  const ofLastProcess = events.slice(events.lastIndexOf('restart') + 1, events.lastIndexOf('ended'))
  return !ofLastProcess.some((event) => event === 'signal' || event === 'leave' || event === 'exit')
}

/** Many loggers write their errors to stdout. */
function outputText(status: ProcessStatus): string {
  const stream = status.stderr.trim() === '' ? 'stdout' : 'stderr'
  const lines = status[stream].split('\n').filter((line) => !/^\s+at /.test(line))
  const text = lines.join(' ').replaceAll(/\s+/g, ' ').trim()
  return text === '' ? '' : ` (${stream}: ${escaped(brief(text, MAX_OUTPUT_LENGTH))})`
}

/** The longest has output, if any has. */
function mostTelling(clauses: readonly (string | undefined)[]): string | undefined {
  return clauses
    .filter((clause) => clause !== undefined)
    .sort((one, other) => other.length - one.length || (one < other ? -1 : 1))[0]
}
