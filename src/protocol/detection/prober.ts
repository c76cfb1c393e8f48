/**
 * The states of the open probes (SWIM, DSN 2002, section 3.1). It has no member table, clock, randomness or packets.
 *
 * ```
 *            ack is overdue                    deadline
 *   direct ─────────────────► indirect ─────────────────────► failed
 *      │    ping-req to k         │
 *      │    helpers               │
 *      └──── ack ─────────────────┴── ack, direct or relayed ──► acked
 * ```
 *
 * However many packets it takes, a probe has one deadline and one result.
 *
 * A *refusal* is an ICMP port unreachable. Only a connected UDP socket reports one, hence the *connected ping*.
 */
import { type Address, type Instance, type Instant, later, type Life, type Sequence } from '../types.ts'
import { PROBE_POLICIES, type ProbeCause, type ProbePolicy } from './probe-policy.ts'
import { freshTwinOf, isReplyTo } from './sequences.ts'

/** One refusal proves nothing, since the process may be restarting. The second ping follows after this pause (S8). */
const REFUSALS_FOR_PROOF = 2
const REFUSAL_PAUSE_MS = 200

/** Evenly spaced between the time at which the ack is overdue and the deadline (P10). */
const MAX_RETRIES = 6

const NONE: readonly never[] = []

export interface Target {
  readonly name: string
  readonly instance: Instance
  readonly address: Address
}

export interface Timing {
  /** From the start until the ack is overdue, and until the deadline. */
  readonly overdueMs: number
  readonly lengthMs: number
  /** If defined, the ping is repeated so long before the deadline. */
  readonly lastPingLeadMs: number | undefined
}

interface OpenProbe {
  readonly cause: ProbeCause
  readonly policy: ProbePolicy
  readonly target: Target
  readonly sequence: Sequence
  /** It replaces one that a stall interrupted, so its ack is not timed (W2). */
  readonly isRepeat: boolean
  /** The service waits for the result. It has seen a failure too, so proof by refusals counts before the deadline. */
  isRequested: boolean
  /** It is `direct`, and its policy lets it turn `indirect`. */
  mayEscalate: boolean
  readonly startedAt: Instant
  /** The target has acked an introduction since, or data that was queued before the ping (L4). */
  isOvertaken: boolean
  /** When the latest ping left, from any socket. */
  pingedAt: Instant
  overdueAt: Instant
  deadline: Instant
  lastPingAt: Instant | undefined
  /** Whether the first connected ping has been sent or skipped, and when the next is due. */
  hasTriedPort: boolean
  connectedPingAt: Instant | undefined
  refusals: number
  /** The ping-reqs sent, and the nacks that came back. */
  helpers: number
  /** When the first ping-req left. */
  helpersAskedAt: Instant
  nacks: number
  retries: number
}

export type Probe = Readonly<OpenProbe>

/** Packets that are due. */
export interface Step {
  readonly kind: 'escalate' | 'ping' | 'connected-ping'
  readonly probe: Probe
}

export class Prober {
  /** Oldest first; usually one. Bound: what detector.ts starts within the length of a probe. */
  #open: OpenProbe[] = []

  get size(): number {
    return this.#open.length
  }

