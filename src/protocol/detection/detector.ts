/**
 * Failure detection: whom this member asks, when, and what a failed probe leads to. Answering pings and probing for others are
 * in incoming.ts and relays.ts; the life of one probe is in probe.ts.
 *
 * Each probe interval one member is asked in turn and, by chance, one that failed earlier (targets.ts, sweep.ts). Asked out of
 * turn are: the neighbour in the ring whose ping is late (ring.ts); a suspect, by the member whose probe of it has just failed, by
 * the witnesses of its suspicion, and a last time before it is declared failed; a member that others declare failed, at most two a
 * second; and the process that claims this member's own name. A failed probe makes a suspect, never more.
 */
import type { Counters } from '../counters.ts'
import type { Gossip } from '../gossip/gossip.ts'
import { type Ack, onDirectAck, onNoDirectAck, onRetried } from '../members/reachability.ts'
import type { MemberRules } from '../members/rules.ts'
import type { Suspicions } from '../members/suspicion.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import type { Budget } from '../overload/budget.ts'
import { accusedOf, type PacketWriter } from '../packet-writer.ts'
import type { Settings } from '../settings/settings.ts'
import { TokenBucket } from '../tools/bucket.ts'
import { fraction, type Random, sample } from '../tools/random.ts'
import { type Address, type Claim, type Instant, later, type Life, type Message, sameAddress, type Sequence } from '../types.ts'
import { AckDelays } from './ack-delays.ts'
import type { LocalHealth } from './local-health.ts'
import {
  answers, beginProbe, isRefused, isReplyTo, noteOther, noteRefusal, type Probe, type ProbeCause, probeWakesAt, putOff, repeatsConnectedPing,
  repeatsLastPing, retryOf, type Sequences, takeRetry, turnsIndirect,
} from './probe.ts'
import type { Relay, Relays } from './relays.ts'
import { NameConflict, type NameConflictParts } from './name-conflict.ts'
import type { ReplyTimes } from './reply-times.ts'
import { Ring } from './ring.ts'
import { overdueAfterMs, type RoundTrip, withSample } from './round-trip.ts'
import { Search } from './search.ts'
import { SlowPaths } from './slow-paths.ts'
import { Sweep } from './sweep.ts'
import { goneToAsk, leftToTell, type Rotation, witnessesOf } from './targets.ts'

/** Questions a second about members that others declare failed: a false rumour about many must not become a flood. */
export const DOUBTS_PER_SECOND = 2

/** The most members that wait for such a question; any more are reached sooner by their turn in the round. */
export const DOUBTED_LIMIT = 256

/** Suspicions a second that a member asks about as a witness. If more are raised, other witnesses suffice, or somebody lies. */
export const WITNESSED_PER_SECOND = 20

/** Probe intervals of silence, from everybody, after which this member says that it may be cut off. */
export const CUT_OFF_AFTER = 3

/** Members a second that are asked because the service asks for it: a flood of such calls must cost little. */
export const REQUESTED_PER_SECOND = 20

export interface DetectorParts extends NameConflictParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly memberRules: MemberRules
  readonly roster: { onAck(entry: Entry, ack: Ack, now: Instant): void }
  readonly suspicions: Suspicions
  readonly rotation: Rotation<Entry>
  readonly sequences: Sequences
  readonly writer: PacketWriter
  readonly outbox: Outbox
  readonly counters: Counters
  readonly helperRandom: Random
  readonly health: LocalHealth
  readonly budget: Budget
  readonly replyTimes: ReplyTimes
  readonly relays: Relays
  readonly gossip: Pick<Gossip, 'answer' | 'tellItself'>
}

