/** The world that a swarm draws for a seed, and what it keeps of playing it. */
import { isDeepStrictEqual } from 'node:util'
import type { ChanceTally } from '../checks/chance.ts'
import type { WaiverCounts } from '../checks/waivers.ts'
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import type { Called } from '../play/calls.ts'
import type { DrawConstraints } from '../scenario/constraints.ts'
import { drawScenario } from '../scenario/draw.ts'
import { play, type PlayOptions } from '../play/play.ts'
import { programScenario } from '../play/programs.ts'
import type { PlayReport } from '../play/report.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'
import { serviceHash, shownTo } from './service.ts'
import type { UserCode } from './user-code.ts'

/** What worlds are drawn from, and whose service is played: the same for all seeds of a swarm. Plain data, as it goes to other threads. */
export interface Worlds extends UserCode {
  /** The fewest and the most members at the start. Default: those of `drawScenario`. */
  readonly members?: readonly [least: number, most: number] | undefined
  /** The kinds of faults that worlds may have. Default: all that any cluster can have. */
  readonly kinds?: readonly FaultKind[] | undefined
  /** Whether hosts run programs, by `--program` or by the service module. */
  readonly runsPrograms?: boolean | undefined
  /** What the service module says about its worlds. */
  readonly constraints?: DrawConstraints | undefined
}

export interface Job {
  readonly seed: number
  /** A kind of fault to leave out of the world of the seed, which is otherwise the same. */
  readonly without?: FaultKind | undefined
}

/** The result of a job: plain data, as it crosses between threads. The trace hash is empty if the play did not come back. */
export interface Examined extends Job, Pick<PlayReport, 'outcome' | 'faults' | 'ratio' | 'outcomeHash' | 'traceHash'> {
  /** The number of hosts that took part. */
  readonly members: number
  readonly virtualMs: number
  /** Removals of running members by loss alone. */
  readonly chance?: ChanceTally | undefined
  readonly waivers?: WaiverCounts | undefined
}

/** Does one job after the other. */
export type Player = (job: Job) => Promise<Examined>

export function worldOf({ members, kinds = COMMON_FAULTS, service, runsPrograms, constraints = {} }: Worlds, { seed, without }: Job): Scenario {
  const [membersAtLeast, membersAtMost] = members ?? [constraints.membersAtLeast, constraints.membersAtMost]
  const drawn = (faults: readonly FaultKind[], sealed = constraints.sealed): Scenario =>
    drawScenario(seed, { ...constraints, ...(service === undefined ? {} : { calls: constraints.calls ?? [] }), faults, sealed, membersAtLeast, membersAtMost })
  const whole = drawn(kinds)
  // Members go on sealing without the stranger, so that nothing but the fault is missing.
  const scenario = without === undefined ? whole : drawn(kinds.filter((kind) => kind !== without), whole.sealed === true)
  return runsPrograms === true ? programScenario(scenario) : scenario
}

/** Whether the world of this seed would be another one without that kind of fault. */
export function hasFault(worlds: Worlds, seed: number, kind: FaultKind): boolean {
  return !isDeepStrictEqual(worldOf(worlds, { seed }), worldOf(worlds, { seed, without: kind }))
}

/**
 * Plays worlds in this thread. With a service, the outcome of a world is what that has done. One that is never called and does nothing that
 * can be seen may still depend on what its member sees, so there that is the outcome, as without a service.
 */
export function playerOf(worlds: Worlds, service?: PlayOptions<unknown>): Player {
  return async ({ seed, without }) => {
    let played: Simulation<unknown> | undefined
    let calls: readonly Called[] = []
    const hear = (_sim: unknown, all: readonly Called[]): boolean => {
      calls = all
      return true
    }
    // The last of the conditions, under a name that none of the user's has.
    const options = service?.finally === undefined ? service : { ...service, finally: { ...service.finally, '': hear } }
    const report = await play(worldOf(worlds, { seed, without }), shownTo((sim) => (played = sim), options))
    const { outcome, faults, ratio, traceHash, endedAtMs } = report
    const done = service === undefined || played === undefined ? undefined : serviceHash(played.history, calls)
    // Most programs print a line at startup and nothing about faults, so what their members saw counts too.
    const outcomeHash = service?.program === undefined ? done ?? (service?.call === undefined ? report.outcomeHash : '') : `${done} ${report.outcomeHash}`
    const members = Object.keys(report.sent).length
    const { tally: chance, waivers } = played?.checks ?? {}
    return { seed, without, outcome, faults, ratio, outcomeHash, traceHash, members, virtualMs: Math.round(endedAtMs), chance, waivers }
  }
}
