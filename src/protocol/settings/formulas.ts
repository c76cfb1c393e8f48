/** Closed formulas over settings and cluster size: what the engine runs on, and what follows from it for a cluster. */
import { decimalLogarithm, naturalLogarithm } from '../tools/arithmetic.ts'
import type { Settings } from './settings.ts'

/**
 * How often a member sends an update before it stops. The constant keeps small clusters from missing someone: SWIM has
 * 3 ceil(ln(n + 1)), memberlist 4 ceil(log10(n + 1)).
 */
export function updateSends(members: number): number {
  return Math.ceil(1.5 * naturalLogarithm(members + 1)) + 5
}

/**
 * To how many members each one passes a broadcast on. If each that hears it tells k others, e^-k of all miss it: among 500 members with
 * 5 % loss one in 13,000, which comparing mends.
 */
export function broadcastSends(members: number): number {
  return Math.ceil(naturalLogarithm(members + 1)) + 3
}

/**
 * Milliseconds that a fresh update needs to reach all members if no packet is lost. Each round multiplies the members that know it
 * by the fan-out plus one (four); three more rounds are for the last ones.
 */
export function spreadMs({ gossipFanOut, gossipSpacingMs }: Settings, members: number): number {
  const size = Math.max(1, members)
  // The last members are found by chance, which takes at least six sends from each of the others.
  const lastRounds = Math.max(3, 6 / gossipFanOut)
  return (Math.ceil(naturalLogarithm(size) / naturalLogarithm(gossipFanOut + 1)) + lastRounds) * gossipSpacingMs
}

/**
 * The same, and the wait for missing tokens where the bucket holds fewer than one member needs to send one update. With the
 * profiles' settings none are missing, up to several thousand members.
 */
export function bucketedSpreadMs(settings: Settings, members: number): number {
  const { gossipFanOut, gossipSpacingMs, gossipBurst, gossipPerSecond } = settings
  const plainMs = spreadMs(settings, members)
  const packets = Math.min(updateSends(members), (plainMs / gossipSpacingMs) * gossipFanOut)
  return plainMs + (Math.max(0, packets - gossipBurst) * 1000) / gossipPerSecond
}

/** Milliseconds of silence after which requests no longer wait for a member that has left. */
export function drainMs({ probeIntervalMs }: Settings): number {
  return Math.max(1000, 5 * probeIntervalMs)
}

/** Up to two intervals pass until a silent peer is probed, and one until that probe has failed. */
const SUSPECTED_AFTER_INTERVALS = 3

/**
 * Milliseconds of silence after which a leaving member gives up on a peer, and the peer no longer accepts its messages. The failure
 * detector no longer runs between them. By then it would have decided, with so many `witnesses` in reach to confirm its suspicion.
 */
export function lingerMs({ settings, members }: { readonly settings: Settings; readonly members: { readonly size: number } }, witnesses: number = 0): number {
  const suspectedMs = SUSPECTED_AFTER_INTERVALS * settings.probeIntervalMs
  return Math.max(drainMs(settings), suspectedMs + suspicionMs(suspicionSpan(settings, members.size), witnesses))
}

/** The minimum and the maximum of a suspicion, and how many confirmations bring it down to the minimum. */
export interface SuspicionSpan {
  readonly leastMs: number
  readonly mostMs: number
  readonly confirmations: number
}

/** A suspicion that nobody confirms lasts this many times the minimum, so that the accused is heard (Lifeguard: beta = 6). */
const UNCONFIRMED_FACTOR = 6

/** Three members that say the same independently have found a failure (Lifeguard: K = 3). */
export const CONFIRMATIONS = 3

/**
 * Lifeguard, section IV: Min = alpha max(1, log10(n)) intervals, Max = beta Min, K = min(3, n - 2), as the accused and the first
 * accuser confirm nothing.
 */
export function suspicionSpan({ suspicionFactor, probeIntervalMs, rules }: Settings, members: number): SuspicionSpan {
  const leastMs = suspicionFactor * Math.max(1, decimalLogarithm(members)) * probeIntervalMs
  const confirmations = Math.max(0, Math.min(CONFIRMATIONS, members - 2))
  const shrinks = rules.suspicionsShrink && confirmations > 0
  return { leastMs, mostMs: shrinks ? leastMs * UNCONFIRMED_FACTOR : leastMs, confirmations }
}

/**
 * Milliseconds that a suspicion lasts with `confirmed` confirmations in addition to its first accuser:
 * max(Min, Max - (Max - Min) log(C + 1) / log(K + 1)).
 */
export function suspicionMs({ leastMs, mostMs, confirmations }: SuspicionSpan, confirmed: number): number {
  if (confirmations === 0) return leastMs
  return Math.max(leastMs, mostMs - ((mostMs - leastMs) * naturalLogarithm(confirmed + 1)) / naturalLogarithm(confirmations + 1))
}

/**
 * Milliseconds that a suspicion lasts at least, once two members were refused at that address: time for a refutation to spread,
 * even from a busy loop.
 */
export function refusedMs(settings: Settings, members: number): number {
  return Math.max(1000, 4 * spreadMs(settings, members))
}

/** Milliseconds before a verdict at which the suspect is pinged for the last time, unless acks take longer. */
export function lastPingLeadMs({ probeTimeoutMs }: Settings): number {
  return probeTimeoutMs / 5
}

/** Milliseconds for which two lists must both have rested before a difference between them is more than news still spreading. */
export function quietBeforeRepairMs(settings: Settings, members: number): number {
  return Math.max(1000, 2 * spreadMs(settings, members))
}

/**
 * Milliseconds from the last fault until all members see the same again, if no more packets are lost. The
 * slowest way there, each step at its worst:
 *
 * | step                                                               | lasts                                     |
 * |--------------------------------------------------------------------|-------------------------------------------|
 * | a member with the worst local health comes to its next round       | (localHealthMax + 1) intervals            |
 * | the member that is gone does not answer it                         | as long                                   |
 * | nobody confirms the suspicion                                      | the maximum of a suspicion                |
 * | the lists rest before a repair takes up their difference           | quietBeforeRepairMs                       |
 * | what was mended spreads                                            | bucketedSpreadMs                          |
 *
 * Two islands that do not remember each other, as after many restarts, meet via the seeds: where `seedIntervalMs` is longer than
 * the first three steps, it counts instead of them.
 *
 * Chance decides whom a member asks in its next round, and when one of the gone is asked (once an interval in the whole
 * cluster). But all members ask, and the steps are seldom all at their worst: in chaotic runs of 8, 24 and 50 members the
 * slowest one in a hundred took 0.4 to 0.6 of this time, the slowest of all three quarters.
 */
export function convergenceMs(settings: Settings, members: number): number {
  const { rules, probeIntervalMs, seedIntervalMs } = settings
  const askedMs = 2 * (rules.localHealthMax + 1) * probeIntervalMs
  const metMs = Math.max(askedMs + suspicionSpan(settings, members).mostMs, seedIntervalMs)
  return metMs + quietBeforeRepairMs(settings, members) + bucketedSpreadMs(settings, members)
}