export class Detector {
  readonly conflict: NameConflict
  readonly search: Search
  readonly #parts: DetectorParts
  /**
   * In the order in which they began; usually one, so not a map. Bound: what begins while a probe lasts: each interval one round and its sweep,
   * {@link DOUBTS_PER_SECOND}, {@link WITNESSED_PER_SECOND} and {@link REQUESTED_PER_SECOND} each second, one for each suspect that
   * did not answer, one namesake.
   */
  #open: Probe[] = []
  /** Key: name; whether it was asked before, and a stall came in between. Bound: {@link DOUBTED_LIMIT}. */
  readonly #doubted = new Map<string, boolean>()
  readonly #doubts: TokenBucket
  readonly #witnessing: TokenBucket
  readonly #requests: TokenBucket
  readonly #ring: Ring
  readonly #slowPaths: SlowPaths
  readonly #sweep: Sweep
  readonly #ackDelays: AckDelays
  /** When anybody last answered a question of this member, be it with a nack or a refusal. */
  #answeredAt: Instant
  /** `#answeredAt` as it was when this member last said that it may be cut off. */
  #cutOffSince: Instant | undefined
  /** When the first question was put that nobody has answered since, of those that failed. */
  #silentSince: Instant | undefined
  /** Suspects that have answered since, but not refuted: they may not know what they are accused of. Bound: the members. */
  readonly #unrefuted = new Set<string>()
  /** Key: a member that does not answer by itself; value: who has last got an answer from it. Bound: the members. */
  readonly #reachedVia = new Map<string, string>()
  #nextRound: Instant

