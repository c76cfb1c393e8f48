/**
 * What excuses the removal of a running member: a fault since the suspicion can have arisen. That is within the longest time of a
 * suspicion, or since it began if it has lasted longer; and before that, for as long as a probe takes at the worst local health.
 *
 * And the fault must have kept somebody from hearing the removed member. The member that declares has pinged it, again when the
 * answer was overdue, and once more before the declaration (rules S6 and S7), each time in vain, whatever its helpers said. So
 * between the removed member and some other at least three datagrams have failed. A lost refutation alone removes nobody. All this
 * holds while no member stands still and all can read one another. A member that stands still or cannot read others accuses
 * without a lost datagram. Then any datagram to or from the observer or the removed member that failed is an excuse; one between
 * two others is not.
 */
import { type DatagramFault, FAILURES, type FaultKind } from '../kernel/faults.ts'
import type { CheckedWorld, WatchedLife, WatchedSuspicion } from './checker.ts'
import { leastSuspicionMs, longestSuspicionMs } from './promised.ts'

/** Datagrams that did not arrive, arrived changed or late, other than by independent chance. */
const FAILURES_BUT_LOSS: readonly DatagramFault[] = FAILURES.filter((kind) => kind !== 'loss')

/** Faults of one host: it neither hears nor answers in time, or believes that it has been away. */
const STALLS: ReadonlySet<FaultKind> = new Set(['pause', 'blocked', 'busy', 'slow-disk', 'clock-jump', 'disconnected', 'late-network'])

/** Stalls whose effect is bounded by their duration. A clock jump has none, and a busy host's delays can outlast it. */
const TIMED_STALLS: ReadonlySet<FaultKind> = new Set(['pause', 'blocked', 'slow-disk'])

/** The earliest time of a fault that can have contributed to a verdict that an observer gives now. */
export function windowFromMs({ settings, peak }: WatchedLife, suspicion: WatchedSuspicion | undefined, nowMs: number): number {
  const { probeIntervalMs, rules } = settings
  const suspectedMs = Math.min(suspicion?.sinceMs ?? nowMs, nowMs - longestSuspicionMs(settings, peak))
  return suspectedMs - 2 * (rules.localHealthMax + 1) * probeIntervalMs
}

/** Whether datagrams to or from these members were lost other than by independent chance, or came late. */
export function failedBeyondLoss({ faults }: CheckedWorld, sinceMs: number, ...lives: readonly WatchedLife[]): boolean {
  return lives.some(({ host }) => faults.lastDatagramMs(host, FAILURES_BUT_LOSS) >= sinceMs)
}

/** The same, or by independent chance. */
export function datagramsFailed({ faults }: CheckedWorld, sinceMs: number, ...lives: readonly WatchedLife[]): boolean {
  return lives.some(({ host }) => faults.lastDatagramMs(host, FAILURES) >= sinceMs)
}

/** Whether the address that the observer holds for the other leads to it, and is one that the observer can send to. */
export function isFound(world: Pick<CheckedWorld, 'hostsAt'>, observer: WatchedLife, member: WatchedLife): boolean {
  const host = observer.entries.get(member.name)?.claim.address.host
  if (host === undefined) return true
  return (observer.sendsIpv6 || !host.includes(':')) && world.hostsAt(observer, host).includes(member.host)
}

/** The total length of the member's stalls that ended at `sinceMs` or later; Infinity if one cannot be measured. */
export function stalledMs({ faults }: CheckedWorld, { host, hangs, hasThread, settings }: WatchedLife, sinceMs: number): number {
  let totalMs = 0
  // A blocked service stalls the protocol thread only once it is hung.
  for (const { fromMs, untilMs } of hangs) if (untilMs >= sinceMs) totalMs += untilMs - fromMs
  for (const { kind, fromMs, untilMs, sliceMs = 0 } of faults.of(host)) {
    if (hasThread && (kind === 'slow-disk' || kind === 'blocked-service')) continue
    // Between shorter slices the member answers every probe in time, so they do not add up.
    if (untilMs >= sinceMs && sliceMs > settings.probeTimeoutMs / 2) totalMs += untilMs - fromMs
    if (untilMs >= sinceMs && STALLS.has(kind)) totalMs += TIMED_STALLS.has(kind) ? untilMs - fromMs : Infinity
  }
  return totalMs
}

/** Whether a fault has stalled its protocol, however briefly. A hang is not such a fault. */
export function hadStallFault({ faults }: CheckedWorld, { host }: WatchedLife, sinceMs: number): boolean {
  return faults.happenedTo(host, STALLS, sinceMs)
}

/** Whether its stalls add up to half a probe timeout, the delay at which a datagram counts as late too. */
export function stalled(world: CheckedWorld, life: WatchedLife, sinceMs: number): boolean {
  return stalledMs(world, life, sinceMs) >= life.settings.probeTimeoutMs / 2
}

/**
 * Whether stalls alone can explain a removal. They must hold up the refutation for a whole suspicion, of which half is
 * allowed for gossip and latency.
 */
export function stallsExcuse(world: CheckedWorld, sinceMs: number, observer: WatchedLife, removed: WatchedLife): boolean {
  return stalledMs(world, observer, sinceMs) + stalledMs(world, removed, sinceMs) > leastSuspicionMs(observer.settings, 2) / 2
}

function anyStalled(world: CheckedWorld, sinceMs: number): boolean {
  return !isStallFree(world, sinceMs) && world.lives.some((life) => stalled(world, life, sinceMs))
}

/** Whether no host has stalled, however briefly. */
export function isStallFree(world: CheckedWorld, sinceMs: number): boolean {
  const { faults, lives } = world
  for (const kind of STALLS) if (faults.lastMs(kind) >= sinceMs) return false
  return faults.lastMs('blocked-service') < sinceMs || lives.every((life) => stalledMs(world, life, sinceMs) === 0)
}

/** Pings of a member before it declares another failed: the first, its repetition, and the last question. */
const QUESTIONS = 3

/** Whether the datagrams that failed can have made the observer remove the other. */
export function failuresExcuse(world: CheckedWorld, sinceMs: number, observer: WatchedLife, removed: WatchedLife): boolean {
  if (!datagramsFailed(world, sinceMs, observer, removed)) return false
  if (anyStalled(world, sinceMs) || couldNotRead(sinceMs, ...world.lives)) return true
  return world.faults.failedWithAnyone(removed.host, QUESTIONS, sinceMs)
}

/**
 * Whether one of them could not read datagrams of some other: different keys, another cluster, an address that is not allowed.
 */
export function couldNotRead(sinceMs: number, ...lives: readonly WatchedLife[]): boolean {
  return lives.some(({ unreadMs }) => unreadMs >= sinceMs)
}

/** Whether anything at all went wrong between members, or with one of them. */
export function isDisturbed(world: CheckedWorld, sinceMs: number): boolean {
  return datagramsFailed(world, sinceMs, ...world.lives) || anyStalled(world, sinceMs)
}
