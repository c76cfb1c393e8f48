/** The fault `slow-service`: requests reach one service, all of them or a backend late, while calls arrive at a fixed rate. */
import { Dice } from '../dice.ts'
import type { Cast } from '../harsh/steps.ts'
import type { TargetedPlan } from '../outages.ts'
import { serviceScale } from '../plan.ts'
import { firstHosts, type JsonData, type ScenarioClients, type Step } from '../scenario.ts'

const FORMED_MS = 3000
const LENGTH_MS = { least: 20_000, most: 90_000 } as const
/** Between the usual timeouts of 1, 2, 5, 10 and 30 s. All are below the minute after which Node's HTTP server replies 408. */
const DELAYS_MS = [
  [2200, 4800],
  [11_000, 40_000],
  [1100, 1900],
  [5500, 9500],
  [200, 900],
] as const
/** As many as another scenario has in all. A service that is slower than the rate then still finishes them in time. */
const OPEN_CALLS = 60
/**
 * A shorter delay may be within the service's timeout. No call fails then, so nothing tells the service that a peer is slow, and a
 * small pool of connections just fills up. So the rate keeps the late requests to {@link LATE_AT_ONCE} at a time.
 */
const UNNOTICED_MS = 10_000
const LATE_AT_ONCE = 6

interface SlowService {
  readonly steps: readonly Step[]
  /** Undefined without payloads. */
  readonly clients: ScenarioClients | undefined
}

/** Without backends, any ten consecutive values of `turn` combine each range of delays with one member and with all. */
export function drawSlowService(plan: TargetedPlan, cast: Cast, turn: number): SlowService {
  const dice = new Dice(plan.seed, 'slow service')
  const formedMs = FORMED_MS * serviceScale(plan)
  const atMs = Math.min(dice.time(formedMs, 2 * formedMs), Math.floor(plan.latestStartMs / 2))
  const forMs = dice.time(LENGTH_MS.least, LENGTH_MS.most)
  const [least, most] = DELAYS_MS[turn % DELAYS_MS.length] as readonly [number, number]
  const byMs = dice.scaled(least, most)
  const share = turn % 3 === 2 ? dice.round(0.2, 0.8, 0.1) : undefined
  const slow = slowHosts(dice, plan, cast, turn)
  const healthy = firstHosts(plan).filter((host) => !slow.includes(host))
  const callers = healthy.length > 0 ? healthy : firstHosts(plan)
  return {
    steps: slow.map((host) => ({ atMs, do: 'block-service', host, forMs, byMs, share })),
    clients: cast.payloads.length === 0 ? undefined : load(dice, callers, cast.payloads, byMs),
  }
}

/** A single member gets no requests from peers. */
function slowHosts(dice: Dice, plan: TargetedPlan, { backends }: Cast, turn: number): readonly string[] {
  if (backends.length > 0 && (plan.members === 1 || turn % 3 === 1)) return [dice.one(backends).name]
  return turn % 2 === 0 ? firstHosts(plan) : [dice.one(firstHosts(plan))]
}

/** One or two hosts get all calls, so that each sees enough failures in a row to open a breaker. */
function load(dice: Dice, callers: readonly string[], calls: readonly JsonData[], byMs: number): ScenarioClients {
  const hosts = dice.some(callers, dice.whole(1, 2))
  const mostPerSecond = byMs < UNNOTICED_MS ? Math.floor((10 * LATE_AT_ONCE * 1000) / byMs) / 10 : Infinity
  return { count: OPEN_CALLS, calls, perSecond: Math.min(dice.whole(2, 5), mostPerSecond), hosts }
}
