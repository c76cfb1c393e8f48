/** Decides whether a claim may reach the member table, whether it came as gossip or on a list. */
import type { Counters } from '../counters.ts'
import type { Detector } from '../detection/detector.ts'
import type { ProofOfLife } from '../detection/proof-of-life.ts'
import { TokenBucket } from '../tools/bucket.ts'
import { type Address, type Claim, type Incarnation, type Instant, sameAddress } from '../types.ts'
import { saysLiving } from './precedence.ts'
import { isSameProcess, type MemberRules } from './rules.ts'
import type { Entry, MemberTable } from './table.ts'

/**
 * Incarnations are clock times, so one that is further ahead of this member's clock than this is forged. Whoever is overruled by a
 * lower one can rise above it a moment later, so no number that an attacker chooses is final. A clock that was never set
 * is 56 years behind.
 */
export const MOST_AHEAD_MS: number = 100 * 365.25 * 24 * 60 * 60 * 1000

/**
 * Instances a second that are taken from another's list though they do not answer this member: others may reach them. Each is probed from
 * then on, and a list can be forged.
 */
export const UNREACHED_PER_SECOND = 0.2
export const UNREACHED_AT_ONCE = 3

export type Decision =
  | 'reject'
  | 'accept'
  /** Its subject failed address validation here, but is on a peer's list. It must not be gossiped. */
  | 'accept-unreached'
  /** Its subject must first reply at the claimed address. */
  | 'validate'
  /** The same, and its incarnation is implausibly high, so nobody else can vouch for it. */
  | 'validate-ahead'
  /** The same, for the source of a list that claims another address than the one it replied at. */
  | 'validate-source'

/** The list that a claim is on. */
export interface ListOrigin {
  readonly name: string
  readonly address: Address
  /** Its new instances need no address validation, as when joining. */
  readonly isTrusted: boolean
}

export interface AdmissionParts {
  readonly members: MemberTable
  readonly memberRules: Pick<MemberRules, 'self'>
  readonly proofs: Pick<ProofOfLife, 'isWanted' | 'isSilent' | 'isBelieved'>
  readonly detector: Pick<Detector, 'helpers'>
  readonly counters: Counters
  readonly accepts?: ((claim: Claim) => boolean) | undefined
}

export class Admission {
  readonly #parts: AdmissionParts
  /** This member's clock when `now` was 0. */
  readonly #clockMs: number
  readonly #unreached: TokenBucket

  constructor(parts: AdmissionParts, now: Instant) {
    this.#parts = parts
    this.#clockMs = parts.memberRules.self.incarnation - now
    this.#unreached = new TokenBucket(UNREACHED_PER_SECOND, UNREACHED_AT_ONCE, now)
  }

  /** `sender` is defined if the claim came from a member at its listed address. */
  decide(claim: Claim, sender: Entry | undefined, now: Instant, list?: ListOrigin): Decision {
    if (!this.#accepts(claim, now)) return 'reject'
    const { proofs, detector } = this.#parts
    const held = this.#heldFor(claim, now)
    const isSourceElsewhere = claim.name === list?.name && !sameAddress(claim.address, list.address)
    if (isSourceElsewhere && proofs.isWanted(claim, held)) return 'validate-source'
    if (this.#isAhead(claim, now)) return proofs.isWanted(claim, held, true) ? 'validate-ahead' : 'accept'
    if (list?.isTrusted || !proofs.isWanted(claim, held) || this.#takesWord(claim, held, sender)) return 'accept'
    if (sender !== undefined && isRenewal(claim, held)) return 'accept'
    if (list === undefined || !proofs.isSilent(claim, now) || !this.#unreached.take(now)) return 'validate'
    detector.helpers.remember(claim.name, list.name)
    return 'accept-unreached'
  }

  /**
   * Further ahead of this member's clock than any clock is: it was made up, or says of its own life that it is above such a claim. What
   * that life has confirmed here once is not: others must be able to say how it ended.
   */
  #isAhead({ name, instance, incarnation }: Claim, now: Instant): boolean {
    if (!this.#isBeyondClocks(incarnation, 1, now)) return false
    const held = this.#parts.members.get(name)?.claim
    return held?.instance !== instance || incarnation > held.incarnation
  }

  #isBeyondClocks(incarnation: Incarnation, spans: number, now: Instant): boolean {
    return incarnation > this.#clockMs + now + spans * MOST_AHEAD_MS
  }

  #accepts(claim: Claim, now: Instant): boolean {
    if (this.#isAhead(claim, now) && this.#isBeyondClocks(claim.incarnation, this.#spansFor(claim), now)) {
      this.#parts.counters.claimsAhead++
      return false
    }
    // Whatever address is allowed: of what is said about this member it must hear, or it could not refute it.
    return claim.name === this.#parts.members.self || this.#parts.accepts?.(claim) !== false
  }

  /**
   * Twice as far where it is about this member: one whose clock is behind that of others must still rise above what they believe. Three
   * times where it says that a life goes on, as that one's clock may be ahead; but not where it would take a member's name, as that member
   * could not rise above it.
   */
  #spansFor(claim: Claim): number {
    if (claim.name === this.#parts.members.self) return 2
    if (!saysLiving(claim)) return 1
    const held = this.#parts.members.get(claim.name)
    return held !== undefined && held.verdict !== 'gone' && held.claim.instance !== claim.instance ? 2 : 3
  }

  /**
   * What is held of the claim's name. Whoever has the name next need not rise above a life that was further ahead than any clock and is gone:
   * it may not even believe how far. Nobody can bring that life back but itself, as it would be asked.
   */
  #heldFor({ name, instance }: Claim, now: Instant): Entry | undefined {
    const held = this.#parts.members.get(name)
    if (
      held?.verdict !== 'gone' ||
      held.claim.instance === instance ||
      !this.#isBeyondClocks(held.claim.incarnation, 1, now)
    )
      return held
    this.#parts.members.forgetGone(held)
    return undefined
  }

  /** Whether an instance is back on that member's word (V6). If so, this member may reach it only with that one's help. */
  #takesWord(claim: Claim, held: Entry | undefined, teller: Entry | undefined): boolean {
    const { proofs, detector } = this.#parts
    if (teller === undefined || !proofs.isBelieved(claim, held, teller)) return false
    detector.helpers.remember(claim.name, teller.name)
    return true
  }
}

/** A listed process keeps its validated address when it renews its instance. Its direct link may be broken by now. */
function isRenewal(claim: Claim, held: Entry | undefined): boolean {
  return held?.shown !== undefined && held.verdict !== 'gone' && isSameProcess(held.shown, claim)
}
