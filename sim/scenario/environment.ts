/** Generates how machines and links behave. */
import type { ProtocolOptions } from '../../src/cluster/options.ts'
import { profileSettings } from '../../src/protocol/settings/settings.ts'
import type { LatencyOptions } from '../kernel/latency.ts'
import type { ClockOptions } from '../machine/clock.ts'
import type { LinkOptions } from '../network/link-options.ts'
import { Dice } from './dice.ts'
import type { Plan } from './plan.ts'
import { isSpan, LINK_FAULTS, type LinkRange } from './ranges.ts'
import { firstHosts, type Scenario, type Step } from './scenario.ts'

const HOUR_MS = 3_600_000

/** How machines differ from the start: their clocks, and the receive buffer of a process that does not read. */
export function drawMachines(plan: Plan): Pick<Scenario, 'clocks' | 'receiveBufferBytes'> {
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
export function drawNetwork(plan: Plan, { profile = 'lan' }: ProtocolOptions): DrawnNetwork {
  const { seed, lengthMs } = plan
  const latencyMs = drawLatency(new Dice(seed, 'latency'), profileSettings(profile).gossipSpacingMs)
  const dice = new Dice(seed, 'network')
  const changes = Array.from({ length: dice.whole(0, 2) }, (_, index): Step => {
    const atMs = dice.time(0, lengthMs)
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
  return dice.chance(0.5)
    ? { distribution: 'exponential', leastMs, meanMs }
    : { distribution: 'log-normal', medianMs: meanMs, sigma: dice.round(0.1, 1, 0.1) }
}

/** Single directed links that are worse than the others. */
function drawLinks(plan: Plan): readonly Step[] {
  const { seed, members, lengthMs } = plan
  const dice = new Dice(seed, 'links')
  return Array.from({ length: dice.whole(0, 4) }, (_, index): readonly Step[] => {
    const [from = 'm0', to = 'm1'] = dice.some(firstHosts({ members }), 2)
    const atMs = dice.time(0, lengthMs)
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
