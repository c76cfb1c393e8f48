/** One process at one endpoint: runs its tries and checks, and passes each outcome to the parts that it concerns. */
import type { Member } from '../../cluster/view/member.ts'
import { onAbort } from '../../cluster/client/signals.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import { suspicionRank, SUSPICION_RANKS } from '../../cluster/view/choices.ts'
import { Attempt, type AttemptContext, type Failure, type Outcome } from './attempt.ts'
import type { Standing } from './balancer.ts'
import { type Blame, blameFor } from './blame.ts'
import { Capacity } from './capacity.ts'
import { Clients } from './clients.ts'
import type { Comparison } from './comparison.ts'
import { type Callback, goneError, type PoolName, type Subject } from './errors.ts'
import { Health, type HealthState, LONGEST_BACKOFF_MS, type Ticket } from './health.ts'
import { DEFAULT_TIMEOUT_MS, type PoolSettings } from './options.ts'
import { type ReportContext, SetAsideReport } from './set-aside-report.ts'
import type { SharedClient } from './shared-client.ts'
import type { PoolCounters } from './stats.ts'
import { type TimedTry, TrackRecord } from './track-record.ts'
import { type OnCheckEnd, TrialTimer } from './trial-timer.ts'
import type { PoolCallContext, PoolPeer } from './types.ts'

/** Those of `suspectsLast`, and then the peers that are set aside. */
export const RANKS: number = SUSPICION_RANKS + 1

/** What all pools of a cluster share. */
export interface SharedContext extends AttemptContext, ReportContext {
  readonly surroundings: Surroundings
  /** Unlike those of calls, they do not keep the process alive. */
  readonly checkTimeouts: AttemptContext['timeouts']
  readonly counters: PoolCounters
}

/** The last three are not called after {@link Peer.retire}. */
export interface PeerContext<M, Client> extends SharedContext {
  readonly settings: PoolSettings<M, Client>
  readonly comparison: Comparison
  readonly onCallbackError: (callback: Callback, subject: Subject, cause: unknown) => void
  /** {@link Peer.standing} or {@link Peer.isSpare} may have changed. */
  readonly onChange: (peer: Peer<M, Client>) => void
  /** A trial or a check has failed. */
  readonly onFailedTrial: (peer: Peer<M, Client>) => void
  /** A fault that outlasted a trial has ended. */
  readonly onRecovery: (peer: Peer<M, Client>) => void
}

export type Call<M, Client, Result> = (client: Client, context: PoolCallContext<M>) => Result

export interface TryOptions extends Pick<TimedTry, 'key' | 'isFirst' | 'timeoutMs'> {
  readonly signal: AbortSignal | undefined
  /** Whether the try should end with this error, now that its peer is taken for dead. */
  readonly shouldWithdraw: (error: unknown, isFinal: boolean) => boolean
}

export type TryOutcome<Result> = Outcome<Result> & { readonly isBlamed?: boolean }

interface OpenTry<Client> {
  readonly attempt: Pick<Attempt<unknown>, 'startedAt' | 'hasBegun' | 'abort'>
  readonly client: SharedClient<Client>
  readonly ticket: Ticket
  /** The open tries at its start, itself included. */
  readonly load: number
  readonly options: TryOptions
}

export class Peer<M, Client> {
  readonly poolName: PoolName
  readonly name: string
  readonly endpoint: string
  member: Member<M>
  weight: number
  readonly record: TrackRecord = new TrackRecord()
  readonly #context: PeerContext<M, Client>
  readonly #health = new Health()
  readonly #capacity = new Capacity()
  readonly #clients: Clients<Client>
  readonly #trialTimer: TrialTimer
  readonly #report: SetAsideReport
  /** Bound: the service's own calls. */
  readonly #tries = new Set<OpenTry<Client>>()
  readonly #counts = { calls: 0, failures: 0 }
  #speedFactor = 1
  #isRetired = false

