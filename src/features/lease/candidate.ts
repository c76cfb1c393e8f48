import { SUSPEND_MS } from '../../protocol/detection/stall.ts'
import { fraction, type Random } from '../../protocol/tools/random.ts'
import { Ballot, type RequestVote } from './ballot.ts'
import type { LeaseAction, LeaseReply } from './codec.ts'
import type { LeaseNotice, Obstacle } from './commands.ts'
import { Precedence } from './precedence.ts'
import { type LeaseSettings, TERM_SHARE } from './settings.ts'
import type { SharedTerm } from './shared-term.ts'

const RENEWALS_PER_LEASE = 4

/** The range of a candidate's random delays, until a split vote widens it. */
const JITTER_MS = 40

/** A release is not acknowledged. If every copy is lost, the votes expire. */
const RELEASE_COPIES = 3
const RELEASE_INTERVAL_MS = 20

/** The share of a lease for which a new term waits for a voter that may have other settings. */
const PATIENCE_SHARE = 1 / 4

/** Consecutive ballots without a working majority before a warning. */
const WARN_AFTER_BALLOTS = 2

/** How long the voters have to start before the holder reports one that has never taken part. */
const VOTERS_START_MS = 180_000

export interface CandidateContext {
  readonly settings: LeaseSettings
  /** When the service first called `lease()`. */
  readonly openedAt: number
  readonly random: Random
  readonly wallClock: () => number
  /** Converts an instant to the service's clock, erring early. */
  readonly toServiceTime: (at: number) => number
  /** Whether the service's event loop is blocked, so that a job could not start. */
  readonly isBusy: () => boolean
  readonly request: RequestVote
  readonly onGain: (token: number, now: number) => void
  readonly emit: (notice: LeaseNotice) => void
}

interface Term {
  readonly token: number
  readonly expiry: number
  /** The monotonic clock may stop while the machine is suspended. */
  readonly wallExpiry: number
}

/** Polls until a majority is free, acquires its votes with a new token, and renews them. */
export class Candidate {
  readonly #context: CandidateContext
  /** The voters that have not shown that they share this member's settings. */
  readonly #unconfirmed: Set<string>
  /** The voters that have never taken part, and have not been reported. */
  readonly #missing: Set<string>
  readonly #precedence: Precedence
  /** The term that the service has been asked to hand over. */
  #wantedToken = 0
  /** Defined during a candidacy, unless this member only watches. */
  #shared: SharedTerm | undefined
  #isRetiring = false
  /** No term begins before this, because a job has failed here, or a term was handed over. */
  #resignedUntil = -Infinity
  /** Since when polls have found a free majority that this member has left to others. */
  #vacantSince: number | undefined
  /** When a ballot that has its majority stops waiting for unconfirmed voters. */
  #concludeAt = Infinity
  #term: Term | undefined
  #ballot: Ballot | undefined
  #nextBallotAt = Infinity
  #release: { readonly round: number; readonly token: number; copies: number; sendAt: number } | undefined
  #round = 0
  #highestToken = 0
  /** The voters that were free in the latest successful poll. */
  #expected: readonly string[] = []
  #backoffMs = 0
  #obstructedBallots = 0

  constructor(context: CandidateContext) {
    this.#context = context
    this.#unconfirmed = new Set(context.settings.voters)
    this.#missing = new Set(context.settings.voters)
    this.#precedence = new Precedence(context.settings)
  }

  /** Whether a leave is waiting for the job of a term. */
  get isDraining(): boolean {
    return this.#isRetiring && this.#term !== undefined
  }

  get ballot(): Ballot | undefined {
    return this.#ballot
  }

  get dueAt(): number {
    return Math.min(
      this.#ballot?.dueAt ?? this.#nextBallotAt,
      this.#term?.expiry ?? Infinity,
      this.#release?.sendAt ?? Infinity,
      this.#concludeAt,
    )
  }

  /** Without shared memory, this member only polls, to learn of the holder. */
  campaign(shared: SharedTerm | undefined, now: number): void {
    this.#isRetiring = false
    this.#stepDown(now)
    this.#shared = shared
    this.setJob(false)
  }

  setJob(hasJob: boolean): void {
    this.#precedence.hasJob = hasJob
    this.#wantedToken = 0
  }

  withdraw(now: number): void {
    this.#stepDown(now)
    this.#shared = undefined
    this.#nextBallotAt = Infinity
  }

