/** One process at one endpoint: runs its tries, applies their outcomes to its health, and closes its client after the last. */
import { isObject } from '../../checks.ts'
import type { Member } from '../../client/member.ts'
import type { Warnings } from '../../runtime/warnings.ts'
import type { Surroundings, Timer } from '../../surroundings.ts'
import { suspicionRank, SUSPICION_RANKS } from '../choices.ts'
import { Attempt, type AttemptContext, type Failure, type Outcome } from './attempt.ts'
import type { Standing } from './balancer.ts'
import { type Callback, goneError, setAsideWarning } from './errors.ts'
import { Health, type HealthState, LONGEST_BACKOFF_MS, type Ticket } from './health.ts'
import { LazyClient } from './lazy-client.ts'
import { DEFAULT_TIMEOUT_MS, type PoolSettings } from './options.ts'
import type { SharedSignals } from './shared-signals.ts'
import type { PoolCounters } from './stats.ts'
import type { PoolCallContext } from './types.ts'

/** Those of `suspectsLast`, and then the peers that are set aside. */
export const RANKS: number = SUSPICION_RANKS + 1

/** A failed check costs no call, so it is repeated without backoff. */
const CHECK_INTERVAL_MS = 1000

/** How long a client stays open for callbacks that go on although their signal is aborted. */
const CLOSE_GRACE_MS = 1000

export interface PeerContext<M, Client> extends AttemptContext {
  readonly surroundings: Surroundings
  readonly settings: PoolSettings<M, Client>
  /** Unlike those of calls, they do not keep the process alive. */
  readonly checkTimeouts: AttemptContext['timeouts']
  readonly signals: SharedSignals
  readonly counters: PoolCounters
  readonly warnings: Pick<Warnings, 'warn'>
  /** Probes a member, and resolves with whether it has answered. */
  readonly answersProbe: (name: string) => Promise<boolean>
  readonly onCallbackError: (callback: Callback, name: string, cause: unknown) => void
  /** {@link Peer.standing} may have changed. Not called after {@link Peer.retire}. */
  readonly onChange: (peer: Peer<M, Client>) => void
}

export type Call<M, Client, Result> = (client: Client, context: PoolCallContext<M>) => Result

export interface TryOptions {
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
  /** A call that times out everywhere must not set all its peers aside. */
  readonly isFirst: boolean
  readonly mayRepeat: (error: unknown, name: string) => boolean
}

/** `failed`: the process is taken for dead. `left`: it is no longer wanted, but may finish its calls. `closed`: so is the pool. */
export type Retirement = 'failed' | 'left' | 'closed'

type OpenTry = Pick<Attempt<unknown>, 'hasBegun' | 'abort'>

export class Peer<M, Client> {
  readonly name: string
  readonly endpoint: string
  member: Member<M>
  weight: number
  readonly #context: PeerContext<M, Client>
  readonly #health = new Health()
  readonly #client: LazyClient<Client>
  /** Bound: the service's own calls. */
  readonly #tries = new Map<OpenTry, TryOptions>()
  #check: OpenTry | undefined
  /** The callbacks that have yet to settle, even if their try has ended. */
  #callbacks = 0
  /** Until the next check or trial. After the retirement, until the client is closed anyway. */
  #timer: Timer | undefined
  /** The error that has set it aside, until a warning has reported that. */
  #unreported: { readonly error: unknown } | undefined
  #isRetired = false
  /** Defined from the retirement until the client is no longer in use. */
  #onUnused: (() => void) | undefined

