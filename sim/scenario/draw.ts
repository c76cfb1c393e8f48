/**
 * Draws worlds: how many members, with which settings, and what goes wrong when. A scenario follows from its seed alone. Each
 * purpose draws from its own stream, so that masking one kind of fault leaves the others where they were.
 *
 * Everything drawn stays within what the protocol promises: at least one seed runs in the end, all repair mechanisms are on, and
 * all faults end. Now and then a second process starts under a name in use, and it ends if the other is still there.
 */
import { number } from '../../src/input/checks.ts'
import type { ProtocolOptions } from '../../src/cluster/options.ts'
import { type Profile, profileSettings } from '../../src/protocol/settings/settings.ts'
import { SimulationError } from '../kernel/errors.ts'
import { COMMON_FAULTS, FAULT_KINDS, type FaultKind } from '../kernel/faults.ts'
import { MOST_HOSTS } from '../machine/machine.ts'
import { type Application, assemble } from './assemble.ts'
import { drawBrokenLinks } from './broken-links.ts'
import { clientProblems, type Constraints, constraintsCheck, faultKinds, refuseTargetedKinds } from './constraints.ts'
import { markStepsGenerated } from './generated.ts'
import { Dice } from './dice.ts'
import { drawMachines, drawNetwork } from './environment.ts'
import { drawLoad, type Limits } from './heavy-load.ts'
import { drawFaults, isLateNetwork } from './incidents.ts'
import { drawLateReplies } from './late-replies.ts'
import { normalizeFields } from './normalize.ts'
import { momentIn, type Plan } from './plan.ts'
import { isSpan, type Ranges, SETTING_RANGES } from './ranges.ts'
import { firstHosts, type Scenario, type Step } from './scenario.ts'

/** Adding a profile here would change the scenario that each stored seed generates. */
export const DEFAULT_PROFILES: readonly Profile[] = ['lan', 'wan', 'local']

const seedCheck = number({ whole: true, atLeast: Number.MIN_SAFE_INTEGER, atMost: Number.MAX_SAFE_INTEGER })

/** Throws a {@link SimulationError} that lists all problems, each with its path and the value. */
function refuseWrong(seed: unknown, constraints: unknown): void {
  const problems: string[] = []
  seedCheck(seed, 'seed', problems)
  constraintsCheck(constraints, '', problems)
  if (problems.length === 0) problems.push(...clientProblems(constraints as Constraints))
  if (problems.length > 0) throw new SimulationError('SIMULATION_OPTIONS', `no scenario can be generated: ${problems.join('; ')}`)
}

/** The sizes that are drawn unless somebody asks for others. */
const FEWEST = 3
export const MOST = 64

/** The share of scenarios of each size. Small clusters are preferred: a seed goes through more of their states. */
const SIZES = [
  { share: 0.56, atLeast: 1, atMost: 8 },
  { share: 0.3, atLeast: 9, atMost: 16 },
  { share: 0.12, atLeast: 17, atMost: 32 },
  { share: 0.02, atLeast: 33, atMost: MOST_HOSTS },
] as const

/** About how many members times seconds a scenario with `lan` settings has: the cost of playing it is proportional to that. */
const MEMBER_SECONDS = 800
const SHORTEST_MS = 15_000
const LONGEST_DRAWN_MS = 120_000
/** The same for the slowest profile. */
const LONGEST_SCALED_MS = 600_000

/** The share of scenarios that leave out a given kind of fault, so that the others show what they do alone. */
const MASKED = 0.55

/**
 * The scenario that belongs to a seed.
 *
 * @throws SimulationError `SIMULATION_OPTIONS` if the seed is not a safe integer, or a constraint is unknown or out of range.
 */
export function drawScenario(seed: number, constraints: Constraints = {}): Scenario {
  const scenario = randomScenario(seed, constraints, {})
  refuseTargetedKinds('drawScenario', normalizeFields(constraints).faults)
  return markStepsGenerated(scenario)
}

