/**
 * Notices that this member's host loses packets (L5). It only watches the round trips that probes make anyway.
 *
 * A probe counts only if its target has acked directly, which a dead, stalled or partitioned peer does not do.
 */
import type { Outbox } from '../outbox.ts'
import type { Settings } from '../settings/settings.ts'
import { naturalLogarithm } from '../tools/arithmetic.ts'
import { BoundedMap } from '../tools/bounded-map.ts'
import type { Instant, Sequence } from '../types.ts'
import type { Probe } from './prober.ts'
import { retryOf } from './sequences.ts'

const WINDOW_MS = 180_000
const MOST_SAMPLES = 400
const MOST_WATCHED = 64

/** A reply that is later than this many probe intervals counts as lost. */
const REPLY_INTERVALS = 2

/** The share of round trips that fail if 5 % of the packets are lost each way. */
const TOLERATED_SHARE = 0.1

/** An episode begins at the first share, and ends below the second. */
const LOSSY_SHARE = 0.2
const RECOVERED_SHARE = 0.15

/** A log-likelihood ratio. It rises with the probes per second of the whole cluster, since each is a chance of a false alarm. */
const LEAST_EVIDENCE = 6.5

/** Besides the worst one. */
const LEAST_LOSSY_PEERS = 2

/** So many round trips to one peer without a loss show that this host's own link works. */
const CLEAN_SAMPLES = 30

/** A period in which this member loses packets to many peers. */
export interface LossEpisode {
  readonly since: Instant
  /** The share of its latest round trips that have failed. */
  readonly share: number
}

export interface PacketLossParts {
  readonly settings: Settings
  readonly budget: { readonly shortOfCpuSince: number | undefined }
  readonly outbox: Outbox
}

interface Watched {
  readonly probe: Probe
  /** Whether the target has acked the first ping, and whether it has promptly acked a repetition. */
  hasFirstAck: boolean
  hasRetryAck: boolean
  /** Whether each helper has sent its ack or nack. */
  helpers?: Map<string, boolean>
}

interface Sample {
  readonly at: Instant
  readonly peer: string
  readonly isLost: boolean
}

interface Tally {
  readonly total: number
  readonly lost: number
}

export class PacketLoss {
  readonly #parts: PacketLossParts
  /** Oldest first. */
  readonly #watched = new BoundedMap<Sequence, Watched>(MOST_WATCHED)
  /** Oldest first. Bound: {@link MOST_SAMPLES}. */
  readonly #samples: Sample[] = []
  #episode: LossEpisode | undefined

  constructor(parts: PacketLossParts) {
    this.#parts = parts
  }

  get episode(): LossEpisode | undefined {
    return this.#episode
  }

  /** A probe that begins with two pings would hide the loss of one. */
  onProbe(probe: Probe): void {
    const { subject, connectsAtOnce } = probe.policy
    if (subject === 'peer' && connectsAtOnce === 'no')
      this.#watched.set(probe.sequence, { probe, hasFirstAck: false, hasRetryAck: false })
  }

  onHelperAsked({ sequence }: Probe, helper: string): void {
    const watched = this.#watched.get(sequence)
    if (watched !== undefined) (watched.helpers ??= new Map()).set(helper, false)
  }

  /** Any ack or nack, also for a probe that has ended. */
  onReply(sequence: Sequence, sender: string, now: Instant): void {
    const watched = this.#watched.get(sequence) ?? this.#watched.get(retryOf(sequence))
    if (watched === undefined) return
    const { probe, helpers } = watched
    if (helpers?.has(sender) === true) helpers.set(sender, true)
    if (sender !== probe.target.name) return
    if (sequence === probe.sequence) watched.hasFirstAck = true
    // A peer that is behind drops packets at its own socket.
    else if (now - probe.pingedAt <= this.#parts.settings.probeTimeoutMs) watched.hasRetryAck = true
  }

  /** This member's socket may have overflowed. */
  onStall(): void {
    this.#watched.clear()
  }

  /** Counts the probes to which no more replies are expected. */
  onRound(now: Instant): void {
    const { settings, budget } = this.#parts
    if (budget.shortOfCpuSince !== undefined) this.#watched.clear()
    let hasNewLoss = false
    for (const watched of this.#watched.values()) {
      if (now - watched.probe.startedAt < REPLY_INTERVALS * settings.probeIntervalMs) break
      this.#watched.delete(watched.probe.sequence)
      this.#count(watched)
      hasNewLoss ||= !watched.hasFirstAck && watched.hasRetryAck
    }
    const samples = this.#samples
    while (samples.length > MOST_SAMPLES || now - (samples[0]?.at ?? now) > WINDOW_MS) samples.shift()
    if (hasNewLoss || this.#episode !== undefined) this.#judge(now)
  }

  #count({ probe: { target, startedAt: at }, hasFirstAck, hasRetryAck, helpers }: Watched): void {
    if (!hasFirstAck && !hasRetryAck) return
    this.#samples.push({ at, peer: target.name, isLost: !hasFirstAck })
    // After a late ack, the helpers may be just as late.
    if (!hasFirstAck)
      for (const [peer, hasReplied] of helpers ?? []) this.#samples.push({ at, peer, isLost: !hasReplied })
  }

  /** The peer with the most losses is left out, since it may be the one at fault. */
  #judge(now: Instant): void {
    const byPeer = Map.groupBy(this.#samples, ({ peer }) => peer)
    const tallies = Array.from(byPeer.values(), tallyOf)
      .sort((one, other) => other.lost - one.lost)
      .slice(1)
    const total = tallies.reduce((sum, tally) => sum + tally.total, 0)
    const share = tallies.reduce((sum, tally) => sum + tally.lost, 0) / Math.max(1, total)
    if (this.#episode !== undefined) {
      this.#episode = share < RECOVERED_SHARE ? undefined : { since: this.#episode.since, share }
      return
    }
    const chances = (byPeer.size * 1000) / this.#parts.settings.probeIntervalMs
    if (share < LOSSY_SHARE || total * divergence(share) < LEAST_EVIDENCE + naturalLogarithm(chances)) return
    if (tallies.filter(({ lost }) => lost > 0).length < LEAST_LOSSY_PEERS) return
    if (tallies.some((tally) => tally.lost === 0 && tally.total >= CLEAN_SAMPLES)) return
    this.#episode = { since: now, share }
    this.#parts.outbox.tell({ type: 'packet-loss', share })
  }
}

function tallyOf(samples: readonly Sample[]): Tally {
  return { total: samples.length, lost: samples.filter(({ isLost }) => isLost).length }
}

/** How strongly each sample speaks against {@link TOLERATED_SHARE}: the Kullback-Leibler divergence of the two shares. */
function divergence(share: number): number {
  const term = (seen: number, expected: number): number => (seen === 0 ? 0 : seen * naturalLogarithm(seen / expected))
  return term(share, TOLERATED_SHARE) + term(1 - share, 1 - TOLERATED_SHARE)
}