  constructor(context: PeerContext<M, Client>, member: Member<M>, endpoint: string, weight: number) {
    const { surroundings, settings } = context
    const { open = () => endpoint as Client, close, check } = settings
    this.poolName = settings.name
    this.name = member.name
    this.endpoint = endpoint
    this.member = member
    this.weight = weight
    this.#context = context
    this.#report = new SetAsideReport(context, this)
    this.#clients = new Clients({
      surroundings,
      poolName: settings.name,
      open: () => open(endpoint, this.member),
      close: (client) => close?.(client),
      timeoutMs: settings.timeoutMs,
      onError: (callback, cause) => context.onCallbackError(callback, this, cause),
    })
    this.#trialTimer = new TrialTimer(surroundings, {
      startCheck: check && ((onEnd) => this.#startCheck(check, onEnd)),
      onFailedCheck: (failure) => this.#onFailedCheck(failure),
      onDue: () => this.#updateHealth(() => this.#health.onDue()),
    })
  }

  get standing(): Standing {
    const rank = this.#health.isLastResort ? RANKS - 1 : this.memberRank
    return { rank, weight: this.weight * this.#speedFactor, keyWeight: this.weight, openCalls: this.#tries.size }
  }

  get snapshot(): PoolPeer<M> {
    const { member, endpoint } = this
    return { member, endpoint, openCalls: this.#tries.size, ...this.#counts, setAside: this.#report.setAside }
  }

  get memberRank(): number {
    return this.isListed ? suspicionRank(this.member) : SUSPICION_RANKS - 1
  }

  /** False for one that `keepFailedMs` keeps. */
  get isListed(): boolean {
    return this.member.state !== 'failed'
  }

  get isSetAside(): boolean {
    return this.#health.state !== 'healthy'
  }

  get hasFailedTrial(): boolean {
    return this.#health.hasFailedTrial
  }

  get isRetired(): boolean {
    return this.#isRetired
  }

  /** Whether it works, and loses calls only because it compares badly: as an outlier, or as a slow peer. */
  get isSpare(): boolean {
    return this.#health.isLastResort ? this.#health.isWorkingOutlier : this.#speedFactor < 1
  }

  /** Whether a further call would exceed what it is known to handle. */
  get isFull(): boolean {
    return this.#tries.size >= this.#capacity.limitAt(this.#context.surroundings.now())
  }

  get wasOverloaded(): boolean {
    return this.#capacity.wasExceeded(this.#context.surroundings.now())
  }

  /** Whether it would get a call before the other, if the pool did not compare them. */
  canRelieve(other: Peer<M, Client>): boolean {
    return this.memberRank <= other.memberRank && this.#tries.size * other.weight < other.#tries.size * this.weight
  }

  /** Never rejects. */
  try<Result>(call: Call<M, Client, Result>, options: TryOptions): Promise<TryOutcome<Result>> {
    const { timeoutMs, signal } = options
    return new Promise((resolve) => {
      const attempt = new Attempt<Result>(this.#context, this, timeoutMs, (outcome) => {
        stopListening?.()
        this.#tries.delete(open)
        open.client.release()
        resolve(this.#isRetired ? outcome : this.#onOutcome(open, outcome))
      })
      const stopListening = onAbort(signal, () => attempt.abort('aborted', signal?.reason))
      const before = this.#health.state
      const load = this.#tries.size + 1
      const open = { attempt, client: this.#clients.current, ticket: this.#health.onCall(), load, options }
      this.#tries.add(open)
      this.#counts.calls++
      this.record.onStart(attempt.startedAt)
      this.#afterHealthUpdate(before)
      this.#run(open.client, attempt, call)
    })
  }

  /** Applies a new norm. */
  review(now: number): void {
    if (this.#health.isOutlier && !this.#context.comparison.isOutlier(this.record, now)) this.endBackoff()
    if (this.#updateSpeed(now) && !this.#isRetired) this.#context.onChange(this)
  }

  endBackoff(): void {
    this.#health.forgive()
    if (this.#health.isLastResort && !this.#isRetired) this.#trialTimer.start(0)
  }

  /** Its process is taken for dead. Each call decides whether it waits all the same. If this is final, it needs a timeout for that. */
  moveCallsOn({ isFinal }: { readonly isFinal: boolean }): void {
    this.#withdraw(({ options }, error) => options.shouldWithdraw(error, isFinal))
  }

  /** It gets no further tries. Resolves once its clients are closed, and never rejects. */
  retire(): Promise<void> {
    this.#isRetired = true
    this.#trialTimer.stop()
    this.#report.cancel()
    return this.#clients.close()
  }

  /** Tries that still wait for `open` have sent nothing, so any other peer can take them. */
  withdrawWaitingTries(): void {
    this.#withdraw(({ attempt }) => !attempt.hasBegun)
  }

  #withdraw(isDue: (open: OpenTry<Client>, error: unknown) => boolean): void {
    for (const open of this.#tries) {
      const error = goneError(this)
      if (isDue(open, error)) open.attempt.abort('withdrawn', error)
    }
  }

  #run<Result>(client: SharedClient<Client>, attempt: Attempt<Result>, call: Call<M, Client, Result>): void {
    client.run(attempt, (opened, signal) => call(opened, { member: this.member, signal }))
  }

  #onOutcome<Result>(open: OpenTry<Client>, outcome: Outcome<Result>): TryOutcome<Result> {
    const { key, isFirst, timeoutMs } = open.options
    const { startedAt } = open.attempt
    const done = { key, isFirst, timeoutMs, startedAt, endedAt: this.#context.surroundings.now() }
    if (outcome.ending === 'returned') {
      this.#onSuccess(open, done)
      return outcome
    }
    const blame = blameFor(outcome, {
      isOverdue: () => this.#context.comparison.isOverdue(this.record, done),
      hasWaitingCalls: this.#tries.size > 0,
      excusesStall: () => this.#health.excusesStall(open.ticket),
    })
    if (blame === undefined) this.#updateHealth(() => this.#health.onInconclusive(open.ticket))
    else this.#onFailure(open, done, blame, outcome)
    return { ...outcome, isBlamed: blame !== undefined }
  }

  #onSuccess({ client, attempt, ticket, load }: OpenTry<Client>, done: TimedTry): void {
    const before = this.#health.state
    const hasRecovered = this.#health.onSuccess(ticket)
    this.record.onSuccess(done)
    this.#capacity.onSuccess(load)
    this.#context.comparison.onSuccess(done.endedAt)
    this.#clients.onSuccess(client, attempt)
    this.#updateSpeed(done.endedAt)
    this.#afterHealthUpdate(before)
    if (hasRecovered) this.#context.onRecovery(this)
  }

  #onFailure({ client, attempt, ticket, load }: OpenTry<Client>, done: TimedTry, blame: Blame, failure: Failure): void {
    const { comparison, counters } = this.#context
    const before = this.#health.state
    counters.failures++
    this.#counts.failures++
    this.#capacity.onFailure(load, done.endedAt)
    // Otherwise one outage would leave it an outlier long after its recovery.
    if (before === 'healthy') this.record.onFailure(done)
    this.#health.onFailure(ticket, {
      isTimeout: done.isFirst && blame === 'timeout',
      isOutlier: comparison.isOutlier(this.record, done.endedAt),
      isAmongBest: comparison.isAmongBest(this.record),
      failuresInARow: comparison.failuresInARow,
    })
    // A short fault of the service sets its peers aside too, and their clients survive it. But a kept peer has only one trial.
    this.#blameClient(client, attempt, this.isListed ? this.hasFailedTrial : this.isSetAside)
    this.#afterHealthUpdate(before)
    if (this.#health.state !== 'resting' || before === 'resting') return this.#report.onFailure(failure)
    this.#report.onBackoff(failure)
    if (before !== 'healthy') this.#context.onFailedTrial(this)
  }

  /** Without `open`, a new client would be the same string. */
  #blameClient(client: SharedClient<Client>, attempt: OpenTry<Client>['attempt'], mayReplace: boolean): void {
    const hasHadItsChance = this.#clients.onFailure(client, attempt)
    if (hasHadItsChance && mayReplace && this.#context.settings.open !== undefined) this.#clients.replace()
  }

  #startCheck(check: Call<M, Client, unknown>, onEnd: OnCheckEnd): () => void {
    const { surroundings, checkTimeouts: timeouts, settings } = this.#context
    const client = this.#clients.current
    const timeoutMs = Math.min(settings.timeoutMs, DEFAULT_TIMEOUT_MS)
    const attempt = new Attempt({ surroundings, timeouts }, this, timeoutMs, (outcome) => {
      client.release()
      if (outcome.ending === 'withdrawn' || this.#isRetired) return
      const hasPassed = outcome.ending === 'returned' && outcome.result !== false
      if (!hasPassed) this.#blameClient(client, attempt, this.isSetAside)
      onEnd(hasPassed, outcome.ending === 'returned' ? undefined : outcome)
    })
    surroundings.handedOver()
    this.#run(client, attempt, check)
    return () => attempt.abort('withdrawn', undefined)
  }

  #onFailedCheck(failure: Failure | undefined): void {
    this.#updateHealth(() => this.#health.onFailedCheck())
    this.#report.onFailedCheck(failure)
    this.#context.onFailedTrial(this)
  }

  /** Returns whether it has changed. A service that gives weights gets exactly those. */
  #updateSpeed(now: number): boolean {
    const { comparison, settings } = this.#context
    const before = this.#speedFactor
    if (settings.weight === undefined) this.#speedFactor = comparison.speedFactor(this.record, now)
    return this.#speedFactor !== before
  }

  #updateHealth(update: () => void): void {
    const before = this.#health.state
    update()
    this.#afterHealthUpdate(before)
  }

  #afterHealthUpdate(before: HealthState): void {
    const { state, backoffMs } = this.#health
    this.#context.onChange(this)
    if (state === before) return
    if (state === 'healthy') this.#report.cancel()
    if (state === 'resting') this.#trialTimer.start(backoffMs)
    // A long trial must not hold up the next for ever.
    else if (state === 'on-trial') this.#trialTimer.start(LONGEST_BACKOFF_MS)
    else this.#trialTimer.stop()
    // The trial still hangs, or its caller has given up.
    if (before === 'on-trial' && state === 'due') this.#report.remind()
  }
}
