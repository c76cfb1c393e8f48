/** Warns the operator about a peer that is set aside although its member answers, which no event would show. */
import type { Member } from '../../cluster/view/member.ts'
import type { Warnings } from '../../runtime/warnings.ts'
import type { Surroundings, Timer } from '../../runtime/surroundings.ts'
import type { Failure } from './attempt.ts'
import { isRefused, isUnanswered } from './blame.ts'
import { setAsideWarning, type Target } from './errors.ts'
import type { PoolPeer } from './types.ts'

export interface ReportContext {
  readonly surroundings: Pick<Surroundings, 'now' | 'timer'>
  readonly warnings: Pick<Warnings, 'warn'>
  /** Probes a member, and resolves with whether it has answered. */
  readonly answersProbe: (name: string) => Promise<boolean>
  readonly probeDelayMs: (name: string) => number
}

interface Reported extends Target {
  readonly member: Pick<Member<unknown>, 'state'>
}

interface Outage {
  readonly since: number
  latest: Failure
  /** Whether its member answered the latest probe. */
  hasAnswered: boolean
}

/** Each sign that the fault lasts offers the warning again, and {@link Warnings} limits the rate. An idle pool knows nothing new. */
export class SetAsideReport {
  readonly #context: ReportContext
  readonly #peer: Reported
  /** Undefined while the peer is healthy. */
  #outage: Outage | undefined
  #nextProbe: Timer | undefined

  constructor(context: ReportContext, peer: Reported) {
    this.#context = context
    this.#peer = peer
  }

  get setAside(): PoolPeer['setAside'] {
    const outage = this.#outage
    return outage && { forMs: this.#lengthOf(outage), cause: outage.latest.error }
  }

  /** It has been set aside, or has failed a trial. */
  onBackoff(failure: Failure): void {
    this.#outage ??= { since: this.#context.surroundings.now(), latest: failure, hasAnswered: false }
    this.#outage.latest = failure
    this.#probeSoon(failure)
  }

  /** Of any other try. */
  onFailure(failure: Failure): void {
    if (this.#outage === undefined) return
    this.#outage.latest = failure
    this.remind()
  }

  /** A check that returns false has no failure. Checks are frequent, so they cause a probe only until one is answered. */
  onFailedCheck(failure: Failure | undefined): void {
    if (this.#outage === undefined) return
    this.#outage.latest = failure ?? this.#outage.latest
    if (this.#outage.hasAnswered) this.remind()
    else this.#probeSoon(this.#outage.latest)
  }

  remind(): void {
    const outage = this.#outage
    const peer = this.#peer
    if (outage?.hasAnswered !== true || peer.member.state !== 'alive') return
    const about = JSON.stringify([peer.poolName, peer.name, peer.endpoint])
    this.#context.warnings.warn({ kind: 'pool-set-aside', about }, () => {
      const { latest } = outage
      return setAsideWarning(peer, {
        forMs: this.#lengthOf(outage),
        cause: latest.error,
        isUnanswered: isUnanswered(latest),
      })
    })
  }

  /** The peer has recovered, or gone. */
  cancel(): void {
    this.#outage = undefined
    this.#cancelProbe()
  }

  #probeSoon(failure: Failure): void {
    const { surroundings, probeDelayMs } = this.#context
    const delayMs = isRefused(failure) ? 0 : probeDelayMs(this.#peer.name)
    if (delayMs === 0) void this.#probe()
    else this.#nextProbe ??= surroundings.timer(delayMs, () => void this.#probe(), { unref: true })
  }

  #cancelProbe(): void {
    this.#nextProbe?.cancel()
    this.#nextProbe = undefined
  }

  /** The probe also speeds up the removal of a dead peer. */
  async #probe(): Promise<void> {
    this.#cancelProbe()
    const hasAnswered = await this.#context.answersProbe(this.#peer.name)
    if (this.#outage !== undefined) this.#outage.hasAnswered = hasAnswered
    this.remind()
  }

  #lengthOf({ since }: Outage): number {
    return Math.round(this.#context.surroundings.now() - since)
  }
}
