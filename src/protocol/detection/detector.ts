/**
 * SWIM's failure detector: whom to probe, and when. Start reading at {@link Detector.duties}.
 *
 * | Step of a probe                                   | File                                      |
 * |---------------------------------------------------|-------------------------------------------|
 * | Its cause says how it differs from a plain one    | probe-policy.ts                           |
 * | It gets its deadlines, and is kept while open     | probe-timing.ts, prober.ts                |
 * | A ping leaves, and ping-reqs if the ack is late   | probe-sender.ts, helpers.ts               |
 * | The target acks, or a helper pings it             | ../receive/responder.ts, relays.ts        |
 * | An ack ends it, or the deadline makes a suspect   | probe-results.ts                          |
 * | If only helpers reach the target, it is marked    | link-checks.ts, broken-links.ts           |
 * | The suspicion expires, and the member is removed  | ../members/suspicion.ts, ../members/rules.ts |
 *
 * Codes such as P1 name the rules in src/docs/internals.
 */
import type { Gossip } from '../gossip/gossip.ts'
import type { Recipient } from '../gossip/introduction-run.ts'
import { onRetried } from '../members/reachability.ts'
import type { Entry } from '../members/table.ts'
import type { Budget } from '../overload/budget.ts'
import { TokenBucket } from '../tools/bucket.ts'
import { fraction, type Random, sample } from '../tools/random.ts'
import { type Claim, type Instant, later, type Life, type Sequence } from '../types.ts'
import { BrokenLinks, type BrokenLinksParts } from './broken-links.ts'
import { Helpers, type HelpersParts } from './helpers.ts'
import { Isolation } from './isolation.ts'
import { NameConflict, type NameConflictParts } from './name-conflict.ts'
import { PacketLoss } from './packet-loss.ts'
import { PROBE_POLICIES, type ProbeCause } from './probe-policy.ts'
import { ProbeResults, type ProbeResultsParts } from './probe-results.ts'
import { ProbeSender, type ProbeSenderParts } from './probe-sender.ts'
import { ProbeTiming, type ProbeTimingParts } from './probe-timing.ts'
import { isProvenGone, type Probe, Prober, type Target } from './prober.ts'
import { Ring } from './ring.ts'
import { NO_DELAY, type RoundTrip } from './round-trip.ts'
import { Search } from './search.ts'
import type { Sequences } from './sequences.ts'
import { Sweep } from './sweep.ts'
import { goneToAsk, leftToTell, type Rotation } from './targets.ts'

/** Probes of members that others declare failed. A false rumour about many must not become a flood. */
export const DOUBTS_PER_SECOND = 2

/** The most members that wait for such a probe. Any more are reached sooner by their turn in the round. */
export const DOUBTED_LIMIT = 256

/** Probes as a witness. If there are more suspicions, other witnesses suffice, or somebody lies. */
export const WITNESSED_PER_SECOND = 20

/** Probes that the service requests. A flood of such calls must cost little. */
export const REQUESTED_PER_SECOND = 20

/** Probe intervals for which a refutation suggests that other suspicions are false too. */
const REFUTED_WITHIN = 5

export interface DetectorParts extends NameConflictParts, ProbeTimingParts, ProbeSenderParts, ProbeResultsParts, HelpersParts, BrokenLinksParts {
  readonly roster: ProbeResultsParts['roster'] & BrokenLinksParts['roster']
  readonly rotation: Rotation<Entry>
  readonly sequences: Sequences
  readonly budget: Budget
  readonly gossip: Pick<Gossip, 'answer' | 'tellItself'>
}

export class Detector {
  /** Takes the replies to probes, and their deadlines. */
  readonly results: ProbeResults
  readonly sender: ProbeSender
  readonly helpers: Helpers
  readonly links: BrokenLinks
  readonly isolation: Isolation
  readonly conflict: NameConflict
  readonly search: Search
  readonly loss: PacketLoss
  readonly #parts: DetectorParts
  readonly #prober = new Prober()
  readonly #timing: ProbeTiming
  readonly #ring: Ring
  readonly #sweep: Sweep
  readonly #doubts: TokenBucket
  readonly #witnessing: TokenBucket
  readonly #requests: TokenBucket
  /** Whether a stall has interrupted its probe. Key: name. Bound: {@link DOUBTED_LIMIT}. */
  readonly #doubted = new Map<string, boolean>()
  /** Suspects that have acked without refuting, and may not know of the accusation. Bound: the members. */
  readonly #unrefuted = new Set<string>()
  #nextRound: Instant

