import { isSameProcess } from '../../protocol/members/rules.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import type { Claim, Instance, Life } from '../../protocol/types.ts'
import type { LeaseMessage, LeaseRequest, LeaseVerdict } from './codec.ts'
import type { LeaseNotice } from './commands.ts'
import type { LeaseSettings } from './settings.ts'
import { TokenRecord } from './token-record.ts'

/** Enough for a quick handover, and few enough that they rarely split the vote. */
const WAITERS_LIMIT = 8

export interface VoterContext {
  readonly settings: LeaseSettings
  readonly wallClock: () => number
  readonly send: (to: string, message: LeaseMessage) => void
  readonly emit: (notice: LeaseNotice) => void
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
  #vote: Vote | undefined
  #highestToken = 0
  #hasTokenFloor = false

  constructor(context: VoterContext, hasStore: boolean, now: number) {
    const { leaseMs } = context.settings
    this.#context = context
    this.#readyAt = now + leaseMs
    this.#record = hasStore ? new TokenRecord(context.emit, leaseMs / 4) : undefined
    this.#record?.ensure(0, now)
  }

  onRequest(candidate: Claim, request: LeaseRequest, now: number): void {
    const own = this.#voteOf(candidate, request)
    if (own !== undefined && request.round < own.request.round) return
    if (own?.isReturned && request.round === own.request.round) return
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

  #reply({ name, instance }: Life, { lease, round }: LeaseRequest, verdict: LeaseVerdict, now: number): void {
    const isWaiting = verdict === 'starting' || verdict === 'taken'
    const waitMs = isWaiting ? Math.ceil((this.#vote?.expiry ?? this.#readyAt) - now) : 0
    const token = this.#highestToken
    this.#context.send(name, { kind: 'lease-reply', targetInstance: instance, lease, round, verdict, token, waitMs })
    this.#waiters.delete(name)
    if (isWaiting) this.#waiters.set(name, instance)
  }

  #takeBack(vote: Vote, now: number): void {
    const { send, settings } = this.#context
    vote.expiry = now
    vote.isReturned = true
    for (const [name, targetInstance] of this.#waiters)
      send(name, { kind: 'lease-vacancy', targetInstance, lease: settings.name })
    this.#waiters.clear()
  }
}