  /** The first round begins at a random point of the interval, so that members that start together do not probe together. */
  constructor(parts: DetectorParts, timing: Random, now: Instant) {
    this.#parts = parts
    this.#ring = new Ring(parts, now)
    this.#slowPaths = new SlowPaths(parts.settings)
    this.#sweep = new Sweep(parts)
    this.#ackDelays = new AckDelays(parts.settings, parts.members)
    this.#answeredAt = now
    this.conflict = new NameConflict(parts, (rival, at) => void this.#ask(rival, rival.address, 'namesake', undefined, at))
    this.search = new Search(parts, { probePeer: (entry, at) => this.#askExtra(entry, 'round', at), probeSuspect: (entry, at) => this.question(entry, 'witness', at) })
    this.#doubts = new TokenBucket(DOUBTS_PER_SECOND, DOUBTS_PER_SECOND, now)
    this.#witnessing = new TokenBucket(WITNESSED_PER_SECOND, WITNESSED_PER_SECOND, now)
    this.#requests = new TokenBucket(REQUESTED_PER_SECOND, REQUESTED_PER_SECOND, now)
    this.#nextRound = later(now, fraction(timing) * parts.settings.probeIntervalMs)
  }

  /** A member has asked this one. */
  askedBy(name: string, now: Instant): void {
    this.conflict.onPing()
    this.#ring.askedBy(name, now)
  }

  /** Others declare it failed while it is alive here: it is asked as soon as {@link DOUBTS_PER_SECOND} allows. */
  doubt(name: string): void {
    if (this.#doubted.size < DOUBTED_LIMIT) this.#doubted.set(name, false)
  }

  /**
   * Asks a member out of turn. `last`: always. `witness`, for any of the reasons that {@link ProbeCause} lists: unless it is
   * being asked already, and within the budget and {@link WITNESSED_PER_SECOND}. Returns whether it is being asked.
   */
  question(entry: Entry, cause: 'witness' | 'last', now: Instant): boolean {
    if (cause === 'witness' && this.#asks(entry)) return true
    if (cause === 'witness' && !(this.#witnessing.take(now) && this.#parts.budget.take('probe', now))) return false
    // One that was put before a stall: this one takes its place.
    this.#open = this.#open.filter((probe) => probe.cause !== 'last' || probe.target !== entry.name)
    this.#askMember(entry, cause, now)
    return true
  }

  /**
   * The service has reason to doubt a member: asks it and tries its port at once, out of turn. The event `answered` follows if it
   * answers. False if {@link REQUESTED_PER_SECOND} are being asked already.
   */
  request(entry: Entry, now: Instant): boolean {
    const open = this.#open.find((probe) => probe.target === entry.name && probe.targetInstance === entry.shown?.instance)
    if (open === undefined) {
      if (!this.#requests.take(now)) return false
      this.#askMember(entry, 'request', now)
    } else {
      open.requested = true
      if (isRefused(open)) this.#testify(open, now)
      else if (!open.connectedPingSent) this.#sendConnectedPing(open, now)
    }
    return true
  }

  get answeredAt(): Instant {
    return this.#answeredAt
  }

  /** From the event `cut-off` until the next reply. */
  get isCutOff(): boolean {
    return this.#cutOffSince === this.#answeredAt
  }

  /** How many probes have no verdict yet. */
  get openProbes(): number {
    return this.#open.length
  }

  /**
   * The loop stood still for `lateMs`, and acks may have been dropped meanwhile: whoever is being asked is asked anew, once. After
   * that its deadline is put off instead, as a member that stands still every other second would otherwise never judge anybody.
   */
  stalled(lateMs: number, now: Instant): void {
    this.#ackDelays.onStall()
    const open = this.#open
    // A last question is asked anew by the suspicion that it ends.
    const goesOn = ({ isRepeat, cause }: Probe): boolean => isRepeat || cause === 'last'
    this.#open = open.filter(goesOn)
    for (const probe of open) {
      if (goesOn(probe)) putOff(probe, lateMs)
      else this.#askAnew(probe, now)
    }
  }

  /** Asks `count` random members at once, to learn soon how things stand. */
  askSome(count: number, now: Instant): void {
    const { helperRandom, members } = this.#parts
    for (const entry of sample(helperRandom, members.peers, count, () => true)) this.#askExtra(entry, 'round', now)
  }

  /** A probe that only speeds up detection, and is left out when the budget is spent. Returns whether one is open. */
  #askExtra(entry: Entry, cause: ProbeCause, now: Instant): boolean {
    if (this.#asks(entry)) return true
    if (!this.#parts.budget.take('probe', now)) return false
    this.#askMember(entry, cause, now)
    return true
  }

  /** Probes a member out of turn, even beside an open probe. Returns the number that its ack will carry. */
  ping(entry: Entry, now: Instant): Sequence {
    return this.#askMember(entry, 'round', now).sequence
  }

  /** A member whose stream data arrives is running, so a missing ack is probably packet loss, and worth another ping (P10). */
  onData(sender: Life, now: Instant): void {
    for (const probe of this.#open) {
      if (answers(probe, sender) && takeRetry(probe, now) && this.#parts.budget.take('retry', now)) this.#ping(probe, this.#parts.members.get(probe.target), now)
    }
  }

  /** Does everything that is due except verdicts. */
  duties(now: Instant): void {
    const { settings, rotation, members, health } = this.#parts
    for (const probe of this.#open) {
      if (turnsIndirect(probe, now)) this.#overdue(probe, now)
      if (repeatsLastPing(probe, now)) this.#ping(probe, members.get(probe.target), now)
      if (repeatsConnectedPing(probe, now)) this.#sendConnectedPing(probe, now)
    }
    if (this.#doubted.size > 0) this.#askDoubted(now)
    this.conflict.duties(now)
    const missed = this.#ring.takeMissed(now)
    if (missed !== undefined) this.#askExtra(missed, 'missed', now)
    this.search.duties(now)
    if (now < this.#nextRound) return
    members.forgetOutdated(now)
    // Missed rounds are not made up for: a burst of probes after a stall would only detect the stall.
    const intervalMs = settings.probeIntervalMs * health.factor
    this.#nextRound = later(now, intervalMs - ((now - this.#nextRound) % intervalMs))
    const entry = this.#ring.next(now) ?? rotation.next()
    if (entry !== undefined) this.#askMember(entry, 'round', now)
    this.#askUnrefuted(now)
    if (settings.rules.asksTheGone) this.#askTheGone(now)
  }

  #askTheGone(now: Instant): void {
    const { members, helperRandom, settings, gossip } = this.#parts
    const gone = goneToAsk(members, helperRandom, now)
    if (gone !== undefined) this.#askGone(gone, now)
    for (const entry of this.#sweep.nextTargets(now)) if (this.#parts.budget.take('probe', now)) this.#askGone(entry, now)
    const left = leftToTell(members, helperRandom, settings.rules.witnesses, now)
    if (left?.shown !== undefined) gossip.tellItself(left.name, left.shown.address, now)
  }

  /** The ping says what they are accused of. Otherwise one that nobody else accuses would stay a suspect until its turn comes. */
  #askUnrefuted(now: Instant): void {
    for (const name of this.#unrefuted) {
      const entry = this.#parts.members.get(name)
      if (entry?.verdict === 'suspect') this.question(entry, 'witness', now)
    }
    this.#unrefuted.clear()
  }

  /** Judges the probes whose deadline had passed at `due`. Call it only after the socket was read empty. */
  judgeProbes(due: Instant, now: Instant): void {
    const failed = this.#open.filter(({ deadline }) => deadline <= due)
    for (const probe of failed) {
      this.#close(probe)
      this.#unanswered(probe, now)
    }
    const silent = failed.filter(({ cause, refusals, nacks }) => cause !== 'gone' && cause !== 'namesake' && refusals === 0 && nacks === 0)
    if (silent.length > 0) this.#heardNothing(silent, now)
  }

  /** Neither the members that were asked nor helpers have answered. Many may be gone at once, or this member is cut off. */
  #heardNothing(silent: readonly Probe[], now: Instant): void {
    const { health, outbox, members, settings } = this.#parts
    const since = Math.min(...silent.map(({ askedAt }) => askedAt)) as Instant
    if (this.#silentSince !== undefined && this.#answeredAt > this.#silentSince) this.#silentSince = undefined
    if (this.#answeredAt <= since) {
      if (this.#silentSince === undefined) health.probeFailed()
      this.#silentSince ??= since
      if (members.size > 2 && now - this.#silentSince >= CUT_OFF_AFTER * settings.probeIntervalMs) {
        this.#cutOffSince = this.#answeredAt
        outbox.tell({ type: 'cut-off', silentMs: now - this.#answeredAt })
      }
    }
    this.search.onSilence(now)
  }

  hasVerdictsDue(now: Instant): boolean {
    for (const probe of this.#open) if (now >= probe.deadline) return true
    return false
  }

  /** An ack from `answerer`, direct or passed on by a helper. False if no probe waits for it. */
  answered(sequence: Sequence, answerer: Life, helper: string | undefined, now: Instant): boolean {
    const probe = this.#find(sequence)
    if (probe === undefined && helper === undefined) this.#onLateAck(sequence, answerer, now)
    if (probe === undefined || !answers(probe, answerer)) return false
    if (helper === undefined) this.#ackDelays.onAck(probe, sequence, now)
    this.#close(probe)
    this.#answeredAt = now
    if (helper !== undefined || sequence !== probe.sequence) this.#parts.replyTimes.onLoss()
    this.search.onAck(probe.target)
    if (helper === undefined) this.#reachedVia.delete(probe.target)
    else this.noteHelper(probe.target, helper)
    this.#parts.health.probeAnswered()
    const entry = this.#parts.members.get(probe.target)
    if (entry?.shown?.instance === answerer.instance) {
      if (helper === undefined) onDirectAck(entry)
      else onNoDirectAck(entry, probe.address)
      if (helper === undefined) this.#timeAck(entry, probe, sequence, now)
      if (helper === undefined && !probe.isRepeat) this.#checkPath(entry, now - probe.askedAt)
      this.#parts.memberRules.answered(entry, now)
      this.#parts.roster.onAck(entry, { address: helper === undefined ? probe.address : undefined, askedAt: probe.askedAt }, now)
      if (entry.verdict === 'suspect') this.#unrefuted.add(entry.name)
    }
    if (probe.requested) this.#parts.outbox.tell({ type: 'answered', name: probe.target })
    if (probe.cause === 'namesake') this.conflict.onAck(probe, now)
    return true
  }

  /** A helper was quicker, or the probe has failed. */
  #onLateAck(sequence: Sequence, answerer: Life, now: Instant): void {
    const probe = this.#ackDelays.endedProbe(sequence, answerer)
    if (probe === undefined) return
    this.#ackDelays.onAck(probe, sequence, now)
    const entry = this.#parts.members.member(answerer)
    if (entry !== undefined && now < probe.deadline) this.#timeAck(entry, probe, sequence, now)
  }

  /** A sample counts as twice the timeout at most. The estimate then follows a slower path, but hardly moves for a stall. */
  #timeAck(entry: Entry, { sequence: first, askedAt, isRepeat }: Probe, sequence: Sequence, now: Instant): void {
    if (sequence !== first || isRepeat) return
    const tookMs = Math.min(now - askedAt, 2 * overdueAfterMs(entry.roundTrip, this.#parts.settings))
    entry.roundTrip = withSample(entry.roundTrip, tookMs)
    this.#parts.replyTimes.onProbe(entry.name, tookMs)
  }

  #checkPath(entry: Entry, tookMs: number): void {
    const roundTripMs = this.#slowPaths.onAck(entry.name, tookMs)
    if (roundTripMs !== undefined) this.#parts.outbox.tell({ type: 'slow-path', peer: entry.name, roundTripMs })
  }

  /** That member reaches the target, and is among the helpers when it is asked next. */
  noteHelper(target: string, helper: string): void {
    if (this.#reachedVia.size >= this.#parts.members.size) this.#reachedVia.delete(this.#reachedVia.keys().next().value as string)
    this.#reachedVia.set(target, helper)
  }

  /** The address that is asked, here or for another, has refused a connected ping. */
  refused(sequence: Sequence, now: Instant): void {
    const relay = this.#parts.relays.refused(sequence)
    if (relay !== undefined) return this.#refusedAsHelper(relay, now)
    const probe = this.#find(sequence)
    if (probe === undefined || isRefused(probe)) return
    this.#answeredAt = now
    noteRefusal(probe, now)
    this.#keepRefusal(probe)
    if (!isRefused(probe) && this.#isRefusedElsewhere(probe)) noteOther(probe)
    if (isRefused(probe)) this.#testify(probe, now)
    else if (probe.phase === 'direct' && probe.cause !== 'namesake') {
      // Helpers get their chance to reach it before the next refusal, and testify if they are refused too.
      probe.phase = 'indirect'
      this.#askHelpers(probe, now)
    }
  }

  /** A single refusal is no testimony, but it explains a removal. Hosts limit their ICMP errors, so there may be no second. */
  #keepRefusal({ target, targetInstance, refusals }: Probe): void {
    const suspicion = this.#parts.members.member({ name: target, instance: targetInstance })?.suspicion
    if (refusals > 0 && suspicion !== undefined) suspicion.wasRefused = true
  }

  /** The asker has had no answer either, or was refused itself: so a single refusal here is a testimony. */
  #refusedAsHelper({ asker, askerSequence, target }: Relay, now: Instant): void {
    const { writer, members } = this.#parts
    writer.bare(asker, { kind: 'nack', sequence: askerSequence })
    const entry = members.member(target)
    if (entry !== undefined) this.#accuse(entry, true, now)
  }

  #isRefusedElsewhere({ target, targetInstance }: Probe): boolean {
    const entry = this.#parts.members.get(target)
    return entry?.shown?.instance === targetInstance && hasRefused(entry)
  }

  /** Another member testifies that this one was refused: a single refusal here, to a probe that is open, is a testimony then. */
  refusedElsewhere(name: string, now: Instant): void {
    for (const probe of [...this.#open]) {
      if (probe.target !== name || probe.refusals === 0 || isRefused(probe) || !this.#isRefusedElsewhere(probe)) continue
      noteOther(probe)
      this.#testify(probe, now)
    }
  }

  /**
   * Another life says that it is not the one asked. False if this probe is not open or does not ask at that address, or if that life is
   * known to be elsewhere: then somebody has led the question to it, and its answer back.
   */
  answeredByAnother(sequence: Sequence, { name, instance }: Life, from: Address, now: Instant): boolean {
    const probe = this.#find(sequence)
    if (probe === undefined || !sameAddress(probe.address, from)) return false
    const other = this.#parts.members.get(name)?.shown
    const isKnown = other?.instance === instance
    if (isKnown && !sameAddress(other.address, from)) return false
    // The address has been given to that member. Of a life never heard of, such as an observer, nobody can tell where it is.
    if (probe.cause === 'gone' && isKnown && name !== probe.target) this.#parts.members.forgetFailed(probe.target)
    if (this.#parts.settings.rules.refusals && !isRefused(probe)) {
      noteOther(probe)
      this.#testify(probe, now)
    }
    return true
  }

  /** A helper had no answer either. False if no probe waits for it. */
  nacked(sequence: Sequence, now: Instant): boolean {
    const probe = this.#find(sequence)
    if (probe === undefined || probe.nacks >= probe.helpers) return false
    this.#answeredAt = now
    probe.nacks++
    return true
  }

  earliest(now: Instant): Instant {
    let earliest = Math.min(this.#nextRound, this.#ring.missedAt, this.conflict.nextProbeAt, this.search.nextAt) as Instant
    for (const probe of this.#open) earliest = Math.min(earliest, probeWakesAt(probe)) as Instant
    if (this.#doubted.size > 0) earliest = Math.min(earliest, this.#doubts.readyAt(now)) as Instant
    return earliest
  }

  #find(sequence: Sequence): Probe | undefined {
    for (const probe of this.#open) if (isReplyTo(probe.sequence, sequence)) return probe
    return undefined
  }

  #close(probe: Probe): void {
    this.#open.splice(this.#open.indexOf(probe), 1)
    this.#ackDelays.onEnded(probe)
  }

  #askDoubted(now: Instant): void {
    for (const [name, isRepeat] of this.#doubted) {
      const entry = this.#parts.members.get(name)
      if (entry?.verdict === 'alive' && entry.claim.state === 'failed') {
        if (!this.#doubts.take(now)) return
        this.#askMember(entry, 'doubt', now, isRepeat)
      }
      this.#doubted.delete(name)
    }
  }

  /**
   * Sends the connected ping before the ping is overdue: as a witness, when somebody has already been refused at that address, or the
   * member is gone and only its answer is missing, so that one lost packet does not hold up the healing of a partition;
   * when the service asks, as it may have been refused itself; when an expected ping is late; for a namesake, so that one that is
   * gone does not hold up its successor.
   */
  #pingsConnectedAtOnce({ cause }: Probe, entry: Entry | undefined): boolean {
    return cause === 'namesake' || cause === 'request' || cause === 'missed' || (cause === 'witness' && (hasRefused(entry) || entry?.verdict === 'gone'))
  }

  /**
   * The testimony about a suspect counts at once, and so does one that the service asked for; about any other member it waits for
   * the probe's verdict. For a namesake it ends the probe: the name is free.
   */
  #testify(probe: Probe, now: Instant): void {
    const { members } = this.#parts
    const entry = members.get(probe.target)
    if (probe.cause === 'namesake') {
      this.#close(probe)
      this.conflict.onGone(probe, now)
    } else if (entry?.verdict === 'suspect' && entry.shown?.instance === probe.targetInstance) this.#accuse(entry, true, now)
    else if (probe.requested || members.size === 2) {
      // The service was refused too, or there is nobody else who could confirm it. Unlike a failed probe it is no sign of bad local
      // health: who hears a refusal is heard.
      this.#close(probe)
      this.#parts.counters.failedProbes++
      this.#suspect(probe, now)
    }
  }

  /** Nobody who is not a member any more, or another life by now. The questions about those declared failed keep their rate. */
  #askAnew({ cause, target, targetInstance, requested }: Probe, now: Instant): void {
    const { rival } = this.conflict
    if (cause === 'namesake' && rival !== undefined) return void this.#ask(rival, rival.address, cause, undefined, now, true)
    const entry = this.#parts.members.member({ name: target, instance: targetInstance })
    if (cause === 'gone' || entry === undefined || this.#asks(entry)) return
    if (cause === 'doubt') this.#doubted.set(target, true)
    else this.#askMember(entry, cause, now, true).requested = requested
  }

  #askMember(entry: Entry, cause: ProbeCause, now: Instant, isRepeat = false): Probe {
    const shown = entry.shown as Claim
    this.#parts.counters.probes++
    return this.#ask(shown, shown.address, cause, entry, now, isRepeat)
  }

  #ask(life: Life, address: Address, cause: ProbeCause, entry: Entry | undefined, now: Instant, isRepeat = false): Probe {
    const probe = this.#begin(life, address, cause, entry?.roundTrip, now, isRepeat)
    this.#ping(probe, entry, now)
    if (this.#pingsConnectedAtOnce(probe, entry)) this.#sendConnectedPing(probe, now)
    return probe
  }

  #begin(life: Life, address: Address, cause: ProbeCause, roundTrip: RoundTrip | undefined, now: Instant, isRepeat = false): Probe {
    const { sequences, settings, health, replyTimes, budget } = this.#parts
    const { name: target, instance: targetInstance } = life
    const waits = { neededMs: this.#ackDelays.neededMs(now), replyMs: replyTimes.peerMs, graceMs: budget.graceMs }
    const probe = beginProbe({ cause, isRepeat, sequence: sequences.next(), target, targetInstance, address, roundTrip, ...waits }, settings, health, now)
    this.#open.push(probe)
    return probe
  }

  /**
   * The ping tells the target who asks and that it is held as failed here: it may hold the same of this member. It is asked where it
   * was as a member: whoever says that it has failed may say any address.
   */
  #askGone(entry: Entry, now: Instant): void {
    const { members, writer, gossip } = this.#parts
    onRetried(entry, now)
    // Somebody else may have answered for it where it is said to have been last.
    if (entry.wasAt !== undefined) gossip.tellItself(entry.name, entry.wasAt, now)
    const probe = this.#begin(entry.claim, (entry.shown as Claim).address, 'gone', entry.roundTrip, now)
    const self = members.get(members.self)
    writer.entries(probe.address, this.#pingFor(probe, now), self === undefined ? [entry] : [self, entry], 1)
  }

  #ping(probe: Probe, entry: Entry | undefined, now: Instant): void {
    probe.pingedAt = now
    this.#parts.writer.withGossip(probe.address, this.#pingFor(probe, now), now, this.#accuses(probe) ? entry : undefined)
  }

  /**
   * A ping carries what its target is accused of: an ack does not end a suspicion that others hold too, a refutation does. Not to
   * a namesake: under that name this member holds itself.
   */
  #accuses({ cause }: Probe): boolean {
    return cause !== 'namesake'
  }

  #pingFor({ sequence, target, targetInstance, askedAt }: Probe, now: Instant): Message {
    return { kind: 'ping', sequence: now === askedAt ? sequence : retryOf(sequence), target, targetInstance, digest: this.#parts.members.digest(now) }
  }

  #overdue(probe: Probe, now: Instant): void {
    if (!probe.connectedPingSent) this.#sendConnectedPing(probe, now)
    this.#askHelpers(probe, now)
  }

  #sendConnectedPing(probe: Probe, now: Instant): void {
    probe.connectedPingSent = true
    const { settings, members, writer, budget } = this.#parts
    if (!settings.rules.refusals || !(probe.requested || budget.take('retry', now))) return
    probe.pingedAt = now
    const about = this.#accuses(probe) ? members.get(probe.target) : undefined
    writer.sendConnected(probe.address, this.#pingFor(probe, now), probe.sequence, accusedOf(about))
  }

  /** Asks via helpers, and once more directly: where packets are lost at random, its own path is as good as a helper's. */
  #askHelpers(probe: Probe, now: Instant): void {
    const { settings, members, suspicions, writer, helperRandom, counters, budget, replyTimes } = this.#parts
    const { sequence, target, targetInstance, address } = probe
    const entry = members.get(target)
    // Its witnesses together could bury a suspect that is only slow.
    const isSpared = entry?.verdict === 'suspect' && replyTimes.mayBurySuspect
    if (!isSpared || probe.pingedAt < now) this.#ping(probe, entry, now)
    const mayHelp = (peer: Entry): boolean => peer.name !== target && peer.verdict === 'alive'
    // Its first accuser has used all helpers, and each witness adds other paths.
    const isOneEnough = isSpared || (suspicions.areMany && entry?.verdict === 'suspect')
    const helpers = [...sample(helperRandom, members.peers, isOneEnough ? Math.min(1, settings.indirectProbes) : settings.indirectProbes, mayHelp)]
    // Where only a few reach it, chance would find them now and then, and suspect it in between.
    const known = members.get(this.#reachedVia.get(target) ?? '')
    if (known !== undefined && mayHelp(known) && helpers.length > 0 && !helpers.includes(known)) helpers[0] = known
    if (helpers.length > 0) counters.indirectProbes++
    for (const helper of helpers) {
      // One helper is needed to tell a broken link from a failure.
      if (!budget.take('retry', now) && probe.helpers > 0) break
      probe.helpers++
      writer.withGossip((helper.shown as Claim).address, { kind: 'ping-req', sequence, target, targetInstance, address }, now)
    }
  }

  /** Whether it is being asked already. */
  #asks(entry: Entry): boolean {
    for (const probe of this.#open) if (probe.target === entry.name && probe.cause !== 'namesake') return true
    return false
  }

  #unanswered(probe: Probe, now: Instant): void {
    const { counters } = this.#parts
    if (probe.cause === 'namesake') return this.conflict.onTimeout(probe, now)
    if (probe.cause === 'gone') return
    counters.failedProbes++
    this.#suspect(probe, now)
  }

  /** Nobody has answered anything for {@link CUT_OFF_AFTER} rounds: the probe's own, and those before it. */
  #isCutOff({ askedAt }: Probe): boolean {
    const { settings, health } = this.#parts
    return this.#answeredAt <= askedAt - (CUT_OFF_AFTER - 1) * settings.probeIntervalMs * health.factor
  }

  /**
   * True if that begins a suspicion. If it confirms one, those who may declare the suspect are told directly (S7): its accusers and its
   * witnesses. Gossiped to all, such accusations were most of what members heard in a partition.
   */
  #accuse(entry: Entry, refused: boolean, now: Instant, options?: { readonly isTold: boolean }): boolean {
    const { memberRules, members, suspicions, settings, gossip } = this.#parts
    const outcome = memberRules.suspect(entry, refused, now, options)
    if (outcome === 'confirmed') {
      const concerned = new Set([...entry.suspicion?.accusers ?? [], ...witnessesOf(members, entry.claim, settings.rules.witnesses)])
      for (const name of concerned) {
        const peer = members.get(name)
        // In a partition half of them are on the other side, and each packet takes a token from gossip.
        if (peer?.shown !== undefined && (peer.verdict === 'alive' || !suspicions.areMany)) gossip.answer(peer.shown.address, entry.name, name)
      }
    }
    return outcome === 'began'
  }

  #suspect(probe: Probe, now: Instant): void {
    const { members } = this.#parts
    const entry = members.get(probe.target)
    // It has moved or spoken since it was asked.
    if (entry?.shown !== undefined && !sameAddress(entry.shown.address, probe.address)) return
    if (entry?.claim.state === 'alive' && entry.heldSince > probe.askedAt) return
    if (entry?.shown?.instance !== probe.targetInstance) return
    onNoDirectAck(entry, probe.address)
    // The helper of a peer that has never acked was only a guess.
    if (entry.listings === 0) this.#reachedVia.delete(entry.name)
    const begins = this.#accuse(entry, isRefused(probe), now, { isTold: !this.#isCutOff(probe) })
    this.#keepRefusal(probe)
    if (!begins) return
    if (this.#answeredAt > probe.askedAt) this.search.onSuspicion(now)
    // The suspect is told at once and directly, so that a living one refutes before many have heard.
    this.#askMember(entry, 'suspicion', now).requested = probe.requested
  }
}

/** Whether somebody testifies to a refusal by this suspect. */
function hasRefused(entry: Entry | undefined): boolean {
  return entry?.suspicion !== undefined && entry.suspicion.refusedBy.size > 0
}
