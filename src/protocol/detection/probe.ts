/**
 * The life of one probe.
 *
 * ```
 *              overdue                       deadline, judged
 *   direct ──────────────► indirect ──────────────────────────► failed
 *      │   ping-req to k       │
 *      │   helpers, and ping   │
 *      └────── ack ────────────┴──── ack, direct or relayed ───► answered
 * ```
 *
 * Once overdue it also sends a connected ping, from a socket of its own, because only a connected UDP socket is told that
 * nothing listens. Two refusals 200 ms apart, or a `not-me` from that address, are this member's testimony that the life is
 * gone (suspicion.ts).
 *
 * However many packets it takes (the ping, its repetition, up to k ping-reqs, connected pings), a probe has one deadline and one
 * verdict. The deadline is one probe interval after the ping, so helpers have the rest of the interval. It is judged only after
 * the socket was read empty: an ack still in the buffer counts.
 *
 * Source: SWIM (DSN 2002) section 3.1.
 */
import { lastPingLeadMs } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import type { Random } from '../tools/random.ts'
import { type Address, type Instance, type Instant, later, type Life, type Sequence } from '../types.ts'
import type { LocalHealth } from './local-health.ts'
import { overdueAfterMs, type RoundTrip } from './round-trip.ts'

/**
 * Why a life is asked.
 *
 * - `round`: its turn has come, or it is one of those asked after a stall or a jump of the clock.
 * - `suspicion`: this member's own probe of it has just made it a suspect.
 * - `witness`: asked out of turn, because a first suspicion was heard (S5), nobody declared it in time (S7), or others say that it
 *   lives, and it has never answered here (V2).
 * - `missed`: it should have asked this member by now (ring.ts).
 * - `request`: the service has reason to doubt it (`Cluster.probe`).
 * - `last`: the last question before this member declares it failed.
 * - `doubt`: others declare it failed while it is alive here.
 * - `gone`: it was found failed and may be back.
 * - `namesake`: it claims this member's own name.
 */
export type ProbeCause = 'round' | 'suspicion' | 'witness' | 'missed' | 'request' | 'last' | 'doubt' | 'gone' | 'namesake'

export interface Probe {
  readonly cause: ProbeCause
  readonly sequence: Sequence
  readonly target: string
  readonly targetInstance: Instance
  readonly address: Address
  /** The question was put before, and a stall came in between (stall.ts). Then its answer is not timed either. */
  readonly isRepeat: boolean
  /** The service waits for the answer; and as it has been refused or left alone by that member too, refusals count at once. */
  requested: boolean
  phase: 'direct' | 'indirect'
  readonly askedAt: Instant
  /** When its ping was last sent, from any socket. */
  pingedAt: Instant
  indirectAt: Instant
  deadline: Instant
  /** Whether its connected ping was sent already: at once, or when it was overdue. */
  connectedPingSent: boolean
  /** Refusals heard so far; at {@link REFUSALS_PROVE} this member's testimony is complete. */
  refusals: number
  /** When to send another connected ping, to see whether the address refuses again. */
  connectedPingAt: Instant | undefined
  /** When a last probe repeats its ping, in case an outage has ended since the first. */
  lastPingAt: Instant | undefined
  /** How many helpers were asked, and how many of them said they had no answer. */
  helpers: number
  nacks: number
  /** Pings that were repeated because the target's data kept arriving (P10). */
  retries: number
}

/** Refusals that make a testimony. One does not: a port may refuse while its process restarts. */
const REFUSALS_PROVE = 2

/** Milliseconds from a refusal to the next connected ping. */
const CONNECTED_PING_AGAIN_MS = 200

export type ProbeTarget = Pick<Probe, 'cause' | 'sequence' | 'target' | 'targetInstance' | 'address'> & {
  /** Default: false. */
  readonly isRepeat?: boolean
  /** How long the target takes to answer, if that is known. */
  readonly roundTrip: RoundTrip | undefined
  /** How long acks currently need, if this member's own packets are delayed (ack-delays.ts). Default: 0. */
  readonly neededMs?: number
  /** Its ack is not overdue before this time (reply-times.ts). Default: 0. */
  readonly replyMs?: number
  /** Added to its length under overload. Default: 0. */
  readonly graceMs?: number
}

/**
 * A last question must end before the deadline it precedes, so it lasts only the timeout. Neither it nor a question to the gone
 * asks helpers.
 */
