import { isSameProcess } from '../../protocol/members/rules.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import type { Claim, Instance, Life } from '../../protocol/types.ts'
import type { HolderReport, LeaseMessage, LeaseRequest, LeaseVerdict } from './codec.ts'
import type { LeaseNotice } from './commands.ts'
import { HolderHint } from './holder-hint.ts'
import { type LeaseSettings, TERM_SHARE } from './settings.ts'
import { TokenRecord } from './token-record.ts'

/** Enough for a quick handover, and few enough that they rarely split the vote. */
const WAITERS_LIMIT = 8

/** Those beyond it learn of a new holder at their next poll. */
const FOLLOWERS_LIMIT = 1024

/** One would do, but it may withdraw before the others poll again. */
const JOBS_LIMIT = 8

export interface VoterContext {
  readonly settings: LeaseSettings
  /** This member's own, which also takes the reports of other voters. */
  readonly hint: HolderHint
  readonly wallClock: () => number
  readonly send: (to: string, message: LeaseMessage) => void
  readonly emit: (notice: LeaseNotice) => void
}

interface Poller {
  readonly instance: Instance
  readonly isWatching: boolean
  readonly polledAt: number
}

interface Vote {
  readonly candidate: Claim
  readonly request: LeaseRequest
  expiry: number
  isReturned: boolean
}

/** Gives its vote to one process at a time, for `leaseMs` from that process's latest request. */
export class Voter {
  readonly #context: VoterContext
  readonly #record: TokenRecord | undefined
  /** By then, any vote that an earlier instance of this voter gave has expired. */
  readonly #readyAt: number
  /** The latest refused candidates. Key: name. */
  readonly #waiters = new BoundedMap<string, Instance>(WAITERS_LIMIT)
  /** Those who have polled, and are told of each new term. Key: name. */
  readonly #followers = new BoundedMap<string, Poller>(FOLLOWERS_LIMIT)
  /** The latest candidates that have polled with a job. Key: name. Value: when. */
  readonly #jobs = new BoundedMap<string, number>(JOBS_LIMIT)
  /** Only what the holder itself has sent is passed on: a report of a report would gain its time in transit. */
  readonly #witnessed: HolderHint
  #vote: Vote | undefined
  /** A member that has other settings, and holds a term or is about to. */
  #rival: { readonly instance: Instance; readonly until: number } | undefined
  /** The latest news that the followers got. */
  #told: HolderReport | undefined
  #isVoting = false
  #highestToken = 0
  #hasTokenFloor = false

  constructor(context: VoterContext, hasStore: boolean, now: number) {
    const { leaseMs } = context.settings
    this.#context = context
    this.#readyAt = now + leaseMs
    this.#witnessed = new HolderHint(TERM_SHARE * leaseMs, context.wallClock)
    this.#record = hasStore ? new TokenRecord(context.emit, leaseMs / 4) : undefined
    this.#record?.ensure(0, now)
  }

  /** When {@link Voter.duties} must be called. */
  get dueAt(): number {
    return this.#isVoting ? Infinity : Math.max(this.#readyAt, this.#record?.loadAt ?? 0)
  }

