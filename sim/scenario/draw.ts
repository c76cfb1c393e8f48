/**
 * Draws worlds: how many members, with which settings, and what goes wrong when. A scenario follows from its seed alone. Each
 * purpose draws from its own stream, so that masking one kind of fault leaves the others where they were.
 *
 * Everything drawn stays within what the protocol promises: at least one seed runs in the end, all repair mechanisms are on, and
 * all faults end. Now and then a second process starts under a name in use, and it ends if the other is still there.
 */
import type { ProtocolOptions } from '../../src/cluster/options.ts'
import { DEFAULT_PORT } from '../../src/runtime/seeds.ts'
import { type Profile, PROFILES, profileSettings } from '../../src/protocol/settings/settings.ts'
import { exponential, naturalLogarithm } from '../../src/protocol/tools/arithmetic.ts'
import { below, fraction, type Random, shuffle } from '../../src/protocol/tools/random.ts'
import { SimulationError } from '../kernel/errors.ts'
import { COMMON_FAULTS, FAULT_KINDS, type FaultKind } from '../kernel/faults.ts'
import { fork } from '../kernel/random.ts'
import type { ClockOptions } from '../machine/clock.ts'
import { firstAddress, MOST_HOSTS } from '../machine/machine.ts'
import { type Moment, MOMENTS } from '../kernel/moments.ts'
import type { LatencyOptions } from '../kernel/latency.ts'
import type { LinkOptions } from '../network/link-options.ts'
import type { HostAddress } from '../network/routes.ts'
import { drawBrokenLinks } from './broken-links.ts'
import { drawLoad } from './heavy-load.ts'
import { isSpan, LINK_FAULTS, type LinkRange, type Ranges, SETTING_RANGES, type Span } from './ranges.ts'
import { normalizeFields } from './normalize.ts'
import { aimOf, endsProcess, firstHosts, hostsOf, type JsonData, latestMs, type Scenario, type Step } from './scenario.ts'
import { arrayOf, type Check, type Field, flag, number, objectOf, oneOf, optional } from '../../src/checks.ts'
import { json, LONGEST_MS } from './table.ts'

/** Adding a profile here would change the scenario that each stored seed generates. */
export const DEFAULT_PROFILES: readonly Profile[] = ['lan', 'wan', 'local']

/**
 * Limits on what {@link drawScenario} draws. With `calls` or `moments`, even empty ones, it draws for a service: what members say and what
 * metadata they have is then left to that, and the very end is a time like any other.
 */
export interface DrawConstraints {
  /** The fewest members at the beginning. Where there is only one, it stays alone. Default: 3, or `membersAtMost` if that is less. */
  readonly membersAtLeast?: number | undefined
  /** The most members at the beginning. Default: 64. */
  readonly membersAtMost?: number | undefined
  /** The virtual time by which every fault has begun, in milliseconds. Default: depends on size and profile, at most 600,000. */
  readonly lengthAtMostMs?: number | undefined
  /** The profiles to draw from. Default: `lan`, `wan` and `local`, and `fast` in scenarios of heavy load. */
  readonly profiles?: readonly Profile[] | undefined
  /**
   * The kinds of faults that may happen. Each is left out of about half of the scenarios, also if you name it, so that the others show what
   * they do alone. Default: all but `full-disk` and `slow-disk`.
   */
  readonly faults?: readonly FaultKind[] | undefined
  /** Whether a second process may start under a name in use. Default: true. */
  readonly namesakes?: boolean | undefined
  /** What clients may ask for: a scenario then has up to 20 steps `call`, on any hosts, each with one of these. Default: none. */
  readonly calls?: readonly JsonData[] | undefined
  /**
   * Moments of a host right after which its process may also crash, exit, vanish, stand still or be restarted: up to 4 times each, as far
   * as `faults` allows it. They find what faults at drawn times seldom hit. Default: none.
   */
  readonly moments?: readonly Moment[] | undefined
  /** Whether members seal what they send. Default: in half of the scenarios, if `faults` has `stranger`. */
  readonly sealed?: boolean | undefined
}

const seedCheck = number({ whole: true, atLeast: Number.MIN_SAFE_INTEGER, atMost: Number.MAX_SAFE_INTEGER })

const members = number({ whole: true, atLeast: 1, atMost: MOST_HOSTS })

export const CONSTRAINT_FIELDS: Readonly<Record<keyof DrawConstraints, Field>> = {
  membersAtLeast: optional(members),
  membersAtMost: optional(members),
  lengthAtMostMs: optional(number({ whole: false, atLeast: 0, atMost: LONGEST_MS })),
  profiles: optional(arrayOf(oneOf(PROFILES), 'profiles', 1)),
  faults: optional(arrayOf(oneOf(FAULT_KINDS), 'kinds of faults')),
  namesakes: optional(flag),
  calls: optional(arrayOf(json, 'JSON data')),
  moments: optional(arrayOf(oneOf(MOMENTS), 'moments')),
  sealed: optional(flag),
}