/** The same for an application with programs or backends. */
export function randomScenario(seed: number, given: Constraints, application: Application): Scenario {
  const named = normalizeFields(given)
  refuseWrong(seed, named)
  const constraints = { ...named, faults: named.faults && faultKinds(named.faults) }
  const omitsOneWayCuts = named.faults?.includes('partition') === true && !named.faults.includes('cut')
  const { membersAtMost = MOST, membersAtLeast = Math.min(FEWEST, membersAtMost), lengthAtMostMs = LONGEST_SCALED_MS } = constraints
  if (membersAtMost < membersAtLeast) {
    throw new SimulationError('SIMULATION_OPTIONS', `membersAtLeast must not exceed membersAtMost; got ${membersAtLeast} and ${membersAtMost}`)
  }
  if (constraints.clients !== undefined && (constraints.calls ?? []).length === 0) {
    throw new SimulationError('SIMULATION_OPTIONS', 'clients needs calls, the payloads that they send')
  }
  if (constraints.callsPerSecond !== undefined && (constraints.calls ?? []).length === 0) {
    throw new SimulationError('SIMULATION_OPTIONS', 'callsPerSecond needs calls, the payloads to send')
  }
  const hasService = (constraints.calls ?? constraints.moments) !== undefined
  const limits = { ...constraints, membersAtLeast, membersAtMost, lengthAtMostMs }
  const special = hasService || omitsOneWayCuts ? undefined : drawSpecial(seed, limits)
  const jumbo = !hasService && new Dice(seed, 'jumbo frames').chance(JUMBO) ? { mtu: 9000 } : {}
  if (special !== undefined) return { seed, ...special, ...jumbo }
  const members = drawMembers(new Dice(seed, 'size'), membersAtLeast, membersAtMost, hasService)
  const settings = drawSettings(seed, constraints.profiles)
  const scale = scaleOf(settings)
  const lengthMs = Math.min(lengthAtMostMs, drawLength(new Dice(seed, 'length'), members, scale))
  const plan: Plan = { seed, members, scale, kinds: drawKinds(seed, constraints.faults, hasService), lengthMs, namesakes: constraints.namesakes ?? true, moments: constraints.moments ?? [], hasService, omitsOneWayCuts }
  const { network, steps: changes } = drawNetwork(plan, settings)
  const drawn = drawFaults(plan)
  const faults = plan.kinds.has('late-network') ? drawn : drawn.filter((step) => !isLateNetwork(step, drawn))
  const { steps: blocks, ...threading } = drawBlockedServices(plan, constraints.faults?.length === 1)
  // The port of an ended process refuses. That is always on, except when `faults` is given without `refused`.
  const isSilent = constraints.faults?.includes('refused') === false
  const { sealed = (constraints.faults ?? FAULT_KINDS).includes('stranger') && new Dice(seed, 'sealed').chance(0.5) } = constraints
  const marks = { ...(sealed ? { sealed } : {}), ...(isSilent ? { silentPorts: true } : {}) }
  const cluster = { settings, ...threading, ...jumbo, ...marks, network, ...drawMachines(plan) }
  return assemble(plan, { ...cluster, steps: [...changes, ...faults, ...blocks] }, { ...constraints, ...application })
}

/** A few seeds get a scenario that isolates one situation. A new kind goes last, so that the others keep their seeds. */
function drawSpecial(seed: number, limits: Limits): Omit<Scenario, 'seed'> | undefined {
  return drawLoad(new Dice(seed, 'load'), limits) ?? drawBrokenLinks(new Dice(seed, 'broken links'), limits) ?? drawLateReplies(new Dice(seed, 'late replies'), limits)
}

/** The share of scenarios without a service whose members send large datagrams. */
const JUMBO = 0.25

/** Of the scenarios that do not mask `blocked-service`. It is small because threaded scenarios take longer to play. */
const THREADED = 0.25

