/** The operator that repeats a fault, or a pair of faults. It gives crash loops, flapping links, and the loss of each leader. */
import type { Dice } from '../dice.ts'
import { allHosts, calls, type Cast, crashAndRestart, REACTION_MS, transient } from '../harsh/steps.ts'
import { cutOff, type Period, type TargetedPlan } from '../outages.ts'
import { MIN_PARTIAL_MEMBERS } from '../partial/turns.ts'
import { serviceScale } from '../plan.ts'
import { endMs, type Step } from '../scenario.ts'
import type { Pattern, RepeatedFault } from './patterns.ts'

/** With the `lan` settings or faster ones, like the next two: how long the repetitions go on at least. */
const LENGTH_MS = 60_000
/** How long a member that flaps stays away, or back. Some of its outages are detected, and some are not. */
const FLAP_MS = { least: 1000, most: 8000 } as const
/** A visit that leaves some links working may get nobody removed, so it has to outlast the service's own timeouts. */
const PARTIAL_VISIT_MS = { least: 25_000, most: 35_000 } as const
const MAX_PAIR_GAP_MS = 999
const MAX_VISITED = 5
/** A pair hits two members, and a store in memory may assume a survivor. */
const MIN_PAIR_MEMBERS = 3

export interface Stage {
  readonly dice: Dice
  readonly plan: TargetedPlan
  readonly cast: Cast
  readonly pattern: Pattern
  /** Those that run. */
  readonly members: readonly string[]
}

/** The running members that a pattern needs to have its full effect, and to leave a survivor. */
export function membersNeeded({ first, isPair }: Pattern): number {
  return Math.max(isPair ? MIN_PAIR_MEMBERS : 2, first === 'partial-partition' ? MIN_PARTIAL_MEMBERS : 0)
}

/** The faults and their calls. Each repetition is over before the next begins. */
export function repeat(stage: Stage, fromMs: number): readonly Step[] {
  const { dice, plan, pattern, members } = stage
  const route = dice.shuffled(dice.some(members, pattern.route === 'recurring' ? 1 : MAX_VISITED))
  const untilMs = fromMs + LENGTH_MS * serviceScale(plan)
  const steps: Step[] = []
  let atMs = fromMs
  for (let count = 0; atMs <= plan.latestStartMs && (count < route.length || endMs({ steps }) < untilMs); count++) {
    const period = { host: route[count % route.length] as string, atMs, forMs: faultMs(stage) }
    const faults = [...fault(stage, pattern.first, period), ...secondFault(stage, period)]
    // A restart takes no time, but visits in quick succession would wipe the memory of every member.
    const overMs = pattern.route === 'visiting' ? atMs + period.forMs : endMs({ steps: faults })
    steps.push(...faults, ...load(stage, { ...period, forMs: overMs - atMs }))
    atMs = overMs + recoveryMs(stage)
  }
  return steps
}

function faultMs({ dice, plan, pattern: { route, first } }: Stage): number {
  const scale = serviceScale(plan)
  if (route === 'recurring') return dice.time(FLAP_MS.least * scale, FLAP_MS.most * scale)
  if (first === 'partial-partition') return dice.time(PARTIAL_VISIT_MS.least * scale, PARTIAL_VISIT_MS.most * scale)
  return Math.max(FLAP_MS.most, dice.time(plan.removalMs, 1.2 * plan.removalMs))
}

/** Before the next visit, a service gets the time to restore its replicas. */
function recoveryMs({ dice, plan, pattern }: Stage): number {
  const leastMs = pattern.route === 'recurring' ? FLAP_MS.least : FLAP_MS.most / 2
  return dice.delay(leastMs * serviceScale(plan), FLAP_MS.most * serviceScale(plan))
}

/** It ends together with the first, since a heal would end both. */
function secondFault(stage: Stage, first: Period): readonly Step[] {
  const { dice, plan, pattern, members } = stage
  if (!pattern.isPair) return []
  const isOnPeer = pattern.isSecondOnPeer && members.length >= MIN_PAIR_MEMBERS
  const host = isOnPeer ? peerOf(stage, first.host) : first.host
  const atMs = first.atMs + dice.delay(1, MAX_PAIR_GAP_MS)
  if (atMs > plan.latestStartMs) return []
  return fault(stage, pattern.second, { host, atMs, forMs: first.atMs + first.forMs - atMs })
}

/** A pair that recurs keeps its peer, since it leaves no time to recover. */
function peerOf({ dice, pattern, members }: Stage, host: string): string {
  if (pattern.route === 'visiting') return dice.one(peersOf(host, members))
  return members.at(members.indexOf(host) - 1) as string
}

/** With too few hosts for a cut or a bridge, the host is isolated instead. */
function fault(stage: Stage, kind: RepeatedFault, period: Period): readonly Step[] {
  const { dice, plan, cast, pattern, members } = stage
  const hosts = allHosts(plan, cast)
  if (kind === 'crash') return crashAndRestart(period)
  if (kind === 'restart' || kind === 'pause') return transient(dice, kind, period, hosts)
  if (kind === 'cut' && hosts.length > 1) return cutOff(period, peersOf(period.host, hosts), pattern.isOutwards)
  if (kind === 'partial-partition' && members.length >= MIN_PARTIAL_MEMBERS) return behindBridge(stage, period)
  return transient(dice, 'partition', period, hosts)
}

/** The host keeps its links to only one member. */
function behindBridge({ dice, pattern, members }: Stage, period: Period): readonly Step[] {
  const peers = peersOf(period.host, members)
  const steps = cutOff(period, dice.some(peers, peers.length - 1), pattern.isOutwards)
  return pattern.isOneWay ? steps : steps.map((step) => (step.do === 'cut' ? { ...step, both: true } : step))
}

/** The host is busy when the fault strikes. More calls come before it is detected, late in the fault, and just after it. */
function load({ dice, plan, cast, members }: Stage, { host, atMs, forMs }: Period): readonly Step[] {
  const nearMs = (): number => dice.delay(1, REACTION_MS * serviceScale(plan))
  const during = forMs === 0 ? [] : [atMs + nearMs(), dice.time(atMs + forMs / 2, atMs + forMs)]
  return [atMs - nearMs(), ...during, atMs + forMs + nearMs()].flatMap((ms) =>
    calls(dice, plan, cast, ms, [host, dice.one(members)]),
  )
}

function peersOf(host: string, hosts: readonly string[]): readonly string[] {
  return hosts.filter((other) => other !== host)
}