export const constraintsCheck: Check = objectOf(CONSTRAINT_FIELDS)

/** Throws a {@link SimulationError} that lists all problems, each with its path and the value. */
function refuseWrong(seed: unknown, constraints: unknown): void {
  const problems: string[] = []
  seedCheck(seed, 'seed', problems)
  constraintsCheck(constraints, '', problems)
  if (problems.length > 0) throw new SimulationError('SIMULATION_OPTIONS', `no scenario can be generated: ${problems.join('; ')}`)
}

/** The sizes that are drawn unless somebody asks for others. */
const FEWEST = 3
const MOST = 64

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
export function drawScenario(seed: number, constraints: DrawConstraints = {}): Scenario {
  constraints = normalizeFields(constraints)
  refuseWrong(seed, constraints)
  const { membersAtMost = MOST, membersAtLeast = Math.min(FEWEST, membersAtMost), lengthAtMostMs = LONGEST_SCALED_MS } = constraints
  if (membersAtMost < membersAtLeast) {
    throw new SimulationError('SIMULATION_OPTIONS', `membersAtLeast must not exceed membersAtMost; got ${membersAtLeast} and ${membersAtMost}`)
  }
  const hasService = (constraints.calls ?? constraints.moments) !== undefined
  const limits = { ...constraints, membersAtLeast, membersAtMost, lengthAtMostMs }
  const special = hasService ? undefined : (drawLoad(new Dice(seed, 'load'), limits) ?? drawBrokenLinks(new Dice(seed, 'broken links'), limits))
  if (special !== undefined) return { seed, ...special }
  const members = drawMembers(new Dice(seed, 'size'), membersAtLeast, membersAtMost, hasService)
  const settings = drawSettings(seed, constraints.profiles)
  const scale = scaleOf(settings)
  const lengthMs = Math.min(lengthAtMostMs, drawLength(new Dice(seed, 'length'), members, scale))
  const plan: Plan = { seed, members, scale, kinds: drawKinds(seed, constraints.faults, hasService), lengthMs, namesakes: constraints.namesakes ?? true, moments: constraints.moments ?? [], hasService }
  const { network, steps: changes } = drawNetwork(plan, settings)
  const drawn = drawFaults(plan)
  const faults = plan.kinds.has('late-network') ? drawn : drawn.filter((step) => !isLateNetwork(step, drawn))
  const { options, steps: layout } = drawLayout(plan, faults)
  const { steps: blocks, ...threading } = drawBlockedServices(plan, constraints.faults?.length === 1)
  const steps = [...layout, ...changes, ...faults, ...blocks, ...drawCalls(plan, constraints.calls ?? [])].sort((one, other) => one.atMs - other.atMs)
  // The port of an ended process refuses. That is always on, except when `faults` is given without `refused`.
  const isSilent = constraints.faults?.includes('refused') === false
  const { sealed = (constraints.faults ?? FAULT_KINDS).includes('stranger') && new Dice(seed, 'sealed').chance(0.5) } = constraints
  const marks = { ...(sealed ? { sealed } : {}), ...(isSilent ? { silentPorts: true } : {}) }
  return { seed, members, settings, ...threading, ...options, ...marks, network, ...drawMachines(plan), steps }
}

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

/** The most steps `call` in a drawn scenario. */
const MOST_CALLS = 20

