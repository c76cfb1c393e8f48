/**
 * Extends the deadline of this member's probes while its own packets are delayed, as behind a full uplink (L3).
 *
 * Local health cannot do that. Each timely ack lowers it, so a varying delay keeps it near zero, and it also slows the probe rate,
 * which a long but steady path gives no reason for.
 */
import type { Settings } from '../settings/settings.ts'
import { BoundedMap } from '../tools/bounded-map.ts'
import type { Instant, Life, Sequence } from '../types.ts'
import { isTarget, type Probe } from './prober.ts'
import { retryOf } from './sequences.ts'

/** An ack is late from this share of the probe interval on. */
const LATE_SHARE = 0.75

/** Probe intervals for which a delay is expected to recur. */
const MEMORY_INTERVALS = 24

/** A probe lasts this many times the longest delay, depending on whether there were also prompt acks. */
const VARYING_MARGIN = 2
const STEADY_MARGIN = 1.25

const TRACKED_LIMIT = 32

interface Sample {
  readonly at: Instant
  readonly delayMs: number
}

/** Consecutive acks that one stall of their sender could explain. */
interface Run {
  readonly peer: string
  readonly beganAt: Instant
  /** Of the latest one. */
  delayMs: number
}

export class AckDelays {
  readonly #settings: Settings
  readonly #members: { readonly size: number }
  /** Probes that have ended, and for which acks may still be on their way. */
  readonly #ended = new BoundedMap<Sequence, Probe>(TRACKED_LIMIT)
  #run: Run | undefined
  #previousRunDelayMs = 0
  /** When the first of the current series of late acks arrived. */
  #lateSince = Infinity
  #promptAt = -Infinity
  /** Delays that two consecutive runs have shown, oldest and longest first. Bound: {@link TRACKED_LIMIT}. */
  #ownDelays: readonly Sample[] = []

  constructor(settings: Settings, members: { readonly size: number }) {
    this.#settings = settings
    this.#members = members
  }

  /** How long a probe must wait for its ack; 0 if acks are on time. */
  neededMs(now: Instant): number {
    const since = now - MEMORY_INTERVALS * this.#settings.probeIntervalMs
    const longest = this.#ownDelays.find(({ at }) => at > since)
    if (longest === undefined) return 0
    return Math.min(this.#maxMs, longest.delayMs * (this.#promptAt > since ? VARYING_MARGIN : STEADY_MARGIN))
  }

  onEnded(probe: Probe): void {
    if (!probe.mayEscalate && probe.policy.subject !== 'tombstone') this.#ended.set(probe.sequence, probe)
  }

  /** Acks that waited in the socket during a stall say nothing about the network. */
  onStall(): void {
    this.#ended.clear()
  }

  /** The probe that has ended before this ack came. */
  endedProbe(sequence: Sequence, answerer: Life): Probe | undefined {
    const probe = this.#ended.get(sequence) ?? this.#ended.get(retryOf(sequence))
    return probe !== undefined && isTarget(probe, answerer) ? probe : undefined
  }

  /** A direct ack. One to a repetition is timed from the probe's last ping, or a lost ping would look like a delay. */
  onAck(probe: Probe, acked: Sequence, now: Instant): void {
    const { sequence, startedAt: askedAt, pingedAt, isRepeat } = probe
    const target = probe.target.name
    const delayMs = now - (acked === sequence ? askedAt : pingedAt)
    if (isRepeat || delayMs > this.#maxMs) return
    if (now - askedAt < this.#settings.probeTimeoutMs) this.#promptAt = now
    if (this.#run !== undefined && this.#continues(this.#run, target, askedAt)) this.#run.delayMs = delayMs
    else {
      this.#previousRunDelayMs = this.#run?.delayMs ?? 0
      this.#run = { peer: target, beganAt: now, delayMs }
    }
    const ownMs = Math.min(delayMs, this.#previousRunDelayMs)
    const lateMs = LATE_SHARE * this.#settings.probeIntervalMs
    this.#lateSince = delayMs < lateMs ? Infinity : Math.min(this.#lateSince, now)
    // One stall of several peers, or of the network, delays only the pings that were sent before it ended.
    const recurs = askedAt >= this.#lateSince || this.neededMs(now) > 0
    if (ownMs < lateMs || !recurs) return
    const longer = this.#ownDelays.filter((sample) => sample.delayMs > ownMs)
    this.#ownDelays = [...longer, { at: now, delayMs: ownMs }].slice(-TRACKED_LIMIT)
  }

  /** One slow or stalled peer must not slow the detection of all. With a single peer, only a delay that recurs counts. */
  #continues(run: Run, peer: string, askedAt: Instant): boolean {
    return peer === run.peer && (this.#members.size > 2 || askedAt < run.beganAt)
  }

  /** As with the worst local health, which the calculated bounds allow for. */
  get #maxMs(): number {
    return (this.#settings.rules.localHealthMax + 1) * this.#settings.probeIntervalMs
  }
}
