/** How long a probe waits (P4, P5, L2, L3, O3), and what its ack teaches about that. */
import type { Entry, MemberTable } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import { lastPingLeadMs } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import type { Instant, Life, Sequence } from '../types.ts'
import { AckDelays } from './ack-delays.ts'
import type { LocalHealth } from './local-health.ts'
import type { ProbePolicy } from './probe-policy.ts'
import type { Probe, Timing } from './prober.ts'
import type { ReplyTimes } from './reply-times.ts'
import { overdueAfterMs, type RoundTrip, withSample } from './round-trip.ts'
import { SlowPaths } from './slow-paths.ts'

/** The queue at a busy bridge grows quickly, and a probe passes it twice (P14). */
const RELAY_TIMES_PER_PROBE = 6

export interface ProbeTimingParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly health: LocalHealth
  readonly budget: { readonly graceMs: number }
  readonly replyTimes: ReplyTimes
  readonly outbox: Outbox
}

export class ProbeTiming {
  readonly #parts: ProbeTimingParts
  readonly #ackDelays: AckDelays
  readonly #slowPaths: SlowPaths

  constructor(parts: ProbeTimingParts) {
    this.#parts = parts
    this.#ackDelays = new AckDelays(parts.settings, parts.members)
    this.#slowPaths = new SlowPaths(parts.settings)
  }

  /** For a probe that starts now. `roundTrip` is the target's, if that is known. `relayMs` applies if it needs a busy bridge. */
  of({ lasts }: ProbePolicy, roundTrip: RoundTrip | undefined, now: Instant, relayMs: number = 0): Timing {
    const { settings, health, replyTimes, budget } = this.#parts
    const { probeIntervalMs, probeTimeoutMs } = settings
    const viaHelperMs = Math.min(RELAY_TIMES_PER_PROBE * relayMs, (settings.rules.localHealthMax + 1) * probeIntervalMs)
    const lengthMs =
      lasts === 'timeout'
        ? probeTimeoutMs + budget.graceMs
        : Math.max(
            probeIntervalMs * health.factor,
            probeIntervalMs + budget.graceMs,
            this.#ackDelays.neededMs(now),
            viaHelperMs,
          )
    const expectedMs = Math.max(overdueAfterMs(roundTrip, settings) * health.factor, replyTimes.peerMs)
    const leadMs = Math.min(lengthMs / 2, Math.max(lastPingLeadMs(settings), replyTimes.peerMs))
    return {
      lengthMs,
      overdueMs: Math.min(expectedMs, lengthMs),
      lastPingLeadMs: lasts === 'timeout' ? leadMs : undefined,
    }
  }

  /** The target itself has acked an open probe. `entry` is defined if the table still shows that instance. */
  onDirectAck(probe: Probe, sequence: Sequence, entry: Entry | undefined, now: Instant): void {
    this.#ackDelays.onAck(probe, sequence, now)
    // An ack to a repeated ping shows a loss, and not how long the path is.
    if (sequence !== probe.sequence) return this.#parts.replyTimes.onLoss()
    if (entry === undefined || probe.isRepeat) return
    this.#sample(entry, probe, sequence, now)
    const roundTripMs = this.#slowPaths.onAck(entry.name, now - probe.startedAt)
    if (roundTripMs !== undefined) this.#parts.outbox.tell({ type: 'slow-path', peer: entry.name, roundTripMs })
  }

  onRelayedAck(): void {
    this.#parts.replyTimes.onLoss()
  }

  /** A direct ack for no open probe: a helper may have been quicker, or the probe has failed. */
  onLateAck(sequence: Sequence, sender: Life, now: Instant): void {
    const probe = this.#ackDelays.endedProbe(sequence, sender)
    if (probe === undefined) return
    this.#ackDelays.onAck(probe, sequence, now)
    const entry = this.#parts.members.member(sender)
    if (entry !== undefined && now < probe.deadline && !probe.isRepeat) this.#sample(entry, probe, sequence, now)
  }

  onEnded(probe: Probe): void {
    this.#ackDelays.onEnded(probe)
  }

  onStall(): void {
    this.#ackDelays.onStall()
  }

  /** A sample counts as twice the timeout at most. The estimate then follows a slower path, but hardly moves for a stall. */
  #sample(entry: Entry, probe: Probe, sequence: Sequence, now: Instant): void {
    if (sequence !== probe.sequence) return
    const tookMs = Math.min(now - probe.startedAt, 2 * overdueAfterMs(entry.roundTrip, this.#parts.settings))
    entry.roundTrip = withSample(entry.roundTrip, tookMs)
    this.#parts.replyTimes.onProbe(entry.name, tookMs)
  }
}