  duties(now: number): void {
    if (now < this.dueAt || this.#record?.ensure(0, now) !== undefined) return
    this.#isVoting = true
    this.#context.emit({ type: 'voting' })
  }

  /** Notes a request under other settings. Returns for how long a term under this voter's may last. */
  onMismatch({ instance }: Claim, { action }: LeaseRequest, now: number): number {
    if (action === 'acquire' || action === 'renew')
      this.#rival = { instance, until: now + this.#context.settings.leaseMs }
    else if (action === 'release' && this.#rival?.instance === instance) this.#rival = undefined
    return Math.ceil(Math.max(0, (this.#vote?.expiry ?? now) - now))
  }

  onRequest(candidate: Claim, request: LeaseRequest, now: number): void {
    const own = this.#voteOf(candidate, request)
    if (own !== undefined && request.round < own.request.round) return
    if (own?.isReturned && request.round === own.request.round) return
    this.#track(candidate, request, now)
    this.#trackJob(candidate, request, now)
    if (request.action !== 'release') this.#reply(candidate, request, this.#decide(candidate, request, own, now), now)
    else if (own !== undefined) this.#takeBack(own, now)
  }

  onStored(token: number | undefined, now: number): void {
    this.#record?.onStored(token, now)
    this.#raise(token ?? 0)
    if (this.#vote === undefined || now >= this.#vote.expiry) return
    const { candidate, request } = this.#vote
    this.#reply(candidate, request, this.#grantOnceSaved(request, now), now)
  }

  /** Only a holder renews, so a renewal proves a term, whoever has this voter's vote. */
  #track({ name, instance }: Claim, { action, token, isWatching = false }: LeaseRequest, now: number): void {
    const hints = [this.#witnessed, this.#context.hint]
    if (action === 'poll') this.#followers.set(name, { instance, isWatching, polledAt: now })
    else if (action === 'release') for (const hint of hints) hint.end(token, now)
    else if (action === 'renew') {
      this.#followers.delete(name)
      for (const hint of hints) hint.take({ name, token, remainingMs: Infinity }, now)
    }
    if (action !== 'poll') this.#tellFollowers(now)
  }

  /** A candidate waits with its job until it polls without one, or holds the lease. */
  #trackJob({ name }: Claim, { action, hasJob }: LeaseRequest, now: number): void {
    if (action === 'poll' || action === 'renew') this.#jobs.delete(name)
    if (hasJob === true) this.#jobs.set(name, now)
  }

  #isWantedByOther(name: string, now: number): boolean {
    const { leaseMs } = this.#context.settings
    for (const [other, polledAt] of this.#jobs) if (other !== name && now - polledAt < leaseMs) return true
    return false
  }

  /** Tells them once that a term has begun, and once that it has been released. */
  #tellFollowers(now: number): void {
    const { settings } = this.#context
    const report = this.#witnessed.report(now)
    if (report === undefined) return
    const isKnown = report.token === this.#told?.token && (report.remainingMs > 0 || this.#told.remainingMs === 0)
    if (isKnown) return
    this.#told = report
    for (const [name, { instance, isWatching, polledAt }] of this.#followers) {
      if (now - polledAt > settings.leaseMs) this.#followers.delete(name)
      // Candidates would all poll at the end of a term, so only the waiters among them are told of that.
      else if (report.remainingMs > 0 || isWatching) this.#notify(name, instance, report)
    }
  }

  #notify(name: string, targetInstance: Instance, holder: HolderReport | undefined): void {
    const { send, settings } = this.#context
    send(name, { kind: 'lease-vacancy', targetInstance, lease: settings.name, holder })
  }

  /** A vote passes to a new instance of the same process, whose rounds continue. Those of a restored snapshot do not. */
  #voteOf(candidate: Claim, { round }: LeaseRequest): Vote | undefined {
    const vote = this.#vote
    if (vote === undefined || vote.candidate.instance === candidate.instance) return vote
    return isSameProcess(vote.candidate, candidate) && round >= vote.request.round ? vote : undefined
  }

  /** `own` is the latest vote, if it went to this candidate. */
  #decide(candidate: Claim, request: LeaseRequest, own: Vote | undefined, now: number): LeaseVerdict {
    const notLoaded = this.#record?.ensure(0, now)
    if (now < this.#readyAt) return 'starting'
    if (notLoaded !== undefined) return notLoaded
    // Tokens rise more slowly than time, so the wall clock stands in for those that an earlier instance knew.
    if (!this.#hasTokenFloor) this.#raise(Math.floor(this.#context.wallClock()))
    this.#hasTokenFloor = true
    if (own === undefined && now < (this.#vote?.expiry ?? now)) return 'taken'
    if (request.action !== 'renew' && now < (this.#rival?.until ?? now)) return 'taken'
    if (request.action === 'poll') return 'granted'
    const isNewToken = request.action === 'acquire' && request.round !== own?.request.round
    if (isNewToken && request.token <= this.#highestToken) return 'stale'
    this.#raise(request.token)
    this.#vote = { candidate, request, expiry: now + this.#context.settings.leaseMs, isReturned: false }
    return this.#grantOnceSaved(request, now)
  }

  #grantOnceSaved({ token }: LeaseRequest, now: number): LeaseVerdict {
    return this.#record?.ensure(token, now) ?? 'granted'
  }

  #raise(token: number): void {
    this.#highestToken = Math.max(this.#highestToken, token)
  }

  #reply(
    { name, instance }: Life,
    { lease, round, isWatching, hasJob }: LeaseRequest,
    verdict: LeaseVerdict,
    now: number,
  ): void {
    const isWaiting = verdict === 'starting' || verdict === 'taken'
    const freeAt = Math.max(this.#vote?.expiry ?? this.#readyAt, this.#rival?.until ?? 0)
    const waitMs = isWaiting ? Math.ceil(freeAt - now) : 0
    const holder = this.#witnessed.report(now)
    const token = this.#highestToken
    const isWanted = this.#isWantedByOther(name, now)
    this.#context.send(name, {
      kind: 'lease-reply',
      targetInstance: instance,
      lease,
      round,
      verdict,
      token,
      waitMs,
      holder,
      isWanted,
    })
    this.#waiters.delete(name)
    // Many candidates without a job must not displace one that has it.
    const hasRoom = hasJob === true || !isWanted || this.#waiters.size < WAITERS_LIMIT
    if (isWaiting && isWatching !== true && hasRoom) this.#waiters.set(name, instance)
  }

  #takeBack(vote: Vote, now: number): void {
    vote.expiry = now
    vote.isReturned = true
    const report = this.#witnessed.report(now)
    // Beside a live term, this vote was a loser's, and its return must still make the waiters ask again.
    const ended = report?.remainingMs === 0 ? report : undefined
    for (const [name, instance] of this.#waiters) this.#notify(name, instance, ended)
    this.#waiters.clear()
  }
}
