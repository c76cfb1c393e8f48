/** The world that a swarm draws for a seed, and what it keeps of playing it. */
import { isDeepStrictEqual } from 'node:util'
import { PROFILES } from '../../src/protocol/settings/settings.ts'
import type { ChanceTally } from '../checks/chance.ts'
import type { WaiverCounts } from '../checks/waivers.ts'
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import { type Exercised, exercisedBy } from '../play/exercised.ts'
import { applicationOf, type RunOptions } from '../play/options.ts'
import { programScenario } from '../play/programs.ts'
import { type GeneratorName, targetedWithin } from '../search/generator.ts'
import { type Property, resolveProperty } from '../search/options.ts'
import { generateScenario, isInRange } from '../search/scenarios.ts'
import type { PlayReport } from '../play/report.ts'
import { examine } from '../search/examine.ts'
import { mistakeIn } from '../search/mistakes.ts'
import { type SearchConstraints, faultKinds, isPropertyFault, type SearchFault } from '../scenario/constraints.ts'
import { randomScenario } from '../scenario/draw.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { mostlyWithOrdinaryMembers } from '../scenario/ordinary.ts'
import { drawOverloaded } from '../scenario/overloaded.ts'
import { withNames } from '../scenario/renaming.ts'
import { drawSaturated } from '../scenario/saturated.ts'
import { drawUntidy, sometimesWithDefaultNames } from '../scenario/untidy.ts'
import { serviceHash } from './service.ts'
import type { UserCode } from './user-code.ts'

/** What worlds are drawn from, and whose service is played: the same for all seeds of a swarm. Plain data, as it goes to other threads. */
export interface Worlds extends UserCode {
  /** The fewest and the most members at the start. Default: those of `drawScenario`. */
  readonly members?: readonly [least: number, most: number] | undefined
  /** The kinds of faults that worlds may have. Default: all that any cluster can have. */
  readonly kinds?: readonly SearchFault[] | undefined
  /** Whether hosts run programs, by `--program` or by the service module. */
  readonly runsPrograms?: boolean | undefined
  /** What the service module says about its worlds. */
  readonly constraints?: (SearchConstraints & Pick<Property<unknown, unknown>, 'memberNames'>) | undefined
  /** Whether the constraints are the options of `checkProperty`, with their defaults filled in. */
  readonly isProperty?: boolean | undefined
  /** Default: `random`. */
  readonly generator?: GeneratorName | undefined
  /** Whether the `random` generator draws names, keys and metadata. No flag sets it, and it has no effect with the user's code. */
  readonly ordinaryMembers?: boolean | undefined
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
  /** Only with the user's code. */
  readonly exercised?: Exercised | undefined
  /** Set if it failed because the test misused the simulator, or the service used an API that is not simulated. */
  readonly isMistake?: true | undefined
  /** Set if the outcome is that of a run with this longer fault-free phase. */
  readonly calmMs?: number | undefined
}

/** Does one job after the other. */
export type Player = (job: Job) => Promise<Examined>

/** `code` is what `worlds` names, loaded. */
export function worldOf(worlds: Worlds, { seed, without }: Job, code: RunOptions<unknown> = {}): Scenario {
  const whole = generated(worlds, { seed }, code)
  if (without === undefined) return whole
  // Nothing but the fault may be missing: members go on encrypting without the attacker, and the calls that were near it stay.
  const reduced = generated({ ...worlds, constraints: { ...worlds.constraints, sealed: whole.sealed === true } }, { seed, without }, code)
  if ((worlds.constraints?.calls ?? []).length === 0) return reduced
  const steps = [...reduced.steps.filter((step) => step.do !== 'call'), ...whole.steps.filter((step) => step.do === 'call')]
  return { ...reduced, steps: steps.sort((one, other) => one.atMs - other.atMs) }
}

