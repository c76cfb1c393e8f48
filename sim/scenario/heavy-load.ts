/**
 * Generates scenarios in which one member sends to all peers for a long time, behind a slow uplink or between slices of work.
 * They have no other fault, so nothing excuses a removal.
 */
import { type Profile, profileSettings } from '../../src/protocol/settings/settings.ts'
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import type { Dice } from './dice.ts'
import type { Scenario, Step } from './scenario.ts'

/** The share of seeds. It is small because each of these scenarios costs as much as several others. */
const SHARE = 0.03

/** `wan` is missing: its scenarios would have to be five times as long. */
const PROFILES: readonly Profile[] = ['lan', 'local', 'fast']

/** Long enough for a backlog to build up and a suspicion to run out. */
const PROBE_INTERVALS = 20

/** What the slowest uplink carries within one probe timeout: 3 Mbit/s under `lan`, 25 under `fast`. */
const BYTES_PER_TIMEOUT = 187_500

export interface Limits {
  readonly profiles?: readonly Profile[] | undefined
  readonly faults?: readonly FaultKind[] | undefined
  readonly sealed?: boolean | undefined
  readonly membersAtLeast: number
  readonly membersAtMost: number
  readonly lengthAtMostMs: number
}

interface Load {
  readonly period: { readonly atMs: number; readonly host: string; readonly forMs: number }
  readonly peers: number
  readonly probeTimeoutMs: number
}

/** Undefined for most seeds, and if the limits allow no such scenario. */
export function drawLoad(dice: Dice, limits: Limits): Omit<Scenario, 'seed'> | undefined {
  const { membersAtLeast, membersAtMost, lengthAtMostMs, faults = COMMON_FAULTS, sealed = false } = limits
  const profiles = PROFILES.filter((profile) => limits.profiles?.includes(profile) ?? true)
  const isAllowed = faults.includes('bandwidth') || faults.includes('blocked-service')
  if (!dice.chance(SHARE) || !isAllowed || profiles.length === 0 || membersAtMost < 2) return undefined
  const profile = dice.one(profiles)
  const { probeIntervalMs, probeTimeoutMs } = profileSettings(profile)
  const members = Math.min(membersAtMost, Math.max(membersAtLeast, dice.whole(20, 51)))
  const atMs = Math.min(lengthAtMostMs, 2 * probeIntervalMs)
  const forMs = Math.min(lengthAtMostMs - atMs, PROBE_INTERVALS * probeIntervalMs)
  const period = { atMs, host: `m${dice.whole(0, members - 1)}`, forMs }
  const load = { period, peers: members - 1, probeTimeoutMs }
  const steps = (dice.chance(0.5) ? behindUplink(dice, load) : betweenSlices(dice, load)).filter(
    (step) => step.do === 'publish' || faults.includes(step.do === 'network' ? 'bandwidth' : 'blocked-service'),
  )
  return {
    members,
    warm: true,
    settings: { profile },
    ...(sealed ? { sealed } : {}),
    ...(faults.includes('refused') ? {} : { silentPorts: true }),
    steps,
  }
}

/** Offers the uplink twice what it carries. */
function behindUplink(dice: Dice, { period, peers, probeTimeoutMs }: Load): readonly Step[] {
  const { atMs, host, forMs } = period
  const slowest = (1000 * BYTES_PER_TIMEOUT) / probeTimeoutMs
  const bytesPerSecond = dice.round(slowest, 1.2 * slowest, 5000)
  const bytes = dice.round(2000, 8000, 1000)
  const everyMs = Math.ceil((1000 * bytes * peers) / (2 * bytesPerSecond))
  const via = dice.one(['publish', 'publish', 'publish', 'send', 'ask'] as const)
  return [
    { atMs, do: 'network', uplink: host, options: { bytesPerSecond } },
    { atMs, do: 'publish', host, count: 1, bytes, fanOut: { via, forMs, everyMs } },
  ]
}

/** One round of calls between any two slices. */
function betweenSlices(dice: Dice, { period, probeTimeoutMs }: Load): readonly Step[] {
  const sliceMs = dice.round(0.3 * probeTimeoutMs, 0.5 * probeTimeoutMs, 10)
  const via = dice.one(['publish', 'publish', 'publish', 'send', 'ask', 'presence'] as const)
  const { atMs, host, forMs } = period
  const fanOut = { via, forMs, everyMs: sliceMs / 2 }
  return [
    { ...period, do: 'block-service', sliceMs },
    { atMs, do: 'publish', host, count: dice.whole(3, 6), bytes: dice.round(200, 500, 100), fanOut },
  ]
}
