import type { Ballot } from './ballot.ts'
import type { HolderReport, LeaseReply } from './codec.ts'
import type { LeaseNotice } from './commands.ts'
import { HolderHint, type KnownTerm } from './holder-hint.ts'
import { type LeaseSettings, TERM_SHARE } from './settings.ts'
import type { SharedTerm } from './shared-term.ts'

export interface FollowerContext {
  readonly settings: LeaseSettings
  /** Tells the service when the hint expires, even while it is blocked. */
  readonly shared: SharedTerm
  readonly wallClock: () => number
  /** Converts an instant to the service's clock, erring early. */
  readonly toServiceTime: (at: number) => number
  readonly emit: (notice: LeaseNotice) => void
}

/** Keeps `lease.holder`. It believes a voter's report only as far as it can tell that the report is recent. */
export class Follower {
  readonly hint: HolderHint
  readonly #context: FollowerContext
  /** The latest ballot that a voter has answered. */
  #answered: Ballot | undefined
  #shown: KnownTerm | undefined

  constructor(context: FollowerContext) {
    this.#context = context
    this.hint = new HolderHint(TERM_SHARE * context.settings.leaseMs, context.wallClock, (term) => this.#show(term))
  }

  /** `ballot` is the one that is open. */
  onReply(
    voter: string,
    { round, verdict, waitMs, holder }: LeaseReply,
    ballot: Ballot | undefined,
    now: number,
  ): void {
    const { voters, leaseMs } = this.#context.settings
    if (!voters.includes(voter) || round !== ballot?.proposal.round) return
    this.#answered = ballot
    // Only the voter's own vote shows how recent a renewal is.
    const vouchedMs = verdict === 'taken' ? waitMs - (1 - TERM_SHARE) * leaseMs : 0
    if (holder !== undefined) this.hint.take(holder, now, Math.min(vouchedMs, this.#trustMs(now)))
  }

  /** Nothing dates a notice, so it may begin or end a term, but not prolong or revive one. */
  onNotice(voter: string, holder: HolderReport, now: number): void {
    if (!this.#context.settings.voters.includes(voter)) return
    this.hint.take(holder, now, holder.token > this.hint.latestToken ? this.#trustMs(now) : 0)
  }

  /** What is left of a lease since this member sent a request that was answered. */
  #trustMs(now: number): number {
    if (this.#answered === undefined) return 0
    const { settings, wallClock } = this.#context
    return settings.leaseMs - Math.max(now - this.#answered.openedAt, wallClock() - this.#answered.openedAtWall)
  }

  #show(term: KnownTerm | undefined): void {
    const { shared, toServiceTime, emit } = this.#context
    const isChange = term?.token !== this.#shown?.token
    this.#shown = term
    if (isChange) shared.clear()
    if (term !== undefined) shared.write(term.token, toServiceTime(term.until), term.wallUntil)
    if (isChange) emit({ type: 'holder', holder: term && { name: term.name, token: term.token } })
  }
}
