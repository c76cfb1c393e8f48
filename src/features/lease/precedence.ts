import type { Ballot } from './ballot.ts'
import type { LeaseReply } from './codec.ts'
import type { LeaseSettings } from './settings.ts'

/** A candidate polls twice a lease, so a voter's word lasts until its next reply. */
const TRUST_SHARE = 3 / 4

/** Lets a member with a job go before one without. It only ever makes a member abstain, so it has no bearing on safety. */
export class Precedence {
  hasJob = false
  readonly #settings: LeaseSettings
  /** The voters that know of another member with a job. Value: until when that counts. Bound: the voters. */
  readonly #wantedUntil = new Map<string, number>()
  #reachesMajority = false

  constructor(settings: LeaseSettings) {
    this.#settings = settings
  }

  /** A member that could not win must not keep the others from the lease. */
  get claimsLease(): boolean {
    return this.hasJob && this.#reachesMajority
  }

  mustYield(now: number): boolean {
    return !this.hasJob && this.#wantedUntil.values().some((until) => now < until)
  }

  /** A reply counts even after its ballot, since the slowest voter may be the only one that knows. */
  onReply(voter: string, { isWanted }: LeaseReply, now: number): void {
    const { voters, leaseMs } = this.#settings
    if (isWanted === true && voters.includes(voter)) this.#wantedUntil.set(voter, now + TRUST_SHARE * leaseMs)
    else this.#wantedUntil.delete(voter)
  }

  onBallotEnded({ obstacles, isOpposed }: Ballot): void {
    this.#reachesMajority = obstacles === undefined && !isOpposed
  }
}
