/**
 * The faults of a short scenario, each of which follows an earlier one. A race may be a millisecond or ten seconds wide,
 * so every delay and duration is log-uniform. One outage still lasts until a member is removed.
 */
import type { FaultKind } from '../kernel/faults.ts'
import { faultKinds, type PropertyFault } from './constraints.ts'
import { Dice } from './dice.ts'
import { cutOff, OUTAGES, type Period, type TargetedPlan } from './outages.ts'
import { NEAR_MS } from './plan.ts'
import { endsProcess, firstHosts, type Step } from './scenario.ts'

const MIN_FAULTS = 3
const MAX_FAULTS = 6
/** The share of scenarios whose long outage comes last, where no later fault can repair what it broke. */
const LONG_LAST = 0.6
/** The share of faults that begin close to where the previous one begins or ends. The others wait for a recovery. */
const LINKED = 0.5
/** The share of those that hit the same host again. */
const SAME_HOST = 0.4
/** The share of process ends that come early if the host reaches a moment, since a gap may have no length at all. */
const AIMED = 0.3
/** With the `lan` settings: when the cluster has formed, and the shortest time that it gets to recover. */
const FORMED_MS = 3000
const RECOVERY_MS = 1000
/** The shortest outages. A process restarts at once, but the network and the scheduler hide a brief delay. */
const MIN_DOWN_MS = 10
const MIN_OUTAGE_MS = 300
/** A restart would kill a process that is still leaving. */
export const MIN_LEAVE_MS: number = 5000
const MAX_LEAP_MS = 3_600_000

type Draw = (period: Period, dice: Dice, plan: TargetedPlan) => readonly Step[]

/** Faults that are over at once. */
const INSTANTS: Readonly<Partial<Record<PropertyFault, Draw>>> = {
  restart: ({ host, atMs }) => [{ atMs, do: 'restart', host }],
  'clock-jump': ({ host, atMs }, dice) => [
    { atMs, do: 'leap', host, byMs: dice.one([-1, 1]) * dice.delay(MIN_OUTAGE_MS, MAX_LEAP_MS) },
  ],
}

export const DRAWS: Readonly<Partial<Record<PropertyFault, Draw>>> = {
  ...OUTAGES,
  ...INSTANTS,
  cut: (period, dice, plan) => {
    const others = firstHosts(plan).filter((other) => other !== period.host)
    const peers = dice.chance(0.5) ? others : dice.some(others, dice.whole(1, others.length))
    return cutOff(period, peers, dice.chance(0.5))
  },
}

const STOPS: readonly PropertyFault[] = ['crash', 'exit', 'vanish', 'leave']

/** Those of the plan's faults that a chain can hold. */
export function chainable({ faults, members }: TargetedPlan): readonly PropertyFault[] {
  return faults.filter((fault) => fault in DRAWS && (members > 1 || fault !== 'cut'))
}

/** Every chainable fault at least once. The plan must have one. */
export function drawChain(plan: TargetedPlan, without: FaultKind | undefined): readonly Step[] {
  const dice = new Dice(plan.seed, 'chain')
  const { faults, long } = drawOrder(dice, plan)
  const timeline = new Timeline(dice, plan, faults.length)
  return faults.flatMap((fault, index) => {
    const steps = DRAWS[fault]?.(timeline.next(fault, index === long), dice, plan) ?? []
    const aimed = steps.slice(0, 1).flatMap((step) => aimedBefore(step, dice, plan))
    return faultKinds([fault]).some((kind) => kind === without) ? [] : [...aimed, ...steps]
  })
}

/** `long` is the index of the outage that lasts until a removal. */
function drawOrder(dice: Dice, plan: TargetedPlan): { faults: readonly PropertyFault[]; long: number } {
  const kinds = chainable(plan)
  const outages = kinds.filter((fault) => !(fault in INSTANTS))
  const long = dice.one(outages.length > 0 ? outages : kinds)
  const repeats = Array.from({ length: dice.whole(MIN_FAULTS, MAX_FAULTS) - kinds.length }, () => dice.one(kinds))
  const brief = dice.shuffled([...kinds.filter((fault) => fault !== long), ...repeats])
  const index = plan.latestStartMs < Infinity || dice.chance(LONG_LAST) ? brief.length : dice.whole(0, brief.length)
  return { faults: brief.toSpliced(index, 0, long), long: index }
}

