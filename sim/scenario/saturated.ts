/**
 * Generates the saturated scenarios of a swarm: a publisher fills a slow uplink, and its subscribers are unlike, many or
 * changing. Nothing is lost and nobody stalls, so only the publisher's own traffic can get a running member suspected.
 */
import { type Profile, profileSettings } from '../../src/protocol/settings/settings.ts'
import { COMMON_FAULTS } from '../kernel/faults.ts'
import type { DrawConstraints } from './constraints.ts'
import { Dice } from './dice.ts'
import type { InternalScenario } from './internal.ts'
import { firstHosts, type Step } from './scenario.ts'

/** The share of seeds. It is small because each of these scenarios costs as much as several others. */
const SHARE = 0.04

/** `wan` is missing: its scenarios would have to be five times as long. */
const PROFILES: readonly Profile[] = ['lan', 'fast']

/** What the slowest uplink carries within one probe timeout: 1.4 Mbit/s under `lan`. */
const BYTES_PER_TIMEOUT = 87_500

/** A single late probe is no run of suspicions. */
const FALSE_SUSPICIONS_AT_MOST = 1

/** In probe intervals. The subscriptions are known by then. */
const START = 2

/** What the situations share. */
interface Stage {
  readonly publisher: string
  readonly subscribers: readonly string[]
  readonly intervalMs: number
  /** The rate of the uplink. */
  readonly bytesPerSecond: number
  readonly atMs: number
  readonly forMs: number
}

interface Situation {
  readonly members: readonly [atLeast: number, atMost: number]
  /** Its length, in probe intervals. */
  readonly intervals: number
  /** The chance that some subscribers are at the publisher's site. */
  readonly nearChance: number
  readonly profiles?: readonly Profile[]
  readonly steps: (dice: Dice, stage: Stage) => readonly Step[]
}

const SITUATIONS: readonly Situation[] = [
  { members: [7, 13], intervals: 20, nearChance: 1, steps: steadyTransfer },
  { members: [65, 101], intervals: 4, nearChance: 0.25, steps: firstMessages },
  { members: [13, 17], intervals: 45, nearChance: 0.25, profiles: ['lan'], steps: restartsInTurn },
  { members: [9, 17], intervals: 12, nearChance: 0.25, steps: slowingUplink },
]

/** Undefined for most seeds, and if the limits allow no such scenario. */
export function drawSaturated(seed: number, limits: DrawConstraints): InternalScenario | undefined {
  const { membersAtLeast = 0, membersAtMost = Infinity, lengthAtMostMs = Infinity, faults = COMMON_FAULTS } = limits
  const dice = new Dice(seed, 'saturated')
  if (!dice.chance(SHARE) || !faults.includes('bandwidth')) return undefined
  const situation = dice.one(SITUATIONS)
  const profiles = (situation.profiles ?? PROFILES).filter((profile) => limits.profiles?.includes(profile) ?? true)
  if (profiles.length === 0) return undefined
  const profile = dice.one(profiles)
  const { probeIntervalMs: intervalMs, probeTimeoutMs } = profileSettings(profile)
  const fewest = Math.max(membersAtLeast, situation.members[0])
  const most = Math.min(membersAtMost, situation.members[1])
  const [atMs, forMs] = [START * intervalMs, situation.intervals * intervalMs]
  if (fewest > most || atMs + forMs > lengthAtMostMs) return undefined
  const members = dice.whole(fewest, most)
  const publisher = dice.one(firstHosts({ members }))
  const subscribers = firstHosts({ members }).filter((host) => host !== publisher)
  const near = dice.chance(situation.nearChance) ? dice.some(subscribers, dice.whole(1, 2)) : []
  const slowest = (1000 * BYTES_PER_TIMEOUT) / probeTimeoutMs
  const bytesPerSecond = Math.ceil(slowest * (1 + dice.whole(0, 20) / 100))
  const steps = situation
    .steps(dice, { publisher, subscribers, intervalMs, bytesPerSecond, atMs, forMs })
    .filter((step) => faults.includes('restart') || (step.do !== 'leave' && step.do !== 'restart'))
  const { sealed = dice.chance(0.25) && faults.includes('stranger') } = limits
  return {
    seed,
    members,
    warm: true,
    settings: { profile },
    ...(sealed ? { sealed } : {}),
    ...(faults.includes('refused') ? {} : { silentPorts: true }),
    internal: {
      falseSuspicionsAtMost: FALSE_SUSPICIONS_AT_MOST,
      ...(near.length === 0 ? {} : { site: [publisher, ...near] }),
    },
    steps: steps.toSorted((one, other) => one.atMs - other.atMs),
  }
}

function uplink({ publisher, atMs, bytesPerSecond }: Stage): Step {
  return { atMs, do: 'network', uplink: publisher, options: { bytesPerSecond } }
}

/** Offers the uplink `overload` times what it carries, so that a run without it stays affordable. */
function steadyTransfer(dice: Dice, stage: Stage, overload: number = 10): readonly Step[] {
  const { publisher: host, subscribers, bytesPerSecond, atMs, forMs } = stage
  const bytes = dice.round(3000, 8000, 1000)
  const everyMs = Math.ceil((1000 * bytes * subscribers.length) / (overload * bytesPerSecond))
  return [uplink(stage), { atMs, do: 'publish', host, count: 1, bytes, fanOut: { via: 'publish', forMs, everyMs } }]
}

/** No stream has measured its path yet. The uplink stays slow until the last step, which changes nothing. */
function firstMessages(dice: Dice, stage: Stage): readonly Step[] {
  const { publisher: host, atMs, forMs } = stage
  const bytes = dice.round(10_000, 20_000, 1000)
  return [uplink(stage), { atMs, do: 'publish', host, count: 1, bytes }, uplink({ ...stage, atMs: atMs + forMs })]
}

/** Each new stream opens behind the queue of the others. */
function restartsInTurn(dice: Dice, stage: Stage): readonly Step[] {
  const { subscribers, intervalMs, atMs, forMs } = stage
  const turns = [...dice.shuffled(subscribers), ...dice.shuffled(subscribers)]
  const turnMs = Math.floor(forMs / (turns.length + 1))
  const restarts = turns.flatMap((host, index): readonly Step[] => {
    const leaveMs = atMs + (index + 1) * turnMs + dice.time(0, intervalMs / 4)
    return [
      { atMs: leaveMs, do: 'leave', host },
      { atMs: leaveMs + intervalMs / 2, do: 'restart', host },
    ]
  })
  return [...steadyTransfer(dice, stage), ...restarts]
}

/** The window has grown on a fast uplink. */
function slowingUplink(dice: Dice, stage: Stage): readonly Step[] {
  const { intervalMs, bytesPerSecond, atMs, forMs } = stage
  const fastMs = dice.time(intervalMs / 2, intervalMs)
  return [
    ...steadyTransfer(dice, { ...stage, bytesPerSecond: dice.whole(30, 70) * bytesPerSecond, forMs: fastMs }, 2),
    ...steadyTransfer(dice, { ...stage, atMs: atMs + fastMs, forMs: forMs - fastMs }),
  ]
}