  constructor(context: PeerContext<M, Client>, member: Member<M>, endpoint: string, weight: number) {
    const { surroundings, settings } = context
    const { open = () => endpoint as Client, close } = settings
    this.name = member.name
    this.endpoint = endpoint
    this.member = member
    this.weight = weight
    this.#context = context
    this.#client = new LazyClient({
      surroundings,
      open: () => open(endpoint, this.member),
      close: (client) => close?.(client),
      timeoutMs: settings.timeoutMs,
      onError: (callback, cause) => context.onCallbackError(callback, this.name, cause),
    })
  }

  get standing(): Standing {
    const rank = this.#health.isLastResort ? RANKS - 1 : suspicionRank(this.member)
    return { rank, weight: this.weight, openCalls: this.#tries.size }
  }

  get isSetAside(): boolean {
    return this.#health.state !== 'healthy'
  }

  get isRetired(): boolean {
    return this.#isRetired
  }

  /** Never rejects. */
  try<Result>(call: Call<M, Client, Result>, options: TryOptions): Promise<Outcome<Result>> {
    const { timeoutMs, signal, isFirst } = options
    return new Promise((resolve) => {
      const attempt = new Attempt<Result>(this.#context, this, timeoutMs, (outcome) => {
        stopListening?.()
        this.#tries.delete(attempt)
        if (this.#isRetired) this.#closeIfUnused()
        else this.#updateHealth(() => this.#count(outcome, ticket, isFirst))
        resolve(outcome)
      })
      const stopListening =
        signal && this.#context.signals.onAbort(signal, () => attempt.abort('aborted', signal.reason))
      this.#tries.set(attempt, options)
      const ticket = this.#updateHealth(() => this.#health.onCall())
      this.#run(attempt, call)
    })
  }

  /** It gets no further tries. Resolves once its client is closed, and never rejects. */
  async retire(how: Retirement): Promise<void> {
    this.#isRetired = true
    this.#stopWaiting()
    const unused = new Promise<void>((resolve) => (this.#onUnused = resolve))
    if (how !== 'closed') this.#withdrawTries(how === 'failed')
    this.#closeIfUnused()
    await unused
    await this.#client.close()
  }

  /** A removal may be a false positive, so a call that could not move on keeps its chance. */
  #withdrawTries(hasFailed: boolean): void {
    for (const [attempt, { mayRepeat }] of this.#tries) {
      const error = goneError(this)
      if (!attempt.hasBegun || (hasFailed && mayRepeat(error, this.name))) attempt.abort('withdrawn', error)
    }
  }

  #run<Result>(attempt: Attempt<Result>, call: Call<M, Client, Result>): void {
    this.#callbacks++
    void attempt
      .run(this.#client.get(), (client, signal) => call(client, { member: this.member, signal }))
      .then(() => {
        this.#callbacks--
        this.#closeIfUnused()
      })
  }

  #closeIfUnused(): void {
    const onUnused = this.#onUnused
    if (onUnused === undefined || this.#tries.size > 0) return
    const { surroundings } = this.#context
    const close = (): void => {
      this.#onUnused = undefined
      this.#timer?.cancel()
      surroundings.handedOver()
      onUnused()
    }
    if (this.#callbacks === 0) close()
    else this.#timer ??= surroundings.timer(CLOSE_GRACE_MS, close, { unref: false })
  }

  #count(outcome: Outcome<unknown>, ticket: Ticket, isFirst: boolean): void {
    if (outcome.ending === 'returned') return this.#health.onSuccess(ticket)
    if (!blamesPeer(outcome)) return this.#health.onInconclusive(ticket)
    this.#context.counters.failures++
    if (!this.isSetAside) this.#unreported = { error: outcome.error }
    this.#health.onFailure(ticket, isFirst && outcome.ending === 'timed-out')
  }

  #updateHealth<Result>(update: () => Result): Result {
    const before = this.#health.state
    const result = update()
    this.#context.onChange(this)
    if (this.#health.state !== before) this.#enter(this.#health.state)
    return result
  }

  #enter(state: HealthState): void {
    this.#stopWaiting()
    // A long trial must not hold up the next for ever.
    if (state === 'on-trial') this.#checkAfter(LONGEST_BACKOFF_MS)
    if (state !== 'resting') return
    this.#checkAfter(this.#health.backoffMs)
    void this.#probe()
  }

  #checkAfter(ms: number): void {
    this.#timer = this.#context.surroundings.timer(ms, () => this.#runCheck(), { unref: true })
  }

  #runCheck(): void {
    const { check, timeoutMs } = this.#context.settings
    const allowTrial = (): void => this.#updateHealth(() => this.#health.onDue())
    if (check === undefined) return allowTrial()
    const { surroundings, checkTimeouts: timeouts } = this.#context
    const attempt = new Attempt(
      { surroundings, timeouts },
      this,
      Math.min(timeoutMs, DEFAULT_TIMEOUT_MS),
      (outcome) => {
        this.#check = undefined
        if (outcome.ending === 'withdrawn') return
        if (outcome.ending === 'returned' && outcome.result !== false) return allowTrial()
        this.#checkAfter(CHECK_INTERVAL_MS)
        if (this.#unreported !== undefined) void this.#probe()
      },
    )
    this.#check = attempt
    surroundings.handedOver()
    this.#run(attempt, check)
  }

  #stopWaiting(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#check?.abort('withdrawn', undefined)
  }

  /** The probe speeds up the removal of a dead peer. For one that answers, no event would tell the operator. */
  async #probe(): Promise<void> {
    const { answersProbe, warnings } = this.#context
    const hasAnswered = await answersProbe(this.name)
    const unreported = this.#unreported
    if (!hasAnswered || unreported === undefined || this.#isRetired || !this.isSetAside) return
    this.#unreported = undefined
    warnings.warn({ kind: 'pool-set-aside', about: `${this.name} ${this.endpoint}` }, () =>
      setAsideWarning(this, unreported.error),
    )
  }
}

function blamesPeer({ ending, error, wasStalled }: Failure): boolean {
  switch (ending) {
    case 'timed-out':
      return true
    case 'threw':
      return !wasStalled
    case 'aborted':
      return !wasStalled && isObject(error) && error['name'] === 'TimeoutError'
    case 'withdrawn':
      return false
    default:
      return ending satisfies never
  }
}