export function beginProbe(target: ProbeTarget, settings: Settings, health: LocalHealth, now: Instant): Probe {
  const { cause, isRepeat = false, sequence, target: name, targetInstance, address, roundTrip, neededMs = 0, replyMs = 0, graceMs = 0 } = target
  const timeoutMs = Math.max(overdueAfterMs(roundTrip, settings) * health.factor, replyMs)
  // It starts in the indirect phase: it asks no helpers and sends no connected ping when overdue.
  const isAlone = cause === 'last' || cause === 'gone'
  const lengthMs = cause === 'last' ? settings.probeTimeoutMs + graceMs : Math.max(settings.probeIntervalMs * health.factor, settings.probeIntervalMs + graceMs, neededMs)
  const [indirectAt, deadline] = [later(now, Math.min(timeoutMs, lengthMs)), later(now, lengthMs)]
  return {
    cause,
    isRepeat,
    requested: cause === 'request',
    sequence,
    target: name,
    targetInstance,
    address,
    phase: isAlone ? 'indirect' : 'direct',
    askedAt: now,
    pingedAt: now,
    indirectAt,
    deadline,
    connectedPingSent: false,
    refusals: 0,
    connectedPingAt: undefined,
    lastPingAt: cause === 'last' ? later(deadline, -Math.min(lengthMs / 2, Math.max(lastPingLeadMs(settings), replyMs))) : undefined,
    helpers: 0,
    nacks: 0,
    retries: 0,
  }
}

/** This member stood still for so long: what is due is due later by as much. */
export function putOff(probe: Probe, byMs: number): void {
  probe.indirectAt = later(probe.indirectAt, byMs)
  probe.deadline = later(probe.deadline, byMs)
  if (probe.connectedPingAt !== undefined) probe.connectedPingAt = later(probe.connectedPingAt, byMs)
  if (probe.lastPingAt !== undefined) probe.lastPingAt = later(probe.lastPingAt, byMs)
}

/** True once, when it is time to ask helpers. */
export function turnsIndirect(probe: Probe, now: Instant): boolean {
  if (probe.phase === 'indirect' || now < probe.indirectAt) return false
  probe.phase = 'indirect'
  return true
}

/** Evenly spaced between the time at which the ack is overdue and the deadline. */
const MAX_RETRIES = 6

/** True if an overdue probe may repeat its ping now. */
export function takeRetry(probe: Probe, now: Instant): boolean {
  const spacingMs = (probe.deadline - probe.indirectAt) / (MAX_RETRIES + 1)
  const due = Math.min(MAX_RETRIES, Math.floor((now - probe.indirectAt) / spacingMs))
  if (!(due > probe.retries)) return false
  probe.retries = due
  return true
}

/** True when it is time for another connected ping. */
export function repeatsConnectedPing(probe: Probe, now: Instant): boolean {
  if (probe.connectedPingAt === undefined || now < probe.connectedPingAt) return false
  probe.connectedPingAt = undefined
  return true
}

/** True once, shortly before the deadline of a last probe. */
export function repeatsLastPing(probe: Probe, now: Instant): boolean {
  if (probe.lastPingAt === undefined || now < probe.lastPingAt) return false
  probe.lastPingAt = undefined
  return true
}

/** The address has refused. */
export function noteRefusal(probe: Probe, now: Instant): void {
  probe.refusals++
  if (probe.refusals < REFUSALS_PROVE) probe.connectedPingAt = later(now, CONNECTED_PING_AGAIN_MS)
}

/** Another life has answered at that address: that is a whole testimony. */
export function noteOther(probe: Probe): void {
  probe.refusals = REFUSALS_PROVE
}

/** True if, as far as this member can tell, the life that was asked is no longer at that address. */
export function isRefused(probe: Probe): boolean {
  return probe.refusals >= REFUSALS_PROVE
}

/** Only the very life that was asked can answer: another life under its name or at its address proves nothing. */
export function answers(probe: Probe, answerer: Life): boolean {
  return answerer.instance === probe.targetInstance && answerer.name === probe.target
}

/** When the probe next needs attention. */
export function probeWakesAt(probe: Probe): Instant {
  const next = probe.phase === 'direct' ? probe.indirectAt : probe.lastPingAt ?? probe.deadline
  return probe.connectedPingAt === undefined || next < probe.connectedPingAt ? next : probe.connectedPingAt
}

/** The number that repetitions of a ping carry. A late ack then shows whether the first ping was delayed or lost. */
export function retryOf(sequence: Sequence): Sequence {
  return ((sequence ^ 1) >>> 0) as Sequence
}

/** Whether a reply with that number is to the ping `first` or to one of its repetitions. */
export function isReplyTo(first: Sequence, sequence: Sequence): boolean {
  return sequence === first || sequence === retryOf(first)
}

/**
 * Numbers questions at random. Whoever was asked once must not know the numbers that others are asked with: it could answer for a
 * member that is gone, or say in the name of one that lives that somebody else is there.
 */
export class Sequences {
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  next(): Sequence {
    return this.#random.uint32() as Sequence
  }
}