  /** Begins no further term, and renews the current one until {@link Candidate.withdraw}. */
  retire(now: number): void {
    this.#isRetiring = true
    if (this.#term === undefined) this.withdraw(now)
  }

  expire(token: number, now: number): void {
    if (this.#term?.token === token) this.#stepDown(now)
  }

  /** Ends that term, and leaves the next to other members. */
  resign(token: number, keepsVotes: boolean, now: number): void {
    this.#resignedUntil = now + this.#context.settings.leaseMs
    if (this.#term?.token === token) this.#stepDown(now, keepsVotes)
  }

  duties(now: number): void {
    this.#checkExpiry(now)
    this.#transmitRelease(now)
    if (this.#ballot !== undefined && now >= this.#concludeAt) this.#conclude(this.#ballot, now)
    if (this.#ballot !== undefined && now >= this.#ballot.deadline) this.#onFailed(this.#ballot, now)
    if (this.#ballot !== undefined) this.#ballot.transmit(this.#context.request, now)
    else if (now >= this.#nextBallotAt)
      this.#open(this.#term === undefined ? 'poll' : 'renew', this.#term?.token ?? 0, now)
  }

  get isReleasing(): boolean {
    return this.#release !== undefined
  }

  onReply(voter: string, reply: LeaseReply, now: number): void {
    this.#checkExpiry(now)
    if (reply.verdict === 'unknown') this.#reportMissing(voter, 'unknown', now)
    else this.#missing.delete(voter)
    this.#precedence.onReply(voter, reply, now)
    this.#askToHandOver(now)
    const ballot = this.#ballot
    if (!ballot?.record(voter, reply, now)) return
    this.#highestToken = Math.max(this.#highestToken, reply.token)
    if (reply.verdict === 'mismatch') this.#unconfirmed.add(voter)
    else this.#unconfirmed.delete(voter)
    const isOpposed = ballot.isOpposed && ballot.proposal.action !== 'renew'
    if (ballot.isWon && !isOpposed) return this.#conclude(ballot, now)
    if (ballot.isLost || isOpposed) this.#vacantSince = undefined
    if (ballot.proposal.action !== 'acquire') return
    if (ballot.isLost || isOpposed) return this.#onFailed(ballot, now)
    // A rival came between. The deciding voter may be down, so it gets only one more round trip.
    const isContested = this.#expected.includes(voter) && (reply.verdict === 'taken' || reply.verdict === 'stale')
    if (isContested) ballot.deadline = Math.min(ballot.deadline, now + (now - ballot.openedAt) + this.#jitterMs())
  }

  /** The service runs again, and can start a job that it has left to others. */
  onUnblocked(now: number): void {
    if (this.#ballot?.proposal.action === 'poll' && this.#ballot.isWon) this.#open('poll', 0, now)
  }

  onVacancy(voter: string, now: number): void {
    this.#ballot?.onVacancy(voter, now)
  }

  /** The service decides, since it may have added a handler just now. */
  #askToHandOver(now: number): void {
    const token = this.#term?.token
    if (token === undefined || token === this.#wantedToken || !this.#precedence.mustYield(now)) return
    this.#wantedToken = token
    this.#context.emit({ type: 'wanted', token })
  }

  #open(action: LeaseAction, token: number, now: number): void {
    const { settings, wallClock, request } = this.#context
    const jitterMs = action === 'poll' ? this.#jitterMs() : 0
    const isWatching = this.#shared === undefined
    const hasJob = action === 'poll' && !isWatching && this.#precedence.claimsLease
    const proposal = { round: ++this.#round, action, token, isWatching, hasJob }
    this.#ballot = new Ballot(settings, proposal, jitterMs, now, wallClock())
    this.#concludeAt = Infinity
    this.#ballot.transmit(request, now)
  }

  /** Acts on a majority. Before a new term, a voter that may know of one under other settings gets time to say so. */
  #conclude(ballot: Ballot, now: number): void {
    const { action } = ballot.proposal
    const patientUntil = ballot.openedAt + PATIENCE_SHARE * this.#context.settings.leaseMs
    const awaited = action === 'renew' ? [] : ballot.silent.filter((voter) => this.#unconfirmed.has(voter))
    this.#concludeAt = awaited.length > 0 && now < patientUntil ? patientUntil : Infinity
    if (this.#concludeAt !== Infinity || (action !== 'renew' && ballot.isOpposed)) return
    for (const voter of awaited) this.#unconfirmed.delete(voter)
    this.#precedence.onBallotEnded(ballot)
    if (action !== 'poll') this.#hold(ballot, now)
    else if (this.#mayBegin(now)) this.#acquire(ballot, now)
  }

  /** A busy member could not start the job, so it leaves a vacancy to others for a whole lease. */
  #mayBegin(now: number): boolean {
    const { isBusy, settings } = this.#context
    this.#vacantSince ??= now
    if (this.#shared === undefined || now < this.#resignedUntil || this.#precedence.mustYield(now)) return false
    return !isBusy() || now - this.#vacantSince >= settings.leaseMs
  }

  #acquire(poll: Ballot, now: number): void {
    this.#expected = poll.supporters
    this.#vacantSince = undefined
    if (this.#highestToken < Number.MAX_SAFE_INTEGER) this.#open('acquire', ++this.#highestToken, now)
  }

  /** The term counts from the first request, since no vote can be older than that. */
  #hold({ proposal: { action, token }, openedAt, openedAtWall, absent }: Ballot, now: number): void {
    const {
      settings: { leaseMs },
      toServiceTime,
      emit,
    } = this.#context
    const termMs = TERM_SHARE * leaseMs
    const term: Term = { token, expiry: openedAt + termMs, wallExpiry: openedAtWall + termMs }
    if (this.#hasExpired(term, now)) return this.#stepDown(now)
    this.#term = term
    this.#shared?.write(token, toServiceTime(term.expiry), term.wallExpiry)
    this.#ballot = undefined
    // The first renewal follows at once, because it tells the voters that the term has begun.
    this.#nextBallotAt = action === 'acquire' ? now : Math.max(now, openedAt + leaseMs / RENEWALS_PER_LEASE)
    this.#backoffMs = 0
    this.#obstructedBallots = 0
    for (const voter of absent) this.#reportMissing(voter, 'absent', now)
    if (action !== 'acquire') return
    emit({ type: 'gain', token })
    this.#context.onGain(token, now)
  }

  #onFailed(ballot: Ballot, now: number): void {
    const { proposal, obstacles, openedAt } = ballot
    const { settings, emit } = this.#context
    // An acquisition fails before all replies are in.
    if (proposal.action !== 'acquire') this.#precedence.onBallotEnded(ballot)
    if (obstacles === undefined) this.#obstructedBallots = 0
    else if (++this.#obstructedBallots >= WARN_AFTER_BALLOTS) emit({ type: 'no-majority', obstacles })
    if (proposal.action === 'acquire') {
      this.#backoffMs = Math.min(2 * Math.max(this.#backoffMs, now - openedAt, 1), settings.leaseMs / 2)
      return this.#stepDown(now)
    }
    this.#backoffMs = 0
    this.#ballot = undefined
    this.#concludeAt = Infinity
    this.#nextBallotAt = now
  }

  /** Only the holder reports, so that a fleet logs it once. */
  #reportMissing(voter: string, obstacle: Obstacle, now: number): void {
    const { openedAt, emit } = this.#context
    if (this.#term === undefined || now - openedAt < VOTERS_START_MS) return
    if (this.#missing.delete(voter)) emit({ type: 'missing-voter', voter, obstacle })
  }

  #hasExpired({ expiry, wallExpiry }: Term, now: number): boolean {
    return now >= expiry || this.#context.wallClock() >= wallExpiry
  }

  /** An expired term is never renewed: another member may have held the lease since. */
  #checkExpiry(now: number): void {
    if (this.#term !== undefined && this.#hasExpired(this.#term, now)) this.#stepDown(now)
  }

  /** Stops holding and counting replies, and only then returns the votes. Those that it keeps expire. */
  #stepDown(now: number, keepsVotes = false): void {
    const mayHaveVotes = this.#term !== undefined || this.#ballot?.proposal.action === 'acquire'
    const token = this.#term?.token ?? 0
    this.#shared?.clear()
    if (this.#term !== undefined) this.#reportLoss(this.#term, now)
    this.#term = this.#ballot = undefined
    this.#concludeAt = Infinity
    this.#nextBallotAt = this.#isRetiring ? Infinity : now + this.#jitterMs()
    if (mayHaveVotes && !keepsVotes) this.#release = { round: this.#round, token, copies: RELEASE_COPIES, sendAt: now }
    this.#transmitRelease(now)
  }

  #reportLoss({ token, expiry, wallExpiry }: Term, now: number): void {
    const { wallClock, emit } = this.#context
    const overdueMs = wallClock() - wallExpiry
    const byMs = overdueMs + (expiry - now)
    if (overdueMs >= 0 && now < expiry && byMs >= SUSPEND_MS) emit({ type: 'clock-jump', byMs })
    emit({ type: 'loss', token })
  }

  #transmitRelease(now: number): void {
    const { settings, request } = this.#context
    const release = this.#release
    if (release === undefined || now < release.sendAt) return
    for (const voter of settings.voters)
      request(voter, { round: release.round, action: 'release', token: release.token }, now)
    release.sendAt = now + RELEASE_INTERVAL_MS
    if (--release.copies === 0) this.#release = undefined
  }

  #jitterMs(): number {
    const { random, settings } = this.#context
    return 1 + fraction(random) * (Math.min(JITTER_MS, settings.leaseMs / 25) + this.#backoffMs)
  }
}
