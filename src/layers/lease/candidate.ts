import { fraction, type Random } from '../../protocol/tools/random.ts'
import { Ballot, type RequestVote } from './ballot.ts'
import type { LeaseAction, LeaseReply } from './codec.ts'
import type { LeaseNotice } from './commands.ts'
import type { LeaseSettings } from './settings.ts'
import type { SharedTerm } from './shared-term.ts'

/** A term is shorter than its votes, because the holder's clock may run slower than a voter's. */
const TERM_SHARE = 0.9
const RENEWALS_PER_LEASE = 4

/** The range of a candidate's random delays, until a split vote widens it. */
const JITTER_MS = 40

/** A release is not acknowledged. If every copy is lost, the votes expire. */
const RELEASE_COPIES = 3
const RELEASE_INTERVAL_MS = 20

/** Consecutive ballots without a working majority before a warning. */
const WARN_AFTER_BALLOTS = 2

export interface CandidateContext {
  readonly settings: LeaseSettings
  readonly random: Random
  readonly wallClock: () => number
  /** Converts an instant to the service's clock, erring early. */
  readonly toServiceTime: (at: number) => number
  readonly request: RequestVote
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
  /** Defined during a candidacy. */
  #shared: SharedTerm | undefined
  #term: Term | undefined
  #ballot: Ballot | undefined
  #nextBallotAt = Infinity
  #release: { readonly round: number; copies: number; sendAt: number } | undefined
  #round = 0
  #highestToken = 0
  /** The voters that were free in the latest successful poll. */
  #expected: readonly string[] = []
  #backoffMs = 0
  #obstructedBallots = 0

  constructor(context: CandidateContext) {
    this.#context = context
  }

  get dueAt(): number {
    return Math.min(
      this.#ballot?.dueAt ?? this.#nextBallotAt,
      this.#term?.expiry ?? Infinity,
      this.#release?.sendAt ?? Infinity,
    )
  }

  campaign(shared: SharedTerm, now: number): void {
    this.#stepDown(now)
    this.#shared = shared
  }

  withdraw(now: number): void {
    this.#stepDown(now)
    this.#shared = undefined
    this.#nextBallotAt = Infinity
  }

  expire(token: number, now: number): void {
    if (this.#term?.token === token) this.#stepDown(now)
  }

  duties(now: number): void {
    this.#checkExpiry(now)
    this.#transmitRelease(now)
    if (this.#ballot !== undefined && now >= this.#ballot.deadline) this.#onFailed(this.#ballot, now)
    if (this.#ballot !== undefined) this.#ballot.transmit(this.#context.request, now)
    else if (now >= this.#nextBallotAt)
      this.#open(this.#term === undefined ? 'poll' : 'renew', this.#term?.token ?? 0, now)
  }

  onReply(voter: string, reply: LeaseReply, now: number): void {
    this.#checkExpiry(now)
    const ballot = this.#ballot
    if (!ballot?.record(voter, reply, now)) return
    this.#highestToken = Math.max(this.#highestToken, reply.token)
    if (ballot.isWon) return ballot.proposal.action === 'poll' ? this.#acquire(ballot, now) : this.#hold(ballot, now)
    if (ballot.proposal.action !== 'acquire') return
    if (ballot.isLost) return this.#onFailed(ballot, now)
    // A rival came between. The deciding voter may be down, so it gets only one more round trip.
    const isContested = this.#expected.includes(voter) && (reply.verdict === 'taken' || reply.verdict === 'stale')
    if (isContested) ballot.deadline = Math.min(ballot.deadline, now + (now - ballot.openedAt) + this.#jitterMs())
  }

  onVacancy(voter: string, now: number): void {
    this.#ballot?.onVacancy(voter, now)
  }

  #open(action: LeaseAction, token: number, now: number): void {
    const { settings, wallClock, request } = this.#context
    const jitterMs = action === 'poll' ? this.#jitterMs() : 0
    this.#ballot = new Ballot(settings, { round: ++this.#round, action, token }, jitterMs, now, wallClock())
    this.#ballot.transmit(request, now)
  }

  #acquire(poll: Ballot, now: number): void {
    this.#expected = poll.supporters
    if (this.#highestToken < Number.MAX_SAFE_INTEGER) this.#open('acquire', ++this.#highestToken, now)
  }

  /** The term counts from the first request, since no vote can be older than that. */
  #hold({ proposal: { action, token }, openedAt, openedAtWall }: Ballot, now: number): void {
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
    this.#nextBallotAt = Math.max(now, openedAt + leaseMs / RENEWALS_PER_LEASE)
    this.#backoffMs = 0
    this.#obstructedBallots = 0
    if (action === 'acquire') emit({ type: 'gain', token })
  }

  #onFailed({ proposal, obstacles, openedAt }: Ballot, now: number): void {
    const { settings, emit } = this.#context
    if (obstacles === undefined) this.#obstructedBallots = 0
    else if (++this.#obstructedBallots >= WARN_AFTER_BALLOTS) emit({ type: 'no-majority', obstacles })
    if (proposal.action === 'acquire') {
      this.#backoffMs = Math.min(2 * Math.max(this.#backoffMs, now - openedAt, 1), settings.leaseMs / 2)
      return this.#stepDown(now)
    }
    this.#backoffMs = 0
    this.#ballot = undefined
    this.#nextBallotAt = now
  }

  #hasExpired({ expiry, wallExpiry }: Term, now: number): boolean {
    return now >= expiry || this.#context.wallClock() >= wallExpiry
  }

  /** An expired term is never renewed: another member may have held the lease since. */
  #checkExpiry(now: number): void {
    if (this.#term !== undefined && this.#hasExpired(this.#term, now)) this.#stepDown(now)
  }

  /** Stops holding and counting replies, and only then returns the votes. */
  #stepDown(now: number): void {
    const mayHaveVotes = this.#term !== undefined || this.#ballot?.proposal.action === 'acquire'
    this.#shared?.clear()
    if (this.#term !== undefined) this.#context.emit({ type: 'loss', token: this.#term.token })
    this.#term = this.#ballot = undefined
    this.#nextBallotAt = now + this.#jitterMs()
    if (mayHaveVotes) this.#release = { round: this.#round, copies: RELEASE_COPIES, sendAt: now }
    this.#transmitRelease(now)
  }

  #transmitRelease(now: number): void {
    const { settings, request } = this.#context
    const release = this.#release
    if (release === undefined || now < release.sendAt) return
    for (const voter of settings.voters) request(voter, { round: release.round, action: 'release', token: 0 }, now)
    release.sendAt = now + RELEASE_INTERVAL_MS
    if (--release.copies === 0) this.#release = undefined
  }

  #jitterMs(): number {
    const { random, settings } = this.#context
    return 1 + fraction(random) * (Math.min(JITTER_MS, settings.leaseMs / 25) + this.#backoffMs)
  }
}