/** Blocks of up to three times `hungAfterMs`. With a service, its own options decide whether it has the thread. */
function drawBlockedServices(plan: Plan, isOnlyKind: boolean): Pick<Scenario, 'thread' | 'hungAfterMs' | 'steps'> {
  const dice = new Dice(plan.seed, 'thread')
  if (!plan.kinds.has('blocked-service') || !(dice.chance(THREADED) || isOnlyKind)) return { steps: [] }
  const hungAfterMs = dice.round(2000, 10_000, 1000)
  const steps = Array.from({ length: dice.whole(1, 6) }, (): readonly Step[] => {
    const [host, atMs] = [dice.one(firstHosts(plan)), momentIn(dice, plan)]
    const forMs = Math.min(plan.lengthMs - atMs, dice.scaled(500, 3 * hungAfterMs))
    return forMs > 0 ? [{ atMs, do: 'block-service', host, forMs }] : []
  }).flat()
  return plan.hasService ? { steps } : { thread: true, hungAfterMs, steps }
}

/**
 * Members alone are mostly as many as may be, because more of them disagree in more ways: what is drawn beyond the bounds counts as the
 * nearest. With a service, and where one or two are asked for, each size between the bounds has its share.
 */
function drawMembers(dice: Dice, atLeast: number, atMost: number, hasService: boolean): number {
  if (hasService || atLeast < FEWEST) return drawSize(dice, atLeast, atMost)
  return Math.min(atMost, Math.max(atLeast, drawSize(dice, FEWEST, MOST)))
}

function drawSize(dice: Dice, atLeast: number, atMost: number): number {
  const sizes = SIZES.map((size) => ({ share: size.share, atLeast: Math.max(atLeast, size.atLeast), atMost: Math.min(atMost, size.atMost) }))
    .filter((size) => size.atLeast <= size.atMost)
  let share = (dice.whole(1, 1000) / 1000) * sizes.reduce((sum, size) => sum + size.share, 0)
  const size = sizes.find((one) => (share -= one.share) <= 0) ?? sizes[0]
  return size === undefined ? atMost : dice.whole(size.atLeast, size.atMost)
}

function drawLength(dice: Dice, members: number, scale: number): number {
  const mostMs = Math.min(LONGEST_DRAWN_MS, Math.max(SHORTEST_MS, (1000 * MEMBER_SECONDS) / members))
  return scale * dice.round(mostMs / 2, mostMs, 1000)
}

/**
 * A service that is to be tried with one kind has that in each scenario, as there are no others to be shown alone. Scenarios for members alone
 * are found again by their seeds, so there it is masked like any other.
 */
function drawKinds(seed: number, allowed: readonly FaultKind[] = COMMON_FAULTS, hasService: boolean): ReadonlySet<FaultKind> {
  if (hasService && allowed.length === 1) return new Set(allowed)
  return new Set(allowed.filter((kind) => !new Dice(seed, 'mask', kind).chance(MASKED)))
}

/** The share of scenarios in which a setting keeps the profile's value. */
const KEPT = 0.75

/** The chance of another profile than `lan`, which most users have. */
const OTHER_PROFILE = 0.35

/** Each setting draws from its own stream. */
export function drawSettings(seed: number, profiles: readonly Profile[] = DEFAULT_PROFILES): ProtocolOptions {
  const dice = new Dice(seed, 'profile')
  const profile = dice.chance(OTHER_PROFILE) || !profiles.includes('lan') ? dice.one(profiles) : 'lan'
  return { profile, ...someOf(seed, SETTING_RANGES) }
}

/** How many times slower the protocol is than with the `lan` profile. */
function scaleOf({ profile = 'lan' }: ProtocolOptions): number {
  return profileSettings(profile).probeIntervalMs / profileSettings('lan').probeIntervalMs
}

function someOf<Options>(seed: number, ranges: Ranges<Options>): Partial<Options> {
  const drawn = Object.entries(ranges as Ranges<Record<string, string | number | boolean>>).flatMap(([name, range]) => {
    const dice = new Dice(seed, 'setting', name)
    return range === undefined || dice.chance(KEPT) ? [] : [[name, isSpan(range) ? dice.from(range) : dice.one(range)]]
  })
  return Object.fromEntries(drawn) as Partial<Options>
}