/** Places one fault after the other. */
class Timeline {
  readonly #dice: Dice
  readonly #plan: TargetedPlan
  readonly #firstMs: number
  /** The longest delay and the longest brief outage that let all faults begin in time. */
  readonly #roomMs: number
  /** By host, or for the network: when its outage ends. Two at once would end each other. */
  readonly #busyUntilMs = new Map<string, number>()
  #previous: Period | undefined
  #endMs = 0

  constructor(dice: Dice, plan: TargetedPlan, count: number) {
    const { latestStartMs, scale } = plan
    this.#dice = dice
    this.#plan = plan
    const formedMs = Math.min(FORMED_MS * scale, latestStartMs / 2)
    this.#firstMs = dice.time(formedMs, latestStartMs < Infinity ? latestStartMs / 2 : 2 * formedMs)
    this.#roomMs = Math.max(0, Math.floor((latestStartMs - this.#firstMs) / (2 * count)))
  }

  next(fault: PropertyFault, isLong: boolean): Period {
    const { host, atMs: wantedMs } = this.#start()
    const target = fault === 'partition' || fault === 'cut' ? 'network' : host
    const freeMs = fault === 'clock-jump' ? 0 : (this.#busyUntilMs.get(target) ?? 0)
    const atMs = Math.min(this.#plan.latestStartMs, wantedMs > freeMs ? wantedMs : freeMs + this.#delay())
    const period = { host, atMs, forMs: this.#duration(fault, isLong) }
    if (period.forMs > 0) this.#busyUntilMs.set(target, atMs + period.forMs)
    this.#endMs = Math.max(this.#endMs, atMs + period.forMs)
    this.#previous = period
    return period
  }

  #start(): Omit<Period, 'forMs'> {
    const [dice, previous, { scale }] = [this.#dice, this.#previous, this.#plan]
    const host = dice.one(firstHosts(this.#plan))
    if (previous === undefined) return { host, atMs: this.#firstMs }
    if (!dice.chance(LINKED)) {
      return { host, atMs: this.#endMs + Math.min(this.#roomMs, dice.time(RECOVERY_MS * scale, NEAR_MS * scale)) }
    }
    const edgeMs = previous.atMs + dice.one([0, previous.forMs])
    return { host: dice.chance(SAME_HOST) ? previous.host : host, atMs: edgeMs + this.#delay() }
  }

  #delay(): number {
    return Math.min(this.#roomMs, this.#dice.delay(1, NEAR_MS * this.#plan.scale))
  }

  #duration(fault: PropertyFault, isLong: boolean): number {
    const { removalMs, scale } = this.#plan
    if (fault in INSTANTS) return 0
    const leastMs = STOPS.includes(fault) ? MIN_DOWN_MS : MIN_OUTAGE_MS * scale
    const forMs = isLong ? removalMs : Math.max(1, Math.min(this.#roomMs, this.#dice.delay(leastMs, removalMs)))
    return fault === 'leave' ? Math.max(MIN_LEAVE_MS, forMs) : forMs
  }
}

/** Sometimes the same end of a process, at a moment shortly before its time. */
function aimedBefore(step: Step, dice: Dice, { aims, scale }: TargetedPlan): readonly Step[] {
  if (!endsProcess(step) || step.do === 'leave' || aims.length === 0 || !dice.chance(AIMED)) return []
  const withinMs = Math.min(step.atMs, dice.delay(MIN_OUTAGE_MS * scale, NEAR_MS * scale))
  const after = { moment: dice.one(aims), count: dice.one([1, 1, 2, 3]), withinMs }
  return withinMs === 0 ? [] : [{ ...step, atMs: step.atMs - withinMs, after }]
}
