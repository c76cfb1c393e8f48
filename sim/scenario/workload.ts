/**
 * Generates `call` steps. Most bugs need a call just before a fault, one during it and one after it, or two at once,
 * so calls come in rounds of simultaneous ones, and most rounds are close to where a fault begins or ends.
 */
import { Dice } from './dice.ts'
import { momentIn, type Plan } from './plan.ts'
import { endMs, firstHosts, type JsonData, type Step } from './scenario.ts'

export interface Workload {
  readonly calls?: readonly JsonData[] | undefined
  readonly clients?: number | undefined
}

const MIN_ROUNDS = 12
const MAX_ROUNDS = 36
const MAX_HOSTS_PER_ROUND = 4
/** The share of rounds that are close to a fault. The rest are spread over the run. */
const NEAR_FAULT = 0.6
/** How close, with the `lan` settings. */
const NEAR_MS = 2000
/** The share of rounds whose calls all have the same payload, and so compete. */
const CONTENDED = 0.6
/** The chance that a payload is not used until the end. A later write often repairs what a fault did to an earlier one. */
const RETIRED = 0.4

export function drawCalls(plan: Plan, payloads: readonly JsonData[], faults: readonly Step[]): readonly Step[] {
  if (payloads.length === 0) return []
  const dice = new Dice(plan.seed, 'calls')
  const edges = [...new Set(faults.flatMap((step) => [step.atMs, endMs({ steps: [step] })]))].filter((ms) => ms > 0)
  const retiredMs = payloads.map(() => (edges.length > 0 && dice.chance(RETIRED) ? dice.one(edges) : Infinity))
  return Array.from({ length: dice.whole(MIN_ROUNDS, MAX_ROUNDS) }, () => {
    const atMs = roundTime(dice, plan, edges)
    const current = payloads.filter((_, index) => atMs <= (retiredMs[index] as number))
    return current.length === 0 ? [] : round(dice, plan, atMs, current)
  }).flat()
}

function roundTime(dice: Dice, plan: Plan, edges: readonly number[]): number {
  if (edges.length === 0 || !dice.chance(NEAR_FAULT)) return momentIn(dice, plan)
  const edgeMs = Math.min(dice.one(edges), plan.lengthMs)
  const nearMs = NEAR_MS * plan.scale
  const ms = dice.round(Math.max(0, edgeMs - nearMs), Math.min(plan.lengthMs, edgeMs + nearMs), 100 * plan.scale)
  return Math.min(ms, plan.lengthMs)
}

function round(dice: Dice, plan: Plan, atMs: number, payloads: readonly JsonData[]): readonly Step[] {
  const hosts = firstHosts(plan)
  const choices = dice.chance(CONTENDED) ? [dice.one(payloads)] : payloads
  const count = dice.whole(1, MAX_HOSTS_PER_ROUND)
  // A host may be called twice, for races within one process.
  return Array.from({ length: count }, () => ({ atMs, do: 'call', host: dice.one(hosts), with: dice.one(choices) }))
}
