/** Generates what happens to hosts and between them. */
import type { FaultKind } from '../kernel/faults.ts'
import { firstAddress } from '../machine/machine.ts'
import type { LinkOptions } from '../network/link-options.ts'
import { Dice } from './dice.ts'
import { connectedBy } from './layout.ts'
import { later, momentIn, type Plan } from './plan.ts'
import { endsProcess, firstHosts, type JsonData, isTimed, latestMs, type Step } from './scenario.ts'

const DAY_MS = 86_400_000

/** The chance of a second process under a name in use, as happens by mistake or with a copied machine. */
const NAMESAKE = 0.15

/** Draws what happens to one host from a time on; durations are multiplied by the plan's scale. */
export type Draw = (dice: Dice, host: string, atMs: number, plan: Plan) => readonly Step[]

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
  crash: {
    kind: 'crash',
    atMost: 3,
    draw: (dice, host, atMs, plan) => [{ atMs, do: 'crash', host }, ...comesBack(dice, host, atMs, plan)],
  },
  exit: {
    kind: 'exit',
    atMost: 2,
    draw: (dice, host, atMs, plan) => [{ atMs, do: 'exit', host }, ...comesBack(dice, host, atMs, plan)],
  },
  vanish: {
    kind: 'vanish',
    atMost: 2,
    draw: (dice, host, atMs, plan) => [{ atMs, do: 'vanish', host }, ...comesBack(dice, host, atMs, plan)],
  },
  leave: {
    kind: undefined,
    atMost: 2,
    draw: (dice, host, atMs, plan) => [{ atMs, do: 'leave', host }, ...comesBack(dice, host, atMs, plan)],
  },
  restart: { kind: 'restart', atMost: 2, draw: (dice, host, atMs, plan) => [restart(dice, host, atMs, plan)] },
  pause: { kind: 'pause', atMost: 3, draw: (dice, host, atMs, plan) => lasting('pause', dice, host, atMs, plan) },
  block: { kind: 'blocked', atMost: 3, draw: (dice, host, atMs, plan) => lasting('block', dice, host, atMs, plan) },
  busy: { kind: 'busy', atMost: 2, draw: busy },
  fullDisk: {
    kind: 'full-disk',
    atMost: 2,
    draw: (dice, host, atMs, plan) => lasting('full-disk', dice, host, atMs, plan),
  },
  slowDisk: { kind: 'slow-disk', atMost: 2, draw: slowDisk },
  leap: { kind: 'clock-jump', atMost: 3, draw: leap },
  drift: {
    kind: 'clock-drift',
    atMost: 3,
    draw: (dice, host, atMs) => [{ atMs, do: 'drift', host, perMillion: dice.one([-1, 1]) * dice.scaled(10, 2000) }],
  },
  disconnect: {
    kind: 'disconnected',
    atMost: 2,
    draw: (dice, host, atMs, plan) => lasting('disconnect', dice, host, atMs, plan),
  },
  lateNetwork: { kind: 'late-network', atMost: 1, draw: lateNetwork },
  readdress: {
    kind: 'readdressed',
    atMost: 2,
    draw: (dice, host, atMs) => [
      { atMs, do: 'addresses', host, addresses: [`100.64.${dice.whole(0, 255)}.${dice.whole(1, 254)}`] },
    ],
  },
  reuse: { kind: 'address-reuse', atMost: 1, draw: reuse },
  replay: { kind: 'stranger', atMost: 2, draw: replay },
}

/** The same of what members tell others, and of suspends, where there is no service. */
const TOLD: Readonly<Record<string, Incident>> = {
  broadcast: {
    kind: undefined,
    atMost: 6,
    draw: (dice, host, atMs) => [{ atMs, do: 'broadcast', host, data: dice.whole(1, 999) }],
  },
  metadata: {
    kind: undefined,
    atMost: 4,
    draw: (dice, host, atMs) => [{ atMs, do: 'metadata', host, metadata: { version: dice.whole(1, 999) } }],
  },
  send: { kind: undefined, atMost: 3, draw: amongSome(direct('send')) },
  ask: { kind: undefined, atMost: 2, draw: amongSome(direct('ask')) },
  publish: {
    kind: undefined,
    atMost: 3,
    draw: (dice, host, atMs, { members }) => [{ atMs, do: 'publish', host, ...burst(dice, BURST_BYTES / members) }],
  },
  broadcasts: {
    kind: undefined,
    atMost: 1,
    draw: (dice, host, atMs) => [{ atMs, do: 'broadcasts', host, ...burst(dice, 850) }],
  },
  presence: { kind: undefined, atMost: 1, draw: presence },
  lease: { kind: undefined, atMost: 1, draw: lease },
  suspend: {
    kind: 'pause',
    atMost: 1,
    draw: (dice, host, atMs, plan) =>
      lasting('pause', dice, host, atMs, plan).map((step) => ({ ...step, suspend: true })),
  },
}

