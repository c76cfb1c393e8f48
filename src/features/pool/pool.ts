/**
 * One pool: takes each call through its tries, and applies what concerns all peers.
 *
 * | Question                             | File                                         |
 * |--------------------------------------|----------------------------------------------|
 * | Which peers are there?               | roster.ts                                    |
 * | Which of them gets a try?            | balancer.ts                                  |
 * | When does the try end?               | attempt.ts                                   |
 * | What does that say about the peer?   | peer.ts, blame.ts, health.ts                 |
 * | Is it worse than the others?         | track-record.ts, comparison.ts               |
 * | Can they do without it?              | comparison.ts, capacity.ts                   |
 * | When does it get a trial?            | trial-timer.ts                               |
 * | Who is told?                         | set-aside-report.ts, errors.ts, secrets.ts   |
 * | May the call go on to another?       | here, retry-budget.ts                        |
 * | When is a client opened and closed?  | clients.ts, shared-client.ts, lazy-client.ts |
 */
import { withCaller } from '../../cluster/client/caller.ts'
import { atOnce } from '../../input/checks.ts'
import type { MemberEvent, View } from '../../cluster/view/view.ts'
import { hashText } from '../../protocol/tools/hash.ts'
import { ownersOf } from '../../cluster/view/choices.ts'
import type { RollcallError } from '../../errors.ts'
import type { Failure } from './attempt.ts'
import { Balancer } from './balancer.ts'
import { Comparison } from './comparison.ts'
import {
  budgetWarning,
  callbackWarning,
  closedPoolError,
  emptyPoolError,
  goneError,
  guarded,
  keptPeerWarning,
} from './errors.ts'
import { type PoolSettings, runSettings, type RunSettings } from './options.ts'
import { type Call, type Peer, type PeerContext, RANKS, type SharedContext, type TryOutcome } from './peer.ts'
import { probeDelayMs } from './probe-delay.ts'
import { RetryBudget } from './retry-budget.ts'
import { Roster } from './roster.ts'
import type { PoolPeer, PoolRunOptions } from './types.ts'

const TRIES_LIMIT = 3

export interface PoolContext<M> extends Omit<SharedContext, 'probeDelayMs'> {
  readonly view: Pick<View<M>, 'self' | 'size' | 'currentPeers'>
  readonly probeIntervalMs: number
}

export class PeerPool<M, Client> {
  readonly #name: string | undefined
  readonly #view: PoolContext<M>['view']
  readonly #context: PeerContext<M, Client>
  readonly #roster: Roster<M, Client>
  readonly #balancer: Balancer<Peer<M, Client>>
  /** Bound: the peers. */
  readonly #spares = new Set<Peer<M, Client>>()
  readonly #budget = new RetryBudget()
  #openCalls = 0
  #isClosed = false
  #clusterError: RollcallError | undefined