  overtake(name: string): void {
    for (const probe of this.#open) if (probe.target.name === name) probe.isOvertaken = true
  }

  /** Overtakes the probes of that instance that started between these times. */
  overtakeBetween(peer: Life, earliest: Instant, latest: Instant): void {
    for (const probe of this.#open)
      if (probe.startedAt >= earliest && probe.startedAt <= latest && isTarget(probe, peer)) probe.isOvertaken = true
  }

  begin(cause: ProbeCause, target: Target, sequence: Sequence, timing: Timing, isRepeat: boolean, now: Instant): Probe {
    const policy = PROBE_POLICIES[cause]
    const deadline = later(now, timing.lengthMs)
    const probe: OpenProbe = {
      cause,
      policy,
      target,
      sequence,
      isRepeat,
      isRequested: policy.isRequested,
      mayEscalate: policy.escalates,
      startedAt: now,
      isOvertaken: false,
      pingedAt: now,
      overdueAt: later(now, timing.overdueMs),
      deadline,
      lastPingAt: timing.lastPingLeadMs === undefined ? undefined : later(deadline, -timing.lastPingLeadMs),
      hasTriedPort: false,
      connectedPingAt: undefined,
      refusals: 0,
      helpers: 0,
      helpersAskedAt: now,
      nacks: 0,
      retries: 0,
    }
    this.#open.push(probe)
    return probe
  }

  end(probe: Probe): void {
    this.#open = this.#open.filter((other) => other !== probe)
  }

  /** The probe that a reply with this number is for. */
  find(sequence: Sequence): Probe | undefined {
    return this.#open.find((probe) => isReplyTo(probe.sequence, sequence) || isFreshReply(probe, sequence))
  }

  /** The probes of the peer or tombstone of that name. */
  to(name: string): readonly Probe[] {
    return this.#open.filter(({ target, policy }) => target.name === name && policy.subject !== 'rival')
  }

  isProbing(name: string): boolean {
    return this.to(name).length > 0
  }

  /** The next step or deadline of any probe; infinite if there is none. */
  earliest(): Instant {
    let earliest = Infinity
    for (const { mayEscalate, overdueAt, lastPingAt, deadline, connectedPingAt = Infinity } of this.#open)
      earliest = Math.min(earliest, connectedPingAt, mayEscalate ? overdueAt : (lastPingAt ?? deadline))
    return earliest as Instant
  }

  /** Returns each step once. */
  takeSteps(now: Instant): readonly Step[] {
    if (this.earliest() > now) return NONE
    const steps: Step[] = []
    for (const probe of this.#open) {
      if (probe.mayEscalate && now >= probe.overdueAt) {
        probe.mayEscalate = false
        steps.push({ kind: 'escalate', probe })
      }
      if (now >= (probe.lastPingAt ?? Infinity)) {
        probe.lastPingAt = undefined
        steps.push({ kind: 'ping', probe })
      }
      if (now >= (probe.connectedPingAt ?? Infinity)) {
        probe.connectedPingAt = undefined
        steps.push({ kind: 'connected-ping', probe })
      }
    }
    return steps
  }

  /** The overdue probes of that instance that may repeat their ping now (P10). */
  takeRetries(sender: Life, now: Instant): readonly Probe[] {
    if (this.#open.length === 0) return NONE
    const retried: Probe[] = []
    for (const probe of this.#open) {
      const spacingMs = (probe.deadline - probe.overdueAt) / (MAX_RETRIES + 1)
      const due = Math.min(MAX_RETRIES, Math.floor((now - probe.overdueAt) / spacingMs))
      if (!isTarget(probe, sender) || !(due > probe.retries)) continue
      probe.retries = due
      retried.push(probe)
    }
    return retried
  }

  /** The probes whose deadline had passed at `due`. They stay open until they are ended. */
  expired(due: Instant): readonly Probe[] {
    return this.#open.filter(({ deadline }) => deadline <= due)
  }

  onSent(
    probe: OpenProbe,
    what: 'ping' | 'connected-ping' | 'connected-ping-skipped' | 'ping-req',
    now: Instant,
  ): void {
    if (what === 'ping-req' && probe.helpers++ === 0) probe.helpersAskedAt = now
    if (what === 'ping' || what === 'connected-ping') probe.pingedAt = now
    if (what === 'connected-ping' || what === 'connected-ping-skipped') probe.hasTriedPort = true
  }

  /** False if no helper of an open probe owes one. */
  onNack(sequence: Sequence): boolean {
    const probe: OpenProbe | undefined = this.find(sequence)
    if (probe === undefined || probe.nacks >= probe.helpers) return false
    probe.nacks++
    return true
  }

  /** `isConfirmed`: another member was refused too. Otherwise helpers get their chance before the second refusal. */
  onRefusal(probe: OpenProbe, isConfirmed: boolean, now: Instant): 'proven' | 'ask-helpers' | 'wait' {
    if (++probe.refusals < REFUSALS_FOR_PROOF) probe.connectedPingAt = later(now, REFUSAL_PAUSE_MS)
    if (isConfirmed) this.prove(probe)
    if (isProvenGone(probe)) return 'proven'
    if (!probe.mayEscalate || probe.policy.subject === 'rival') return 'wait'
    probe.mayEscalate = false
    return 'ask-helpers'
  }

  /** For evidence that is worth both refusals: a `not-me`, or one refusal here and one at another member. */
  prove(probe: OpenProbe): void {
    probe.refusals = REFUSALS_FOR_PROOF
  }

  markRequested(probe: OpenProbe): void {
    probe.isRequested = true
  }

  /**
   * Acks may have been dropped during the stall. Extends the probes that go on, and ends and returns the others.
   * A repeat goes on too, or a member that stalls every other second would never reach a result.
   */
  onStall(lateMs: number): readonly Probe[] {
    const goesOn = ({ isRepeat, policy }: Probe): boolean => isRepeat || policy.afterStall === 'extend'
    const interrupted = this.#open.filter((probe) => !goesOn(probe))
    this.#open = this.#open.filter(goesOn)
    for (const probe of this.#open) {
      probe.overdueAt = later(probe.overdueAt, lateMs)
      probe.deadline = later(probe.deadline, lateMs)
      if (probe.connectedPingAt !== undefined) probe.connectedPingAt = later(probe.connectedPingAt, lateMs)
      if (probe.lastPingAt !== undefined) probe.lastPingAt = later(probe.lastPingAt, lateMs)
    }
    return interrupted
  }
}

/** Only the probed instance can ack. Another one with its name or at its address proves nothing (P2). */
export function isTarget({ target }: Probe, { name, instance }: Life): boolean {
  return instance === target.instance && name === target.name
}

/** Whether a reply is to a connected ping of a requested probe, which also tests whether the link admits a new flow (P15). */
export function isFreshReply(probe: Probe, sequence: Sequence): boolean {
  return probe.isRequested && isReplyTo(freshTwinOf(probe.sequence), sequence)
}

/** Whether the probe has shown that its target is no longer at that address (S8). */
export function isProvenGone(probe: Probe): boolean {
  return probe.refusals >= REFUSALS_FOR_PROOF
}