/** Up to three writes. */
function presence(dice: Dice, host: string, atMs: number, { lengthMs, members }: Plan): readonly Step[] {
  const fanOut = {
    via: 'presence',
    forMs: Math.min(lengthMs - atMs, 3000),
    everyMs: dice.round(1000, 3000, 500),
  } as const
  return fanOut.forMs > 0
    ? [{ atMs, do: 'publish', host, count: 1, bytes: dice.whole(0, Math.floor(BURST_BYTES / 6 / members)), fanOut }]
    : []
}

/** Two candidates, of which the first may give up. A lease is rare because its renewals last until the end of the run. */
function lease(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  if (!dice.chance(0.3)) return []
  const call = {
    do: 'call',
    lease: { voters: Math.min(plan.members, dice.one([3, 5])), leaseMs: 4000 * plan.scale },
  } as const
  return [
    { ...call, atMs, host, with: 'acquire' },
    { ...call, atMs: momentIn(dice, plan), host: dice.one(firstHosts(plan)), with: 'acquire' },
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
export function drawFaults(plan: Plan): readonly Step[] {
  const added = newcomers(plan)
  const incidents = Object.entries(incidentsOf(plan))
  const steps = [
    ...added,
    ...namesake(plan, added.length),
    ...incidents.flatMap(([name, incident]) => drawn(name, incident, plan)),
    ...drawAimed(plan),
  ]
  return [...steps, ...seedThatRuns(plan, steps)]
}

/** Every incident that the plan allows, for a generator that picks them one at a time. */
export function allowedDraws(plan: Plan, calls: readonly JsonData[]): readonly Draw[] {
  const incidents = [...SINGLE, ...Object.values(incidentsOf(plan))]
  const call: Draw = (dice, host, atMs) => [{ atMs, do: 'call', host, with: dice.one(calls) }]
  return [
    ...incidents.filter(({ kind }) => kind === undefined || plan.kinds.has(kind)).map(({ draw }) => draw),
    ...aimedKinds(plan).map(aimed),
    ...(plan.hasService ? [] : [sustained]),
    ...(calls.length === 0 ? [] : [call]),
  ]
}

/** Single steps of what `drawScenario` plans for a whole scenario. An added host still needs a name of its own. */
export const SINGLE: readonly Omit<Incident, 'atMost'>[] = [
  { kind: undefined, draw: (dice, host, atMs, plan) => [restart(dice, host, atMs, plan)] },
  { kind: undefined, draw: (_dice, host, atMs) => [{ atMs, do: 'add', host }] },
  { kind: 'blocked-service', draw: blockService },
  {
    kind: 'bandwidth',
    draw: (dice, uplink, atMs) => [
      { atMs, do: 'network', uplink, options: { bytesPerSecond: dice.round(1e6, 1e7, 1e6) } },
    ],
  },
]

/** The ways in which links take on other options: all of them, or one. */
export const LINK_CHANGES: readonly ((options: LinkOptions) => Draw)[] = [
  (options) => (_dice, _host, atMs) => [{ atMs, do: 'network', options }],
  (options) =>
    amongSome((dice, from, atMs, plan) => [
      { atMs, do: 'link', from, to: dice.one(firstHosts(plan).filter((other) => other !== from)), options },
    ]),
]

function blockService(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  const steps = lasting('block-service', dice, host, atMs, plan)
  return dice.chance(0.5) ? steps.map((step) => ({ ...step, sliceMs: dice.whole(10, 100) })) : steps
}

function sustained(dice: Dice, host: string, atMs: number): readonly Step[] {
  const via = dice.one(['publish', 'send', 'ask', 'presence'] as const)
  const fanOut = { via, forMs: dice.time(100, 3000), everyMs: dice.time(100, 1000) }
  return [{ atMs, do: 'publish', host, count: dice.whole(1, 20), bytes: dice.whole(0, 500), fanOut }]
}

function incidentsOf({ hasService }: Plan): Readonly<Record<string, Incident>> {
  return hasService ? INCIDENTS : { ...INCIDENTS, ...TOLD }
}

function drawn(name: string, { kind, atMost, draw }: Incident, plan: Plan): readonly Step[] {
  const dice = new Dice(plan.seed, name)
  const hosts = firstHosts(plan)
  const steps = Array.from({ length: dice.whole(0, atMost) }, () =>
    draw(dice, dice.one(hosts), momentIn(dice, plan), plan),
  ).flat()
  return kind === undefined || plan.kinds.has(kind) ? steps : []
}

/** What is drawn to wait for a moment. Each is also the kind of fault that it is masked with. */
const AIMED = ['crash', 'exit', 'vanish', 'restart', 'pause'] as const

type AimedKind = (typeof AIMED)[number]

/** The most of each in one scenario. */
const MOST_AIMED = 4

/** The most times that a host must do something first. Half of the faults come after the first: much that services do, they do once. */
const MOST_COUNT = 20

function aimedKinds({ moments, kinds }: Plan): readonly AimedKind[] {
  return AIMED.filter((what) => moments.length > 0 && kinds.has(what))
}

export function drawAimed(plan: Plan): readonly Step[] {
  return aimedKinds(plan).flatMap((what) => {
    const dice = new Dice(plan.seed, 'aimed', what)
    return Array.from({ length: dice.whole(0, MOST_AIMED) }, () =>
      aimed(what)(dice, dice.one(firstHosts(plan)), dice.time(0, plan.lengthMs), plan),
    ).flat()
  })
}

function aimed(what: AimedKind): Draw {
  return (dice, host, atMs, plan) => {
    const { moments, lengthMs, scale } = plan
    const withinMs = Math.min(lengthMs - atMs, scale * dice.scaled(500, 20_000))
    const forMs = Math.min(lengthMs - atMs - withinMs, scale * dice.scaled(50, 20_000))
    const step = {
      atMs,
      host,
      after: {
        moment: dice.one(moments),
        count: dice.chance(0.5) ? 1 : Math.round(dice.scaled(1, MOST_COUNT)),
        withinMs,
      },
    }
    const back = comesBack(dice, host, atMs + withinMs, plan)
    if (withinMs === 0) return []
    if (what === 'restart') return [{ ...step, do: what }]
    if (what === 'pause') return forMs === 0 ? [] : [{ ...step, do: what, forMs }]
    return [{ ...step, do: what }, ...back]
  }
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
  return [
    { atMs, do: 'partition', groups },
    { atMs: lasts ? plan.lengthMs : untilMs, do: 'heal' },
  ]
}

function cut(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  if (plan.omitsOneWayCuts === true) return []
  const others = firstHosts(plan).filter((other) => other !== host)
  const from = [host]
  const to = dice.some(others, dice.whole(1, others.length))
  const isOutwards = dice.chance(0.5)
  const step: Step = { atMs, do: 'cut', from: isOutwards ? from : to, to: isOutwards ? to : from }
  return dice.chance(0.7) ? [step, { atMs: later(dice, atMs, plan), do: 'heal', groups: [from, to] }] : [step]
}

/** Ends by the plan's end, so that faults drawn for the very end are really the last. */
function lasting(
  what: 'pause' | 'block' | 'block-service' | 'disconnect' | 'full-disk',
  dice: Dice,
  host: string,
  atMs: number,
  { lengthMs, scale }: Plan,
): readonly Step[] {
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
    other.do === 'restart' &&
    other.host === step.host &&
    latestMs(other) >= step.atMs &&
    other.atMs <= step.atMs + step.forMs
  return step.atMs === 0 || steps.some(startsThen)
}

/** A process crashes, and its address goes to the machine on which another one starts: not to one behind a router, which is elsewhere. */
function reuse(dice: Dice, host: string, atMs: number, plan: Plan): readonly Step[] {
  const former = dice.whole(0, plan.members - 1)
  const other = `m${former}`
  if (other === host || !plan.kinds.has('crash') || connectedBy('translation', plan).has(host)) return []
  return [
    { atMs, do: 'crash', host: other },
    { atMs, do: 'crash', host },
    { atMs, do: 'addresses', host, addresses: [firstAddress(former)] },
    { atMs, do: 'restart', host },
    { atMs: later(dice, atMs, plan), do: 'restart', host: other },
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
  const last = steps
    .filter(isAbout)
    .toSorted((one, other) => latestMs(one) - latestMs(other))
    .findLast((step) => endsProcess(step) || (step.do === 'restart' && isTimed(step)))
  if (last === undefined || last.do === 'restart') return []
  return [
    {
      atMs: plan.hasService ? later(new Dice(plan.seed, 'seed'), latestMs(last), plan) : plan.lengthMs,
      do: 'restart',
      host,
    },
  ]
}