  constructor(context: PoolContext<M>, settings: PoolSettings<M, Client>) {
    this.#name = settings.name
    this.#view = context.view
    this.#context = {
      ...context,
      settings,
      comparison: new Comparison(),
      probeDelayMs: (name) => probeDelayMs(context.view.self.name, name, context.view.size, context.probeIntervalMs),
      onCallbackError: (callback, subject, cause) =>
        context.warnings.warn({ kind: `pool-${callback}`, about: JSON.stringify([settings.name, subject.name]) }, () =>
          callbackWarning(settings.name, callback, subject, cause),
        ),
      onChange: (peer) => this.#onChange(peer),
      onFailedTrial: (peer) => this.#roster.onFailedTrial(peer),
      onRecovery: (peer) => this.#onRecovery(peer),
    }
    this.#balancer = new Balancer(RANKS, hashText(context.view.self.instance))
    this.#roster = new Roster(this.#context, (peer) => {
      this.#balancer.delete(peer)
      this.#spares.delete(peer)
    })
    for (const member of context.view.currentPeers().values()) this.#roster.follow(member)
  }

  get size(): number {
    return this.#roster.size
  }

  /** A kept peer that has crashed may get no trial, and would count until its time is up. */
  get setAside(): number {
    return this.#roster.peers.filter(({ isListed, isSetAside }) => isListed && isSetAside).length
  }

  peers(): PoolPeer<M>[] {
    return this.#roster.peers.sort((one, other) => (one.name < other.name ? -1 : 1)).map(({ snapshot }) => snapshot)
  }

  onEvent(event: MemberEvent<M>): void {
    this.#roster.onEvent(event)
  }

  async run<Result>(call: Call<M, Client, Result>, options?: PoolRunOptions): Promise<Awaited<Result>> {
    const settings = runSettings(this.#name, call, options)
    if (this.#isClosed) throw closedPoolError(this.#name, this.#clusterError)
    settings.signal?.throwIfAborted()
    this.#context.counters.calls++
    this.#budget.onCall(this.#openCalls++)
    try {
      return (await this.#tryPeers(call, settings)) as Awaited<Result>
    } catch (error) {
      throw withCaller(error, settings.signal)
    } finally {
      this.#openCalls--
    }
  }

  /** `clusterError` is given if the end of the cluster closes it. */
  close(clusterError?: RollcallError): Promise<void> {
    this.#isClosed = true
    this.#clusterError ??= clusterError
    return this.#roster.close()
  }

  async #tryPeers<Result>(call: Call<M, Client, Result>, settings: RunSettings): Promise<Result> {
    const { key, timeoutMs = this.#context.settings.timeoutMs, signal } = settings
    const tried: Peer<M, Client>[] = []
    let failure: (Failure & TryOutcome<Result>) | undefined
    let isCharged = false
    while (tried.length < TRIES_LIMIT) {
      signal?.throwIfAborted()
      const peer = this.#choose(key, tried)
      if (peer === undefined || (isCharged && !this.#takeRetry())) break
      if (failure !== undefined) this.#context.counters.retries++
      if (failure?.isBlamed === true) tried[0]?.record.onRetry(this.#context.surroundings.now())
      tried.push(peer)

      let wasRemoved = false
      // The removal may be a false positive, so a call that has nowhere to go waits, but not for ever.
      const shouldWithdraw = (error: unknown, isFinal: boolean): boolean => {
        wasRemoved ||= isFinal
        return (this.#hasNext(tried) || (isFinal && timeoutMs === Infinity)) && this.#mayRepeat(settings, error, peer)
      }
      const trying = peer.try(call, { key, isFirst: failure === undefined, timeoutMs, signal, shouldWithdraw })
      if (!peer.isListed) this.#warnOfKept(peer)
      const outcome = await trying
      if (this.#context.comparison.countTry(outcome.ending === 'returned', this.#roster.size)) this.#compare()
      if (outcome.ending === 'returned') return outcome.result
      failure = wasRemoved ? this.#afterRemoval(settings, outcome, peer) : outcome
      if (!this.#allowsRetry(settings, failure, peer)) break
      // Moving on from a peer that has gone, or that was never called, repeats no work.
      isCharged = failure.hasBegun && failure.ending !== 'withdrawn' && !peer.isRetired
    }
    if (failure?.ending !== 'aborted' || failure.isBlamed === true) this.#context.counters.rejected++
    if (failure !== undefined && this.#isLostByFirst(tried, failure))
      tried[0]?.record.onLoss(this.#context.surroundings.now())
    throw failure === undefined ? emptyPoolError(this.#name, this.#view.currentPeers().size) : failure.error
  }

  /** A comparison must not overload the better peers, so a spare one takes the calls that they are not known to handle. */
  #choose(key: RunSettings['key'], tried: readonly Peer<M, Client>[]): Peer<M, Client> | undefined {
    const chosen = this.#balancer.choose(key, tried)
    if (this.#spares.size === 0 || chosen === undefined) return chosen
    // A full peer still gets its own keys, so one that has been overloaded must keep room for them.
    if (!chosen.isFull && (key === undefined || !chosen.wasOverloaded)) return chosen
    const spares = [...this.#spares].filter((spare) => !tried.includes(spare) && spare.canRelieve(chosen))
    if (key === undefined) return spares[0] ?? chosen
    // A spare peer takes back only its own keys.
    return ownersOf([chosen, ...spares], key, { weight: ({ weight }) => weight })[0]
  }

  #onChange(peer: Peer<M, Client>): void {
    this.#balancer.set(peer, peer.standing)
    if (peer.isSpare) this.#spares.add(peer)
    else this.#spares.delete(peer)
  }

  /** Whether a better first peer could have saved the call. One that a good peer has failed too may fail anywhere. */
  #isLostByFirst([, ...others]: readonly Peer<M, Client>[], last: TryOutcome<unknown>): boolean {
    if (others.length === 0) return last.isBlamed === true
    return last.ending === 'aborted' || !others.some(({ record }) => this.#context.comparison.isAmongBest(record))
  }

  #hasNext(tried: readonly Peer<M, Client>[]): boolean {
    return tried.length < TRIES_LIMIT && this.#roster.hasListed((peer) => !tried.includes(peer))
  }

  /** A repeatable try that has failed at a removed peer ends as if it had not waited, so that the caller's fallback runs. */
  #afterRemoval(settings: RunSettings, failure: Failure, peer: Peer<M, Client>): Failure {
    const { ending, error: cause } = failure
    if (ending === 'aborted' || ending === 'withdrawn') return failure
    if (ending === 'threw' && !this.#mayRepeat(settings, cause, peer)) return failure
    const error = goneError(peer, { cause })
    return this.#mayRepeat(settings, error, peer) ? { ...failure, ending: 'withdrawn', error } : failure
  }

  /** No error shows that nothing was sent: a refused connection may follow a redirect. Only the caller can allow a repetition. */
  #allowsRetry(settings: RunSettings, { ending, error, hasBegun }: Failure, peer: Peer<M, Client>): boolean {
    if (ending === 'aborted') return false
    // A try is withdrawn only if it may be repeated.
    return ending === 'withdrawn' || !hasBegun || this.#mayRepeat(settings, error, peer)
  }

  #mayRepeat({ retry = false }: RunSettings, error: unknown, peer: Peer<M, Client>): boolean {
    if (typeof retry === 'boolean') return retry
    return Boolean(guarded(this.#context, 'retry', peer, () => atOnce(retry(error), 'retry')))
  }

  #takeRetry(): boolean {
    if (this.#budget.take()) return true
    this.#context.warnings.warn({ kind: 'pool-budget', about: this.#name ?? '' }, () => budgetWarning(this.#name))
    return false
  }

  #warnOfKept(peer: Peer<M, Client>): void {
    const { warnings, settings } = this.#context
    warnings.warn({ kind: 'pool-kept', about: this.#name ?? '' }, () => keptPeerWarning(peer, settings.keepFailedMs))
  }

  #compare(): void {
    const { peers } = this.#roster
    const now = this.#context.surroundings.now()
    this.#context.comparison.update(peers, now)
    for (const peer of peers) peer.review(now)
  }

  /** Peers that have all failed together probably recover together, and the first must not get all their calls. */
  #onRecovery(first: Peer<M, Client>): void {
    if (this.#roster.hasListed((peer) => peer !== first && !peer.isSetAside)) return
    for (const peer of this.#roster.peers) peer.endBackoff()
  }
}