  /** The first round begins at a random point of the interval, so that members that start together do not probe together. */
  constructor(parts: DetectorParts, random: Random, now: Instant) {
    this.#parts = parts
    this.#timing = new ProbeTiming(parts)
    this.helpers = new Helpers(parts)
    this.links = new BrokenLinks(parts, this.helpers)
    this.loss = new PacketLoss(parts)
    this.sender = new ProbeSender(parts, this.#prober, this.helpers, this.loss)
    this.isolation = new Isolation(parts, now)
    this.conflict = new NameConflict(parts, (rival, at) => void this.#begin('namesake', rival, undefined, at))
    this.search = new Search(parts, {
      probePeer: (entry, at) => this.#probeExtra('round', entry, at),
      probeSuspect: (entry, at) => this.probeAsWitness(entry, at),
    })
    this.results = new ProbeResults(parts, {
      prober: this.#prober,
      timing: this.#timing,
      sender: this.sender,
      helpers: this.helpers,
      links: this.links,
      isolation: this.isolation,
      conflict: this.conflict,
      search: this.search,
      // The suspect learns of the accusation at once, so that it can refute before many have heard of it (S1).
      onSuspected: (entry, failed, at) => this.#probeAfter(failed, 'suspicion', entry, at),
      onUnrefuted: ({ name }) => this.#unrefuted.add(name),
    })
    this.#ring = new Ring(parts, now)
    this.#sweep = new Sweep(parts)
    this.#doubts = new TokenBucket(DOUBTS_PER_SECOND, DOUBTS_PER_SECOND, now)
    this.#witnessing = new TokenBucket(WITNESSED_PER_SECOND, WITNESSED_PER_SECOND, now)
    this.#requests = new TokenBucket(REQUESTED_PER_SECOND, REQUESTED_PER_SECOND, now)
    this.#nextRound = later(now, fraction(random) * parts.settings.probeIntervalMs)
  }

  get openProbes(): number {
    return this.#prober.size
  }

  /** Sends all that is due. Deadlines wait until the socket is drained, and then go to {@link ProbeResults.onDeadlines}. */
  duties(now: Instant): void {
    for (const step of this.#prober.takeSteps(now)) this.sender.perform(step, now)
    this.#probeDoubted(now)
    this.conflict.duties(now)
    const missed = this.#ring.takeMissed(now)
    if (missed !== undefined) this.#probeExtra('missed', missed, now)
    this.search.duties(now)
    if (now >= this.links.nextAt) this.links.duties(now)
    if (now >= this.#nextRound) this.#round(now)
  }

  earliest(now: Instant): Instant {
    const doubtAt = this.#doubted.size > 0 ? this.#doubts.readyAt(now) : Infinity
    const outOfTurnAt = Math.min(this.#ring.missedAt, this.conflict.nextProbeAt, this.search.nextAt, this.links.nextAt, doubtAt)
    return Math.min(this.#nextRound, this.#prober.earliest(), outOfTurnAt) as Instant
  }

  hasVerdictsDue(now: Instant): boolean {
    return this.#prober.expired(now).length > 0
  }

  /** Probes a member out of turn, even beside an open probe. Returns the number that its ack will carry. */
  probeNow(entry: Entry, now: Instant): Sequence {
    return this.#probe('round', entry, now).sequence
  }

  /** Probes `count` random members at once, to learn soon how things stand. */
  probeSome(count: number, now: Instant): void {
    const { helperRandom, members } = this.#parts
    for (const entry of sample(helperRandom, members.peers, count, () => true)) this.#probeExtra('round', entry, now)
  }

  /** Returns false if that has to wait. */
  probeAsWitness(entry: Entry, now: Instant): boolean {
    if (this.#prober.isProbing(entry.name)) return true
    if (entry.suspicion?.overdue === false && this.#isBridgeBehind(now)) {
      this.#parts.gossip.answer((entry.shown as Claim).address, entry.name, entry.name)
      return true
    }
    return this.#witnessing.take(now) && this.#probeExtra('witness', entry, now)
  }

  /** Refutations tell a busy bridge from a distant one. More probes would lengthen the queue in which they wait (P14). */
  #isBridgeBehind(now: Instant): boolean {
    const { suspicions, settings } = this.#parts
    return this.helpers.isBridgeSlow && now - suspicions.refutedAt < REFUTED_WITHIN * settings.probeIntervalMs
  }

  /** A seed's list lacks that member, and may lack all. So only the budget limits these probes. */
  probeMissing(entry: Entry, now: Instant): void {
    this.#probeExtra('witness', entry, now)
  }

  /** It replaces any such probe from before a stall. */
  probeLast(entry: Entry, now: Instant): void {
    for (const probe of this.#prober.to(entry.name)) if (probe.cause === 'last') this.#prober.end(probe)
    this.#probe('last', entry, now)
  }

  /** For `Cluster.probe`. The event `answered` follows if the member acks. False beyond {@link REQUESTED_PER_SECOND}. */
  request(entry: Entry, now: Instant): boolean {
    const open = this.#prober.to(entry.name).find(({ target }) => target.instance === entry.shown?.instance)
    if (open === undefined) {
      if (!this.#requests.take(now)) return false
      this.#probe('request', entry, now)
      return true
    }
    this.#prober.markRequested(open)
    if (isProvenGone(open)) this.results.onProvenGone(open, now)
    else if (!open.hasTriedPort) this.sender.connectedPing(open, now)
    return true
  }

  /** Others declare it failed while it is alive here. It is probed as soon as {@link DOUBTS_PER_SECOND} allows. */
  doubt(name: string): void {
    if (this.#doubted.size < DOUBTED_LIMIT) this.#doubted.set(name, false)
  }

  /** That member has pinged this one. */
  onPing(name: string, now: Instant): void {
    this.conflict.onPing()
    this.#ring.askedBy(name, now)
  }

  /**
   * That member has acked an introduction, so earlier probes that fail are no reason to suspect it. If the ping had no room
   * for the accusation against it, a probe delivers that now (S4).
   */
  onIntroductionAck({ claim, isOwedAccusation }: Recipient, now: Instant): void {
    this.#prober.overtake(claim.name)
    const entry = isOwedAccusation ? this.#parts.members.member(claim) : undefined
    if (entry?.verdict === 'suspect') this.#probe('suspicion', entry, now)
  }

  /** A member whose stream data arrives is running, so a missing ack is probably packet loss, and worth another ping (P10). */
  onData(sender: Life, now: Instant): void {
    for (const probe of this.#prober.takeRetries(sender, now)) if (this.#parts.budget.take('retry', now)) this.sender.ping(probe, now)
  }

  /**
   * That member has acknowledged stream data that left at `sentAt`. Later pings may be queued behind such data (L4).
   * The youngest probes are left out, since the acknowledgement may have waited in the socket for less than a stall.
   */
  onDelivered(peer: Life, sentAt: Instant, now: Instant): void {
    this.#prober.overtakeBetween(peer, sentAt, later(now, -this.#parts.settings.probeTimeoutMs / 2))
  }

  /** This process has stalled for `lateMs` (W2). */
  stalled(lateMs: number, now: Instant): void {
    this.#timing.onStall()
    this.loss.onStall()
    for (const probe of this.#prober.onStall(lateMs)) this.#restart(probe, now)
  }

  /** SWIM's protocol period: probes the next member of the rotation (P1), or every second time the successor on the ring (P8). */
  #round(now: Instant): void {
    const { settings, rotation, members, health } = this.#parts
    members.forgetOutdated(now)
    this.loss.onRound(now)
    // Missed rounds are skipped: a burst of probes after a stall would only detect the stall.
    const intervalMs = settings.probeIntervalMs * health.factor
    this.#nextRound = later(now, intervalMs - ((now - this.#nextRound) % intervalMs))
    const entry = this.#ring.next(now) ?? rotation.next()
    if (entry !== undefined) this.#probe('round', entry, now)
    this.#probeUnrefuted(now)
    if (settings.rules.asksTheGone) this.#contactRemoved(now)
  }

  /** The ping carries the accusation. Otherwise one that nobody else accuses would stay a suspect until its turn comes. */
  #probeUnrefuted(now: Instant): void {
    for (const name of this.#unrefuted) {
      const entry = this.#parts.members.get(name)
      if (entry?.verdict === 'suspect') this.probeAsWitness(entry, now)
    }
    this.#unrefuted.clear()
  }

  #probeDoubted(now: Instant): void {
    for (const [name, isRepeat] of this.#doubted) {
      const entry = this.#parts.members.get(name)
      if (entry?.verdict === 'alive' && entry.claim.state === 'failed') {
        if (!this.#doubts.take(now)) return
        this.#probe('doubt', entry, now, isRepeat)
      }
      this.#doubted.delete(name)
    }
  }

  /** This is how a partition heals. */
  #contactRemoved(now: Instant): void {
    const { members, helperRandom, settings, gossip, budget } = this.#parts
    const gone = goneToAsk(members, helperRandom, now)
    if (gone !== undefined) this.#probeGone(gone, now)
    for (const entry of this.#sweep.nextTargets(now)) if (budget.take('probe', now)) this.#probeGone(entry, now)
    const left = leftToTell(members, helperRandom, settings.rules.witnesses, now)
    if (left?.shown !== undefined) gossip.tellItself(left.name, left.shown.address, now)
  }

  /** At the address that it had as a member, since whoever reported its failure could name any. */
  #probeGone(entry: Entry, now: Instant): void {
    onRetried(entry, now)
    // Somebody else may have answered for it where it is said to have been last.
    if (entry.wasAt !== undefined) this.#parts.gossip.tellItself(entry.name, entry.wasAt, now)
    const target = { name: entry.name, instance: entry.claim.instance, address: (entry.shown as Claim).address }
    this.#begin('gone', target, entry.roundTrip, now)
  }

  /** A stall has interrupted that probe. */
  #restart(probe: Probe, now: Instant): void {
    const { cause, policy, target } = probe
    const { rival } = this.conflict
    if (policy.afterStall === 'drop') return
    if (policy.subject === 'rival') return rival && void this.#begin(cause, rival, undefined, now, true)
    const entry = this.#parts.members.member(target)
    if (entry === undefined || this.#prober.isProbing(target.name)) return
    if (policy.afterStall === 'doubt-again') this.#doubted.set(target.name, true)
    else this.#probeAfter(probe, cause, entry, now, true)
  }

  /** A service that waited for the earlier probe now waits for this one. */
  #probeAfter(earlier: Probe, cause: ProbeCause, entry: Entry, now: Instant, isRepeat = false): void {
    const probe = this.#probe(cause, entry, now, isRepeat)
    if (earlier.isRequested) this.#prober.markRequested(probe)
  }

  /** For a probe that only speeds up detection, and is left out when the budget is spent. Returns whether one is open. */
  #probeExtra(cause: ProbeCause, entry: Entry, now: Instant): boolean {
    if (this.#prober.isProbing(entry.name)) return true
    if (!this.#parts.budget.take('probe', now)) return false
    this.#probe(cause, entry, now)
    return true
  }

  #probe(cause: ProbeCause, entry: Entry, now: Instant, isRepeat = false): Probe {
    this.#parts.counters.probes++
    // A withheld peer has ignored several pings by now, so its helper is asked early.
    const roundTrip = entry.roundTrip ?? (entry.isWithheld && this.helpers.has(entry.name) ? NO_DELAY : undefined)
    return this.#begin(cause, entry.shown as Claim, roundTrip, now, isRepeat)
  }

  #begin(cause: ProbeCause, target: Target, roundTrip: RoundTrip | undefined, now: Instant, isRepeat = false): Probe {
    const relayMs = this.helpers.has(target.name) && this.#isBridgeBehind(now) ? this.helpers.relayMs : 0
    const timing = this.#timing.of(PROBE_POLICIES[cause], roundTrip, now, relayMs)
    const probe = this.#prober.begin(cause, target, this.#parts.sequences.next(), timing, isRepeat, now)
    this.sender.start(probe, now)
    return probe
  }
}
