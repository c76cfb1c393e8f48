/**
 * Generates `call` steps. Many bugs need two calls at once, or one just before a fault and another during it. So calls
 * come in rounds of simultaneous ones, and most rounds are close to where a fault begins or ends.
 */
import { Dice } from './dice.ts'
import { momentIn, type Plan } from './plan.ts'
import { aimOf, endMs, firstHosts, type JsonData, type Step } from './scenario.ts'

export interface Workload {
  readonly calls?: readonly JsonData[] | undefined
  readonly clients?: number | undefined
}

const MIN_ROUNDS = 6
const MAX_ROUNDS = 24
const MAX_HOSTS_PER_ROUND = 5
/** The share of rounds that are close to a fault. The rest are spread over the run. */
const NEAR_FAULT = 0.6
/** How close, with the `lan` settings. */
const NEAR_MS = 2000
/** The share of rounds whose calls all have the same payload, and so compete. */
const CONTENDED = 0.6
/** The share of scenarios that end with {@link aroundOutage}. */
const STAGED = 0.8
const MAX_STAGED_PAYLOADS = 8

/** A time in which some hosts run on, but miss what the others do. */
interface Outage {
  readonly fromMs: number
  readonly untilMs: number
  /** The members that can still serve calls. */
  readonly serving: readonly string[]
}

export function drawCalls(
  plan: Plan,
  payloads: readonly JsonData[],
  faults: readonly Step[],
  backends: readonly string[],
): readonly Step[] {
  if (payloads.length === 0) return []
  const dice = new Dice(plan.seed, 'calls')
  const edges = [...new Set(faults.flatMap((step) => [step.atMs, endMs({ steps: [step] })]))].filter((ms) => ms > 0)
  const rounds = Array.from({ length: dice.whole(MIN_ROUNDS, MAX_ROUNDS) }, () =>
    round(dice, plan, roundTime(dice, plan, edges), payloads),
  )
    .flat()
    .filter(({ atMs }) => atMs >= (plan.callsFromMs ?? 0))
  const outage = lastLongOutage(plan, faults, backends)
  if (outage === undefined || !dice.chance(STAGED)) return rounds
  const staged = aroundOutage(dice, plan, outage, payloads)
  const stagedFromMs = staged[0]?.atMs ?? Infinity
  return [...rounds.filter(({ atMs }) => atMs < stagedFromMs), ...staged]
}

function roundTime(dice: Dice, plan: Plan, edges: readonly number[]): number {
  if (edges.length === 0 || !dice.chance(NEAR_FAULT)) return momentIn(dice, plan)
  const edgeMs = Math.min(dice.one(edges), plan.lengthMs)
  const nearMs = NEAR_MS * plan.scale
  const ms = dice.round(Math.max(0, edgeMs - nearMs), Math.min(plan.lengthMs, edgeMs + nearMs), 100 * plan.scale)
  return Math.min(ms, plan.lengthMs)
}

function round(dice: Dice, plan: Plan, atMs: number, payloads: readonly JsonData[]): readonly Step[] {
  const choices = dice.chance(CONTENDED) ? [dice.one(payloads)] : payloads
  // A host may be called twice, for races within one process.
  return Array.from({ length: dice.whole(1, MAX_HOSTS_PER_ROUND) }, () => {
    return { atMs, do: 'call', host: dice.one(firstHosts(plan)), with: dice.one(choices) }
  })
}

/**
 * All hosts get each payload just before the outage, one host gets them near its end, and few or no calls follow. That
 * is a read, a write that the reader misses, and no later write to repair it, which random rounds seldom line up.
 */
function aroundOutage(dice: Dice, plan: Plan, outage: Outage, payloads: readonly JsonData[]): readonly Step[] {
  const order = shuffled(dice, dice.some(payloads, MAX_STAGED_PAYLOADS))
  const everyone = dice.some(firstHosts(plan), MAX_HOSTS_PER_ROUND)
  const spacingMs = 100 * plan.scale
  const leadMs = (order.length + 1) * spacingMs
  const sweep = (fromMs: number, hosts: readonly string[], sequence: readonly JsonData[]): readonly Step[] =>
    sequence.flatMap((payload, index) =>
      hosts.map((host) => ({ atMs: fromMs + index * spacingMs, do: 'call', host, with: payload })),
    )
  const afterwards = order.toReversed().slice(0, dice.chance(0.5) ? 0 : dice.whole(1, order.length))
  return [
    ...sweep(outage.fromMs - leadMs, everyone, order),
    ...sweep(Math.max(outage.fromMs, outage.untilMs - leadMs), [dice.one(outage.serving)], order),
    ...sweep(outage.untilMs + 10 * spacingMs, everyone, afterwards),
  ].filter(({ atMs }) => atMs >= 0 && atMs <= plan.lengthMs)
}

function shuffled<Item>(dice: Dice, items: readonly Item[]): readonly Item[] {
  return items.reduce<readonly Item[]>((before, item) => before.toSpliced(dice.whole(0, before.length), 0, item), [])
}

/** The last of those that are at least half as long as the longest. */
function lastLongOutage(plan: Plan, faults: readonly Step[], backends: readonly string[]): Outage | undefined {
  const sorted = faults.toSorted((one, other) => one.atMs - other.atMs)
  const outages = sorted.flatMap((step, index) => outageOf(plan, step, sorted.slice(index + 1), backends) ?? [])
  const lengthOf = ({ fromMs, untilMs }: Outage): number => untilMs - fromMs
  const longestMs = Math.max(...outages.map(lengthOf))
  return outages.findLast((outage) => 2 * lengthOf(outage) >= longestMs && outage.serving.length > 0)
}

function outageOf(plan: Plan, step: Step, following: readonly Step[], backends: readonly string[]): Outage | undefined {
  const members = firstHosts(plan)
  if (aimOf(step) !== undefined) return undefined
  if (step.do === 'pause' || step.do === 'block' || step.do === 'disconnect') {
    return { fromMs: step.atMs, untilMs: step.atMs + step.forMs, serving: members.filter((host) => host !== step.host) }
  }
  if (step.do !== 'partition') return undefined
  const sideOf = (host: string): number => step.groups.findIndex((group) => group.includes(host))
  const side = backends[0] === undefined ? -1 : sideOf(backends[0])
  const untilMs = following.find((other) => other.do === 'heal' || other.do === 'partition')?.atMs ?? plan.lengthMs
  return { fromMs: step.atMs, untilMs, serving: members.filter((host) => sideOf(host) === side) }
}