export function drawCalls(plan: Plan, calls: readonly JsonData[]): readonly Step[] {
  const dice = new Dice(plan.seed, 'calls')
  if (calls.length === 0) return []
  return Array.from({ length: dice.whole(1, MOST_CALLS) }, () => ({ atMs: momentIn(dice, plan), do: 'call', host: dice.one(firstHosts(plan)), with: dice.one(calls) }))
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

/** What all parts of a draw share. */
export interface Plan {
  readonly seed: number
  readonly members: number
  /** Faults happen up to this time. */
  readonly lengthMs: number
  /** How many times slower the protocol is than with the `lan` profile: times are multiplied by it. */
  readonly scale: number
  /** The kinds that are not masked. */
  readonly kinds: ReadonlySet<FaultKind>
  /** Whether two processes may have one name. */
  readonly namesakes: boolean
  /** Those for which faults may wait. */
  readonly moments: readonly Moment[]
  /** Whether members belong to a service, which alone says what they tell others. */
  readonly hasService: boolean
  /** Whether every network layout in `kinds` must occur, instead of being left to chance. */
  readonly forcesLayout?: boolean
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

const HOUR_MS = 3_600_000

/** How machines differ from the start: their clocks, and the receive buffer of a process that does not read. */
function drawMachines(plan: Plan): Pick<Scenario, 'clocks' | 'receiveBufferBytes'> {
  const clocks = drawClocks(plan)
  const dice = new Dice(plan.seed, 'buffer')
  const isSmall = dice.chance(0.7) && plan.kinds.has('buffer')
  return {
    ...(Object.keys(clocks).length === 0 ? {} : { clocks }),
    // Room for a few datagrams only: more than that arrive at a process that stands still for a second.
    ...(isSmall ? { receiveBufferBytes: dice.round(1000, 16_000, 1000) } : {}),
  }
}

/** Wall clocks that are wrong by seconds or hours, or by days if they were never set. */
function drawClocks({ seed, members, kinds }: Plan): Readonly<Record<string, ClockOptions>> {
  const dice = new Dice(seed, 'clocks')
  const wrong = dice.some(firstHosts({ members }), dice.whole(0, Math.min(4, members)))
  return kinds.has('clock-offset') ? Object.fromEntries(wrong.map((host) => [host, drawClock(dice)])) : {}
}

export function drawClock(dice: Dice): ClockOptions {
  const aheadMs = dice.one([-1, 1]) * Math.round(dice.scaled(100, 48 * HOUR_MS))
  return dice.chance(0.5) ? { aheadMs } : { aheadMs, upForMs: Math.round(dice.scaled(HOUR_MS, 200 * HOUR_MS)) }
}

/**
 * The shortest latency is at most this fraction of the time between two gossip rounds; the longest is up to four times the
 * shortest.
 */
const SLOWEST = 0.1

/** The chance that a kind that is not masked affects all links. */
const ON_ALL = 0.6

/** The chance that it affects a link that is drawn to be worse than the others. */
const ON_ONE = 0.4

interface DrawnNetwork {
  readonly network: LinkOptions
  readonly steps: readonly Step[]
}

/** How the links behave at the start, and how that changes. */
function drawNetwork(plan: Plan, { profile = 'lan' }: ProtocolOptions): DrawnNetwork {
  const { seed, lengthMs, scale } = plan
  const latencyMs = drawLatency(new Dice(seed, 'latency'), profileSettings(profile).gossipSpacingMs)
  const dice = new Dice(seed, 'network')
  const changes = Array.from({ length: dice.whole(0, 2) }, (_, index): Step => {
    const atMs = dice.round(0, lengthMs, 100 * scale)
    return { atMs, do: 'network', options: { latencyMs, ...linkFaults(plan, `network ${index}`, ON_ALL) } }
  })
  const network = { latencyMs, ...linkFaults(plan, 'network', ON_ALL) }
  const isCalm = plan.members === 1 || LINK_FAULTS.every(({ kind }) => !plan.kinds.has(kind))
  return { network, steps: isCalm ? [] : [...changes, ...drawLinks(plan)] }
}

function drawLatency(dice: Dice, spacingMs: number): LatencyOptions {
  const leastMs = dice.scaled((SLOWEST * spacingMs) / 10, SLOWEST * spacingMs)
  const mostMs = Number((leastMs * dice.whole(1, 4)).toPrecision(2))
  if (dice.chance(0.6)) return leastMs === mostMs ? leastMs : [leastMs, mostMs]
  const meanMs = Number(((leastMs + mostMs) / 2).toPrecision(3))
  return dice.chance(0.5) ? { distribution: 'exponential', leastMs, meanMs } : { distribution: 'log-normal', medianMs: meanMs, sigma: dice.round(0.1, 1, 0.1) }
}

/** Single directed links that are worse than the others. */
function drawLinks(plan: Plan): readonly Step[] {
  const { seed, members, lengthMs, scale } = plan
  const dice = new Dice(seed, 'links')
  return Array.from({ length: dice.whole(0, 4) }, (_, index): readonly Step[] => {
    const [from = 'm0', to = 'm1'] = dice.some(firstHosts({ members }), 2)
    const atMs = dice.round(0, lengthMs, 100 * scale)
    const options = linkFaults(plan, `link ${index}`, ON_ONE)
    return Object.keys(options).length === 0 ? [] : [{ atMs, do: 'link', from, to, options }]
  }).flat()
}

/** Each kind draws from its own stream. */
export function linkFaults({ seed, kinds }: Plan, what: string, chance: number): LinkOptions {
  const drawn = LINK_FAULTS.filter(({ kind }) => kinds.has(kind)).flatMap(({ kind, options }) => {
    const dice = new Dice(seed, what, kind)
    return dice.chance(chance) ? Object.entries(options).map(([name, range]) => [name, drawnFrom(dice, range)]) : []
  })
  return Object.fromEntries(drawn) as LinkOptions
}

function drawnFrom(dice: Dice, range: LinkRange): number | Readonly<Record<string, number>> {
  if (isSpan(range)) return dice.from(range)
  return Object.fromEntries(Object.entries(range).map(([name, span]) => [name, dice.from(span)]))
}

/** The port of all members, which the routers lead inwards. */
const INWARDS = { [DEFAULT_PORT]: DEFAULT_PORT }

/** The address that is forwarded to the seeds. */
const SEEDS_ADDRESS = '198.51.100.1'

/** The chance that a host is on a network or behind a router that others do without. */
const APART = 0.4

/** The hosts that are connected in this way from the start. Each kind draws from its own stream. */
function connectedBy(kind: FaultKind, plan: Plan): ReadonlySet<string> {
  const dice = new Dice(plan.seed, 'layout', kind)
  const chosen = dice.chance(0.5) ? firstHosts(plan).filter(() => dice.chance(APART)) : []
  if (plan.forcesLayout === true) chosen.push(dice.one(firstHosts(plan)))
  return new Set(plan.kinds.has(kind) ? chosen : [])
}

/** How the hosts are connected from the start: with two addresses or two families, behind routers, with seeds behind one address. */
export function drawLayout(plan: Plan, steps: readonly Step[]): Pick<Scenario, 'steps'> & { readonly options: Pick<Scenario, 'options'> } {
  const { seed, members } = plan
  const [apart, both, translated] = [connectedBy('own-network', plan), connectedBy('ipv6', plan), connectedBy('translation', plan)]
  const layout = firstHosts(plan).flatMap((host, index): readonly Step[] => {
    const addresses: HostAddress[] = [
      ...(apart.has(host) ? [{ address: addressIn('192.168', index), network: 'storage' }] : []),
      // Behind its router it has one that no host outside ever gets: it would take that host for itself.
      translated.has(host) ? addressIn('172.17', index) : firstAddress(index),
      ...(both.has(host) ? [`fd00::${(1 + index).toString(16)}`] : []),
    ]
    return [
      ...(addresses.length > 1 || translated.has(host) ? [{ atMs: 0, do: 'addresses', host, addresses } as const] : []),
      ...(translated.has(host) ? [{ atMs: 0, do: 'translate', host, router: routerOf(index), ports: INWARDS } as const] : []),
    ]
  })
  const forwards = drawForwards(plan)
  const options = hostsOf({ members, steps, seed }).flatMap((host, index) => {
    const own = {
      ...(both.has(host) ? { host: '::' } : {}),
      ...(translated.has(host) ? { advertise: { host: routerOf(index) } } : {}),
      ...(forwards.length > 0 ? { seeds: [SEEDS_ADDRESS] } : {}),
    }
    return Object.keys(own).length === 0 ? [] : [[host, own] as const]
  })
  return { steps: [...layout, ...forwards], options: options.length === 0 ? {} : { options: Object.fromEntries(options) } }
}

function routerOf(host: number): string {
  return addressIn('198.18', host)
}

/** `network` is the first half of the address. */
function addressIn(network: string, host: number): string {
  return `${network}.${Math.floor(host / 250)}.${1 + (host % 250)}`
}

/** All seeds are behind one address, as a balancer or a floating one has it, and that leads elsewhere now and then. */
function drawForwards(plan: Plan): readonly Step[] {
  const dice = new Dice(plan.seed, 'layout', 'forwarding')
  const hosts = firstHosts(plan)
  const times = dice.chance(0.3) || plan.forcesLayout === true ? [0, ...Array.from({ length: dice.whole(0, 2) }, () => momentIn(dice, plan))] : []
  const steps = times.map((atMs): Step => ({ atMs, do: 'forward', address: SEEDS_ADDRESS, hosts: dice.some(hosts, dice.whole(1, Math.min(3, hosts.length))) }))
  return plan.kinds.has('forwarding') ? steps : []
}

const DAY_MS = 86_400_000

/** The chance that something happens at the very end, to members without a service: they have to agree after whatever comes last. */
const AT_THE_END = 0.2

/** The longest time between what belongs together, such as a crash and the restart, with `lan` settings. */
const LATER_MS = 30_000

/** The chance of a second process under a name in use, as happens by mistake or with a copied machine. */
const NAMESAKE = 0.15

/** Draws what happens to one host from a time on; durations are multiplied by the plan's scale. */
type Draw = (dice: Dice, host: string, atMs: number, plan: Plan) => readonly Step[]

/** Something that may happen to a host or between hosts. */
interface Incident {
  /** The kind of fault that it belongs to and is masked with; undefined for what is never masked. */
  readonly kind: FaultKind | undefined
  /** The most of them in one scenario. */
  readonly atMost: number
  readonly draw: Draw
}

/** Key: what is drawn. */
export const INCIDENTS: Readonly<Record<string, Incident>> = {
  partition: { kind: 'cut', atMost: 2, draw: amongSome(partition) },
  cut: { kind: 'cut', atMost: 2, draw: amongSome(cut) },
  hold: { kind: 'held', atMost: 2, draw: amongSome(hold) },
  crash: { kind: 'crash', atMost: 3, draw: (dice, host, atMs, plan) => [{ atMs, do: 'crash', host }, ...comesBack(dice, host, atMs, plan)] },
  exit: { kind: 'exit', atMost: 2, draw: (dice, host, atMs, plan) => [{ atMs, do: 'exit', host }, ...comesBack(dice, host, atMs, plan)] },
  vanish: { kind: 'vanish', atMost: 2, draw: (dice, host, atMs, plan) => [{ atMs, do: 'vanish', host }, ...comesBack(dice, host, atMs, plan)] },
  leave: { kind: undefined, atMost: 2, draw: (dice, host, atMs, plan) => [{ atMs, do: 'leave', host }, ...comesBack(dice, host, atMs, plan)] },
  restart: { kind: 'restart', atMost: 2, draw: (dice, host, atMs, plan) => [restart(dice, host, atMs, plan)] },
  pause: { kind: 'pause', atMost: 3, draw: (dice, host, atMs, plan) => lasting('pause', dice, host, atMs, plan) },
  block: { kind: 'blocked', atMost: 3, draw: (dice, host, atMs, plan) => lasting('block', dice, host, atMs, plan) },
  busy: { kind: 'busy', atMost: 2, draw: busy },
  fullDisk: { kind: 'full-disk', atMost: 2, draw: (dice, host, atMs, plan) => lasting('full-disk', dice, host, atMs, plan) },
  slowDisk: { kind: 'slow-disk', atMost: 2, draw: slowDisk },
  leap: { kind: 'clock-jump', atMost: 3, draw: leap },
  drift: { kind: 'clock-drift', atMost: 3, draw: (dice, host, atMs) => [{ atMs, do: 'drift', host, perMillion: dice.one([-1, 1]) * dice.scaled(10, 2000) }] },
  disconnect: { kind: 'disconnected', atMost: 2, draw: (dice, host, atMs, plan) => lasting('disconnect', dice, host, atMs, plan) },
  lateNetwork: { kind: 'late-network', atMost: 1, draw: lateNetwork },
  readdress: { kind: 'readdressed', atMost: 2, draw: (dice, host, atMs) => [{ atMs, do: 'addresses', host, addresses: [`100.64.${dice.whole(0, 255)}.${dice.whole(1, 254)}`] }] },
  reuse: { kind: 'address-reuse', atMost: 1, draw: reuse },
  replay: { kind: 'stranger', atMost: 2, draw: replay },
}

/** The same of what members tell others, and of suspends, where there is no service. */
const TOLD: Readonly<Record<string, Incident>> = {
  broadcast: { kind: undefined, atMost: 6, draw: (dice, host, atMs) => [{ atMs, do: 'broadcast', host, data: dice.whole(1, 999) }] },
  metadata: { kind: undefined, atMost: 4, draw: (dice, host, atMs) => [{ atMs, do: 'metadata', host, metadata: { version: dice.whole(1, 999) } }] },
  send: { kind: undefined, atMost: 3, draw: amongSome(direct('send')) },
  ask: { kind: undefined, atMost: 2, draw: amongSome(direct('ask')) },
  publish: { kind: undefined, atMost: 3, draw: (dice, host, atMs, { members }) => [{ atMs, do: 'publish', host, ...burst(dice, BURST_BYTES / members) }] },
  broadcasts: { kind: undefined, atMost: 1, draw: (dice, host, atMs) => [{ atMs, do: 'broadcasts', host, ...burst(dice, 850) }] },
  presence: { kind: undefined, atMost: 1, draw: presence },
  lease: { kind: undefined, atMost: 1, draw: lease },
  suspend: { kind: 'pause', atMost: 1, draw: (dice, host, atMs, plan) => lasting('pause', dice, host, atMs, plan).map((step) => ({ ...step, suspend: true })) },
}

/** Up to three writes. */
function presence(dice: Dice, host: string, atMs: number, { lengthMs, members }: Plan): readonly Step[] {
  const fanOut = { via: 'presence', forMs: Math.min(lengthMs - atMs, 3000), everyMs: dice.round(1000, 3000, 500) } as const
  return fanOut.forMs > 0 ? [{ atMs, do: 'publish', host, count: 1, bytes: dice.whole(0, Math.floor(BURST_BYTES / 6 / members)), fanOut }] : []
}

/** Two candidates, of which the first may give up. A lease is rare because its renewals last until the end of the run. */
function lease(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  if (!dice.chance(0.3)) return []
  const call = { do: 'call', lease: { voters: Math.min(plan.members, dice.one([3, 5])), leaseMs: 4000 * plan.scale } } as const
  return [
    { ...call, atMs, host, with: 'acquire' }, { ...call, atMs: momentIn(dice, plan), host: dice.one(firstHosts(plan)), with: 'acquire' },
    ...(dice.chance(0.5) ? [{ ...call, atMs: later(dice, atMs, plan), host, with: 'release' }] : []),
  ]
}

/** Enough to exceed a stream's initial credit many times over, and cheap beside a scenario's probes. */
const BURST_BYTES = 60_000

function burst(dice: Dice, totalBytes: number): { readonly count: number; readonly bytes: number } {
  const count = Math.round(dice.scaled(1, 40))
  return { count, bytes: dice.whole(0, Math.floor(totalBytes / count / dice.one([1, 30]))) }
}

function direct(what: 'send' | 'ask'): Draw {
  return (dice, host, atMs, plan) => {
    const to = dice.one(firstHosts(plan).filter((other) => other !== host))
    return [{ atMs, do: what, host, to, ...burst(dice, BURST_BYTES) }]
  }
}

/** What happens to hosts and between them, in no particular order. Each kind draws from its own stream, whether it is masked or not. */
function drawFaults(plan: Plan): readonly Step[] {
  const added = newcomers(plan)
  const incidents = Object.entries({ ...INCIDENTS, ...(plan.hasService ? {} : TOLD) })
  const steps = [...added, ...namesake(plan, added.length), ...incidents.flatMap(([name, incident]) => drawn(name, incident, plan)), ...drawAimed(plan)]
  return [...steps, ...seedThatRuns(plan, steps)]
}

function drawn(name: string, { kind, atMost, draw }: Incident, plan: Plan): readonly Step[] {
  const dice = new Dice(plan.seed, name)
  const hosts = firstHosts(plan)
  const steps = Array.from({ length: dice.whole(0, atMost) }, () => draw(dice, dice.one(hosts), momentIn(dice, plan), plan)).flat()
  return kind === undefined || plan.kinds.has(kind) ? steps : []
}

/** What is drawn to wait for a moment. Each is also the kind of fault that it is masked with. */
export const AIMED = ['crash', 'exit', 'vanish', 'restart', 'pause'] as const

/** The most of each in one scenario. */
const MOST_AIMED = 4

/** The most times that a host must do something first. Half of the faults come after the first: much that services do, they do once. */
const MOST_COUNT = 20

export function drawAimed(plan: Plan): readonly Step[] {
  const { seed, moments, kinds } = plan
  if (moments.length === 0) return []
  return AIMED.filter((what) => kinds.has(what)).flatMap((what) => {
    const dice = new Dice(seed, 'aimed', what)
    return Array.from({ length: dice.whole(0, MOST_AIMED) }, () => aimed(what, dice, plan)).flat()
  })
}

function aimed(what: (typeof AIMED)[number], dice: Dice, plan: Plan): readonly Step[] {
  const { moments, lengthMs, scale } = plan
  const [host, atMs] = [dice.one(firstHosts(plan)), dice.round(0, lengthMs, 100 * scale)]
  const withinMs = Math.min(lengthMs - atMs, scale * dice.scaled(500, 20_000))
  const forMs = Math.min(lengthMs - atMs - withinMs, scale * dice.scaled(50, 20_000))
  const step = { atMs, host, after: { moment: dice.one(moments), count: dice.chance(0.5) ? 1 : Math.round(dice.scaled(1, MOST_COUNT)), withinMs } }
  const back = comesBack(dice, host, atMs + withinMs, plan)
  if (withinMs === 0) return []
  if (what === 'restart') return [{ ...step, do: what }]
  if (what === 'pause') return forMs === 0 ? [] : [{ ...step, do: what, forMs }]
  return [{ ...step, do: what }, ...back]
}

function momentIn(dice: Dice, { lengthMs, scale, hasService }: Plan): number {
  const atMs = dice.round(0, lengthMs, 100 * scale)
  return dice.chance(AT_THE_END) && !hasService ? lengthMs : atMs
}

/** A moment after the given one, but not after the end. For a service it is no more likely to be the end than any other. */
function later(dice: Dice, atMs: number, { lengthMs, scale, hasService }: Plan): number {
  const longestMs = hasService ? Math.min(LATER_MS * scale, lengthMs - atMs) : LATER_MS * scale
  const laterMs = Math.min(lengthMs, atMs + dice.round(100 * scale, longestMs, 100 * scale))
  return dice.chance(AT_THE_END) && !hasService ? lengthMs : laterMs
}

/** For what comes between hosts: it does not happen to one alone. */
function amongSome(draw: Draw): Draw {
  return (dice, host, atMs, plan) => (plan.members === 1 ? [] : draw(dice, host, atMs, plan))
}

/** One or two groups, the first with `host`, that split a cluster of two or more. */
export function drawGroups(dice: Dice, host: string, plan: Plan): readonly (readonly string[])[] {
  const others = firstHosts(plan).filter((other) => other !== host)
  const beside = dice.some(others, dice.whole(0, others.length - 1))
  const first = firstHosts(plan).filter((one) => one === host || beside.includes(one))
  const rest = others.filter((other) => !first.includes(other))
  const second = dice.some(rest, dice.whole(0, rest.length))
  return dice.chance(0.3) && second.length > 0 ? [first, second] : [first]
}

function partition(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  const groups = drawGroups(dice, host, plan)
  const untilMs = later(dice, atMs, plan)
  const lasts = dice.chance(0.5)
  // All partitions are over when the faults are: only where convergence is what is tried, that has to be a step.
  if (lasts && plan.hasService) return [{ atMs, do: 'partition', groups }]
  return [{ atMs, do: 'partition', groups }, { atMs: lasts ? plan.lengthMs : untilMs, do: 'heal' }]
}

function cut(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  const others = firstHosts(plan).filter((other) => other !== host)
  const from = [host]
  const to = dice.some(others, dice.whole(1, others.length))
  const isOutwards = dice.chance(0.5)
  const step: Step = { atMs, do: 'cut', from: isOutwards ? from : to, to: isOutwards ? to : from }
  return dice.chance(0.7) ? [step, { atMs: later(dice, atMs, plan), do: 'heal', groups: [from, to] }] : [step]
}

/** Ends by the plan's end, so that faults drawn for the very end are really the last. */
function lasting(what: 'pause' | 'block' | 'disconnect' | 'full-disk', dice: Dice, host: string, atMs: number, { lengthMs, scale }: Plan): readonly Step[] {
  const forMs = Math.min(lengthMs - atMs, scale * dice.scaled(50, 20_000))
  return forMs > 0 ? [{ atMs, do: what, host, forMs }] : []
}

/** Members that share a machine, or a bad hour: some are busy at the same time. */
function busy(dice: Dice, _host: string, atMs: number, plan: Plan): readonly Step[] {
  const hosts = dice.some(firstHosts(plan), dice.whole(1, plan.members))
  const forMs = Math.min(plan.lengthMs - atMs, plan.scale * dice.scaled(1000, 60_000))
  const [lateMs, datagramMs] = [dice.scaled(5, 300), dice.scaled(0.1, 10)]
  return forMs > 0 ? hosts.map((host) => ({ atMs, do: 'busy', host, forMs, lateMs, datagramMs })) : []
}

function slowDisk(dice: Dice, host: string, atMs: number, { lengthMs, scale }: Plan): readonly Step[] {
  const forMs = Math.min(lengthMs - atMs, scale * dice.scaled(1000, 60_000))
  const byMs = dice.scaled(10, 3000)
  return forMs > 0 ? [{ atMs, do: 'slow-disk', host, forMs, byMs }] : []
}

/** The process starts before its machine has a network. */
function lateNetwork(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  const disconnection = lasting('disconnect', dice, host, atMs, plan)
  return disconnection.length === 0 ? [] : [...disconnection, { atMs, do: 'restart', host }]
}

/** Whether a process starts while its machine has no network for this step. */
export function isLateNetwork(step: Step, steps: readonly Step[]): boolean {
  if (step.do !== 'disconnect') return false
  const startsThen = (other: Step): boolean =>
    other.do === 'restart' && other.host === step.host && latestMs(other) >= step.atMs && other.atMs <= step.atMs + step.forMs
  return step.atMs === 0 || steps.some(startsThen)
}

/** A process crashes, and its address goes to the machine on which another one starts: not to one behind a router, which is elsewhere. */
function reuse(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  const former = dice.whole(0, plan.members - 1)
  const other = `m${former}`
  if (other === host || !plan.kinds.has('crash') || connectedBy('translation', plan).has(host)) return []
  return [
    { atMs, do: 'crash', host: other }, { atMs, do: 'crash', host }, { atMs, do: 'addresses', host, addresses: [firstAddress(former)] },
    { atMs, do: 'restart', host }, { atMs: later(dice, atMs, plan), do: 'restart', host: other },
  ]
}

function hold(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  const others = firstHosts(plan).filter((other) => other !== host)
  const to = dice.some(others, dice.whole(1, others.length))
  const forMs = Math.min(plan.lengthMs - atMs, plan.scale * dice.scaled(100, 10_000))
  return forMs > 0 ? [{ atMs, do: 'hold', from: [host], to, forMs }] : []
}

/** From as many datagrams as a member sends by itself to some hundred times as many. */
function replay(dice: Dice, _host: string, atMs: number, { lengthMs, scale }: Plan): readonly Step[] {
  const forMs = Math.min(lengthMs - atMs, scale * dice.scaled(1000, 60_000))
  const perSecond = dice.scaled(1, 200)
  return forMs > 0 ? [{ atMs, do: 'replay', forMs, perSecond }] : []
}

/** Usually restarts a host that ended, unless it is too late for that. */
function comesBack(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  const step = restart(dice, host, later(dice, atMs, plan), plan)
  return dice.chance(0.7) && atMs < plan.lengthMs ? [step] : []
}

function restart(dice: Dice, host: string, atMs: number, { kinds }: Plan): Step {
  const newAddress = dice.chance(0.3) && kinds.has('new-address')
  return { atMs, do: 'restart', host, ...(newAddress ? { newAddress } : {}) }
}

/** By seconds, as when a clock is corrected, or by days, as when its battery was empty. */
function leap(dice: Dice, host: string, atMs: number): readonly Step[] {
  const byMs = dice.chance(0.5) ? dice.round(500, 60_000, 500) : DAY_MS * dice.whole(1, 30)
  return [{ atMs, do: 'leap', host, byMs: dice.one([-1, 1]) * byMs }]
}

function newcomers(plan: Plan): readonly Step[] {
  const dice = new Dice(plan.seed, 'add')
  const count = dice.chance(0.5) && plan.members > 1 ? dice.whole(1, Math.max(1, Math.floor(plan.members / 4))) : 0
  const times = Array.from({ length: count }, () => momentIn(dice, plan)).sort((one, other) => one - other)
  return times.map((atMs, index) => ({ atMs, do: 'add', host: `m${plan.members + index}` }))
}

/** Never under the name of the first host: that runs in the end as a seed, so it must keep its name. */
export function namesake(plan: Plan, newcomers: number): readonly Step[] {
  const dice = new Dice(plan.seed, 'namesake')
  const [, ...names] = firstHosts(plan)
  if (!dice.chance(NAMESAKE) || names.length === 0 || !plan.namesakes) return []
  return [{ atMs: momentIn(dice, plan), do: 'add', host: `m${plan.members + newcomers}`, as: dice.one(names) }]
}

/** A process that starts anew finds the others via a seed, so one seed must run in the end. */
export function seedThatRuns(plan: Plan, steps: readonly Step[]): readonly Step[] {
  const [host = 'm0'] = firstHosts({ members: 1 })
  const isAbout = (step: Step): boolean => 'host' in step && step.host === host
  const last = steps.filter(isAbout).toSorted((one, other) => latestMs(one) - latestMs(other))
    .findLast((step) => endsProcess(step) || (step.do === 'restart' && aimOf(step) === undefined))
  if (last === undefined || last.do === 'restart') return []
  return [{ atMs: plan.hasService ? later(new Dice(plan.seed, 'seed'), latestMs(last), plan) : plan.lengthMs, do: 'restart', host }]
}

/** Random draws in the terms that drawing a scenario needs. */
export class Dice {
  readonly #random: Random

  /** The same seed and labels give the same draws; other labels give unrelated ones. */
  constructor(seed: number, ...labels: readonly (string | number)[]) {
    this.#random = fork(seed, 'scenario', ...labels)
  }

  chance(probability: number): boolean {
    return fraction(this.#random) < probability
  }

  /** A whole number, both ends included. Throws if there is none, as drawing again and again would never end. */
  whole(atLeast: number, atMost: number): number {
    if (!(atMost >= atLeast)) throw new RangeError(`there is no whole number from ${atLeast} to ${atMost}`)
    return atLeast + below(this.#random, atMost - atLeast + 1)
  }

  /** A multiple of `step` between two of them: a number that reads well. */
  round(atLeast: number, atMost: number, step: number): number {
    const least = Math.ceil(atLeast / step)
    // Ten digits, so that three times 0.1 is 0.3.
    return Number((step * this.whole(least, Math.max(least, Math.floor(atMost / step)))).toPrecision(10))
  }

  from({ atLeast, atMost, step }: Span): number {
    return this.round(atLeast, atMost, step)
  }

  /** Uniform in the logarithm, rounded to two digits: each order of magnitude is equally likely. */
  scaled(atLeast: number, atMost: number): number {
    const drawn = atLeast * exponential(fraction(this.#random) * naturalLogarithm(atMost / atLeast))
    return Number(drawn.toPrecision(2))
  }

  one<Item>(items: readonly Item[]): Item {
    return items[this.whole(0, items.length - 1)] as Item
  }

  /** This many different items, in their original order. */
  some<Item>(items: readonly Item[], count: number): readonly Item[] {
    const chosen = new Set(shuffle(this.#random, [...items.keys()]).slice(0, count))
    return items.filter((_item, index) => chosen.has(index))
  }
}
