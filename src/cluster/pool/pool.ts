/**
 * One pool: follows the members, and takes each call through its tries.
 *
 * | Question                             | File                     |
 * |--------------------------------------|--------------------------|
 * | Which peer gets a try?               | balancer.ts              |
 * | When does the try end?               | attempt.ts               |
 * | What does that say about the peer?   | health.ts, peer.ts       |
 * | May the call go on to another?       | here, retry-budget.ts    |
 * | When is a client opened and closed?  | lazy-client.ts, peer.ts  |
 */
import { atOnce } from '../../checks.ts'
import type { Member } from '../../client/member.ts'
import type { MemberEvent, View } from '../../client/view.ts'
import { hashText } from '../../protocol/tools/hash.ts'
import type { Failure } from './attempt.ts'
import { Balancer } from './balancer.ts'
import {
  budgetWarning,
  type Callback,
  callbackWarning,
  closedPoolError,
  emptyPoolError,
  wrongResult,
} from './errors.ts'
import { type PoolSettings, runSettings, type RunSettings } from './options.ts'
import { type Call, Peer, type PeerContext, RANKS, type Retirement, type TryOptions } from './peer.ts'
import { RetryBudget } from './retry-budget.ts'
import type { PoolRunOptions } from './types.ts'

const TRIES_LIMIT = 3

export interface PoolContext<M> extends Omit<PeerContext<M, unknown>, 'settings' | 'onCallbackError' | 'onChange'> {
  readonly view: Pick<View<M>, 'self' | 'currentPeers'>
}

export class PeerPool<M, Client> {
  readonly #view: PoolContext<M>['view']
  readonly #context: PeerContext<M, Client>
  readonly #balancer: Balancer<Peer<M, Client>>
  readonly #budget = new RetryBudget()
  /** Key: name. Bound: the members. */
  readonly #peers = new Map<string, Peer<M, Client>>()
  /** The clients of retired peers that are not closed yet. Bound: the open calls, and those of `close`. */
  readonly #closing = new Set<Promise<void>>()
  #openCalls = 0
  #isClosed = false

  constructor(context: PoolContext<M>, settings: PoolSettings<M, Client>) {
    this.#view = context.view
    this.#context = {
      ...context,
      settings,
      onCallbackError: (callback, name, cause) =>
        context.warnings.warn({ kind: `pool-${callback}`, about: name }, () => callbackWarning(callback, name, cause)),
      onChange: (peer) => this.#balancer.set(peer, peer.standing),
    }
    this.#balancer = new Balancer(RANKS, hashText(context.view.self.instance))
    for (const member of context.view.currentPeers().values()) this.#follow(member)
  }

  get setAside(): number {
    return [...this.#peers.values()].filter(({ isSetAside }) => isSetAside).length
  }

  onEvent(event: MemberEvent<M>): void {
    if (event.type === 'leave') this.#retire(event.member.name, event.reason === 'left' ? 'left' : 'failed')
    else this.#follow(event.member)
  }

  async run<Result>(call: Call<M, Client, Result>, options?: PoolRunOptions): Promise<Awaited<Result>> {
    const settings = runSettings(call, options)
    if (this.#isClosed) throw closedPoolError()
    settings.signal?.throwIfAborted()
    this.#context.counters.calls++
    this.#budget.onCall(this.#openCalls++)
    try {
      return (await this.#tryPeers(call, settings)) as Awaited<Result>
    } finally {
      this.#openCalls--
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const name of this.#peers.keys()) this.#retire(name, 'closed')
    await Promise.all(this.#closing)
  }

  async #tryPeers<Result>(call: Call<M, Client, Result>, settings: RunSettings): Promise<Result> {
    const { retry = false, key, timeoutMs = this.#context.settings.timeoutMs, signal } = settings
    const mayRepeat: TryOptions['mayRepeat'] = (error, name) =>
      typeof retry === 'boolean' ? retry : Boolean(this.#guarded('retry', name, () => atOnce(retry(error), 'retry')))
    const tried: Peer<M, Client>[] = []
    let failure: Failure | undefined
    let isCharged = false
    while (tried.length < TRIES_LIMIT) {
      signal?.throwIfAborted()
      const peer = this.#balancer.choose(key, tried)
      if (peer === undefined || (isCharged && !this.#takeRetry())) break
      if (failure !== undefined) this.#context.counters.retries++

      const outcome = await peer.try(call, { timeoutMs, signal, mayRepeat, isFirst: failure === undefined })
      if (outcome.ending === 'returned') return outcome.result
      failure = outcome
      tried.push(peer)
      if (!allowsRetry(failure, peer.name, mayRepeat)) break
      // Moving on from a peer that has gone, or that was never called, repeats no work.
      isCharged = failure.hasBegun && !peer.isRetired
    }
    throw failure === undefined ? emptyPoolError(this.#view.currentPeers().size) : failure.error
  }

  #takeRetry(): boolean {
    if (this.#budget.take()) return true
    this.#context.warnings.warn({ kind: 'pool-budget' }, budgetWarning)
    return false
  }

  #follow(member: Member<M>): void {
    const endpoint = this.#endpointOf(member)
    const weight = endpoint === undefined ? 0 : this.#weightOf(member)
    const known = this.#peers.get(member.name)
    if (weight === 0 || known?.endpoint !== endpoint) this.#retire(member.name, 'left')
    // The service's callbacks may have closed the pool.
    if (endpoint === undefined || weight === 0 || this.#isClosed) return
    const peer = this.#peers.get(member.name) ?? new Peer(this.#context, member, endpoint, weight)
    peer.member = member
    peer.weight = weight
    this.#peers.set(member.name, peer)
    this.#context.onChange(peer)
  }

  #retire(name: string, how: Retirement): void {
    const peer = this.#peers.get(name)
    if (peer === undefined) return
    this.#peers.delete(name)
    this.#balancer.delete(peer)
    const closing = peer.retire(how).then(() => void this.#closing.delete(closing))
    this.#closing.add(closing)
  }

  #endpointOf(member: Member<M>): string | undefined {
    return this.#guarded('endpoint', member.name, () => {
      const endpoint: unknown = atOnce(this.#context.settings.endpoint(member), 'endpoint')
      if (typeof endpoint === 'string' || endpoint === undefined) return endpoint
      throw wrongResult(endpoint)
    })
  }

  #weightOf(member: Member<M>): number {
    const { weight: weightOf = () => 1 } = this.#context.settings
    const checked = this.#guarded('weight', member.name, () => {
      const weight: unknown = atOnce(weightOf(member), 'weight')
      if (typeof weight === 'number' && weight >= 0 && weight < Infinity) return weight
      throw wrongResult(weight)
    })
    return checked ?? 0
  }

  /** Undefined, with a warning, if the service's callback throws. */
  #guarded<Value>(callback: Callback, name: string, call: () => Value): Value | undefined {
    try {
      return call()
    } catch (cause) {
      this.#context.onCallbackError(callback, name, cause)
      return undefined
    }
  }
}

/** No error shows that nothing was sent: a refused connection may follow a redirect. Only the caller can allow a repetition. */
function allowsRetry({ ending, error, hasBegun }: Failure, name: string, mayRepeat: TryOptions['mayRepeat']): boolean {
  if (ending === 'aborted') return false
  // A try is withdrawn only if it may move on.
  return ending === 'withdrawn' || !hasBegun || mayRepeat(error, name)
}