function generated(worlds: Worlds, { seed, without }: Job, code: RunOptions<unknown>): Scenario {
  const { generator, kinds = COMMON_FAULTS, service, runsPrograms, constraints = {} } = worlds
  const asked = constraintsOf(worlds)
  if (generator === 'targeted') {
    return worlds.isProperty === true ? generateScenario(propertyOf(worlds, code), seed, { without }) : targetedWithin(asked, code, seed, without)
  }
  const faults = without === undefined ? kinds : kinds.filter((kind) => !faultKinds([kind]).includes(without))
  const calls = service === undefined ? constraints.calls : constraints.calls ?? []
  const scenario = withNames(randomScenario(seed, { ...asked, faults: faults.filter(isPropertyFault), calls }, applicationOf(code)), constraints.memberNames)
  if (runsPrograms === true) return programScenario(scenario)
  // Untidy, saturated and overloaded scenarios test rollcall itself, and the user's code may rely on fixed names.
  if (service !== undefined) return scenario
  const limits = { ...asked, faults: faultKinds(faults) }
  const drawn = drawUntidy(seed, limits) ?? drawSaturated(seed, limits) ?? drawOverloaded(seed, limits) ?? sometimesWithDefaultNames(scenario)
  return worlds.ordinaryMembers === true ? mostlyWithOrdinaryMembers(drawn) : drawn
}

/** Flags override the module. */
function constraintsOf({ members, kinds, constraints: { memberNames: _names, ...constraints } = {} }: Worlds): SearchConstraints {
  const [membersAtLeast, membersAtMost] = members ?? [constraints.membersAtLeast, constraints.membersAtMost]
  return { ...constraints, faults: kinds, membersAtLeast, membersAtMost }
}

function propertyOf(worlds: Worlds, code: RunOptions<unknown>): Property<unknown, unknown> {
  const asked = constraintsOf(worlds)
  const property = resolveProperty({ ...code, ...asked, sealed: worlds.runsPrograms === true ? undefined : asked.sealed })
  return { ...property, memberNames: worlds.constraints?.memberNames }
}

/** Which scenarios shrinking may try. The user's conditions may rely on every limit that was stated; the protocol's checkers on none. */
export function rangeOf(worlds: Worlds, code?: RunOptions<unknown>): (scenario: Scenario) => boolean {
  if (code === undefined) return () => true
  const { membersAtLeast = 1, profiles = PROFILES, sealed } = constraintsOf(worlds)
  const property = worlds.isProperty === true ? propertyOf(worlds, code) : { ...resolveProperty<unknown, unknown>({ membersAtLeast, profiles, sealed }), ...code }
  return (scenario) => isInRange(property, scenario)
}

/** Whether the world of this seed would be another one without that kind of fault. */
export function hasFault(worlds: Worlds, seed: number, kind: FaultKind, code?: RunOptions<unknown>): boolean {
  return !isDeepStrictEqual(worldOf(worlds, { seed }, code), worldOf(worlds, { seed, without: kind }, code))
}

/**
 * Plays worlds in this thread. With a service, the outcome of a world is what that has done. One that is never called and does nothing that
 * can be seen may still depend on what its member sees, so there that is the outcome, as without a service.
 */
export function playerOf(worlds: Worlds, service?: RunOptions<unknown>): Player {
  return async ({ seed, without }) => {
    const run = await examine(worldOf(worlds, { seed, without }, service), service ?? {})
    const { report, sim, scenario: { calmMs } } = run
    const { outcome, faults, ratio, traceHash, endedAtMs } = report
    const done = service && serviceHash(sim.history, run.calls.all)
    // Most programs print a line at startup and nothing about faults, so what their members saw counts too.
    const outcomeHash = service?.program === undefined ? done ?? (service?.call === undefined ? report.outcomeHash : '') : `${done} ${report.outcomeHash}`
    const members = Object.keys(report.sent).length
    const { tally: chance, waivers } = sim.checks ?? {}
    const isMistake = service !== undefined && !outcome.ok && (await mistakeIn(run, service)) !== undefined
    return { ...(isMistake && { isMistake }), seed, without, outcome, faults, ratio, outcomeHash, traceHash, members, virtualMs: Math.round(endedAtMs), chance, waivers, calmMs, exercised: service && exercisedBy(run) }
  }
}
