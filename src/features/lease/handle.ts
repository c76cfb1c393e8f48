import { printed } from '../../input/checks.ts'
import { Emitter, type EventMethod, eventMethods } from '../../cluster/client/emitter.ts'
import type { EventContext } from '../../cluster/client/isolate.ts'
import { RollcallError } from '../../errors.ts'
import { inStartContext, type Surroundings, type Timer } from '../../runtime/surroundings.ts'
import { GainHandlers, type Job } from './gain-handlers.ts'
import { jobContextOf } from './job-errors.ts'
import type { Lease } from './lease.ts'
import { SharedTerm } from './shared-term.ts'
import { Term } from './term.ts'
import { leaseError } from './warnings.ts'

interface HandleContext {
  readonly surroundings: Surroundings
  readonly handlerContext: EventContext
  readonly self: string
  /** The latest hint from the layer. */
  readonly holder: () => string | undefined
  readonly isHolderCurrent: () => boolean
  readonly isVoting: () => boolean
  readonly expire: (token: number) => void
  /** Ends that term, and stops competing for a while. */
  readonly resign: (token: number, keepsVotes: boolean) => void
  /** Stops competing, but goes on renewing a term. */
  readonly retire: () => void
  readonly release: (followsHolder: boolean) => Promise<void>
  /** Reports whether the service has a use for the lease. */
  readonly setJob: (hasJob: boolean) => void
  /** Starts a `gain` handler, for which a leave then waits. */
  readonly runJob: (start: () => Promise<unknown> | undefined) => Promise<unknown> | undefined
}

/** One candidacy as the service sees it: the token, the handlers and each term's signal. */
export class LeaseHandle implements Lease {
  readonly name: string
  declare readonly on: EventMethod<this>
  declare readonly once: EventMethod<this>
  declare readonly off: EventMethod<this>
  readonly #context: HandleContext
  readonly #shared = new SharedTerm()
  /** For `gain`, whose errors go another way than those of the other events. */
  readonly #jobEmitter: GainHandlers
  readonly #emitter: Emitter
  #term: Term | undefined
  #timer: Timer | undefined
  /** Tokens up to this stay hidden, even if the protocol thread has renewed one at the last moment. */
  #endedToken = 0
  /** The latest token that the service has read. */
  #readToken = 0
  /** The latest term that `holder` has shown to the service as its own. */
  #shownToken = 0
  /** The token of a term that is on its way to a late handler. */
  #withheldToken = 0
  #emittedHolder: string | undefined
  /** The handlers of the latest term that are still running. */
  #jobs = new Set<Promise<unknown>>()
  /** Whether a handler is in its first, synchronous part, and so not among the jobs yet. */
  #isCalling = false
  #isDraining = false
  #areJobsAwaited = true
  /** It was released for a leave whose handlers may still ask for the holder. */
  #followsHolder = false
  #hasDeclaredJob = false
  /** As the layer knows it. */
  #hasJob = false
  #released: Promise<void> | undefined

  constructor(name: string, context: HandleContext) {
    this.name = name
    this.#context = context
    const jobContext = jobContextOf(context, (token) => this.#onJobFailed(token))
    this.#jobEmitter = new GainHandlers(jobContext, {
      onAdded: (job, method) => this.#onHandlerAdded(job, method),
      onRemoved: (handler) => {
        if (this.#term?.handlers.has(handler) === true) this.#term.hasLostHandler = true
        this.#reportJob()
      },
    })
    this.#emitter = new Emitter(context.handlerContext)
    this.#emittedHolder = this.#knownHolder
    const emitterOf = (event: string): Emitter => (event === 'gain' ? this.#jobEmitter : this.#emitter)
    Object.assign(
      this,
      eventMethods(emitterOf, () => this, checkEvent),
    )
  }

  get memory(): SharedArrayBuffer {
    return this.#shared.memory
  }

  get isReleased(): boolean {
    return this.#endedToken === Infinity
  }

  get isHeld(): boolean {
    return this.#token !== undefined
  }

  get token(): number | undefined {
    const token = this.#token
    if (token === this.#withheldToken) return undefined
    this.#readToken = token ?? this.#readToken
    return token
  }

  get holder(): string | undefined {
    this.#shownToken = this.#token ?? this.#shownToken
    return this.isHeld || this.#context.isHolderCurrent() ? this.#knownHolder : undefined
  }

  get isVoting(): boolean {
    return this.#context.isVoting()
  }

  /** False after a `release()` before the leave: such a job may itself await the leave. */
  get areJobsAwaited(): boolean {
    return this.#areJobsAwaited
  }

  release(): Promise<void> {
    this.#followsHolder = false
    this.#areJobsAwaited = this.#isDraining
    return this.#release()
  }

  /** Aborts the signal at once, and releases when the term's handlers have finished. `followsHolder`: `holder` stays current. */
  drain(followsHolder: boolean): void {
    this.#followsHolder = followsHolder && !this.isReleased
    if (this.isReleased) return
    if (!this.isHeld || this.#jobs.size === 0) return void this.#release()
    this.#isDraining = true
    this.#context.retire()
    this.onLoss(Infinity)
  }

  /** For `candidate: true`. */
  declareJob(): void {
    this.#hasDeclaredJob = true
    this.#reportJob()
  }

  /** Hands over a term without a job. A service that has seen it may be at work, and gets the time until the votes expire. */
  onWanted(token: number): void {
    if (this.#hasJob || this.#term?.token !== token) return
    const isSeen = token === this.#readToken || token === this.#shownToken
    this.onLoss(token, 'released')
    this.#context.resign(token, isSeen)
  }

  onGain(token: number): void {
    const term: Term = new Term(token, () => this.#checkClocks(term))
    this.#term = term
    this.#context.surroundings.onActivity?.({ type: 'lease-gain', lease: this.name, token })
    this.#watch(token)
    this.#announce(term)
    this.onHolder()
  }

  onHolder(): void {
    const holder = this.#knownHolder
    if (holder === this.#emittedHolder) return
    this.#emittedHolder = holder
    if (this.#emitter.has('holder')) this.#shownToken = this.#token ?? this.#shownToken
    this.#emitter.emit('holder', holder)
  }

  onError(reason: RollcallError): void {
    this.#emitter.emit('error', reason)
  }

  /** Ends all terms up to that token. */
  onLoss(token: number, cause: 'released' | 'expired' = 'expired'): void {
    const term = this.#term
    this.#endedToken = Math.max(this.#endedToken, token)
    if (term !== undefined && term.token <= token) {
      this.#term = undefined
      this.#timer?.cancel()
      this.#end(term, this.isReleased ? 'has been released' : 'has expired')
      const { surroundings } = this.#context
      const reason = this.isReleased ? 'released' : cause
      surroundings.onActivity?.({ type: 'lease-loss', lease: this.name, token: term.token, reason })
      surroundings.handedOver()
      term.dispatchEnd()
      this.#reportJob()
    }
    this.onHolder()
  }

  get #token(): number | undefined {
    const token = this.#shared.read(this.#context.surroundings)?.token ?? 0
    return token > this.#endedToken ? token : undefined
  }

  get #knownHolder(): string | undefined {
    const { self, holder } = this.#context
    if (this.isHeld) return self
    return (this.isReleased && !this.#followsHolder) || holder() === self ? undefined : holder()
  }

  #release(): Promise<void> {
    inStartContext(this.#context.surroundings, () => this.onLoss(Infinity))
    return (this.#released ??= this.#context.release(this.#followsHolder))
  }

  #end(term: Term, reason: string): void {
    this.#endedToken = Math.max(this.#endedToken, term.token)
    term.end(leaseError(this.name, reason))
  }

  /** Runs within a getter of the signal, so the listeners follow in the next turn. */
  #checkClocks(term: Term): void {
    if (this.#token === term.token) return
    this.#end(term, 'has expired')
    const { surroundings } = this.#context
    inStartContext(surroundings, () => surroundings.timer(0, () => this.#expire(term.token), { unref: true }))
  }

  /** If another handler of the term still runs, the votes are left to expire, which gives it time to stop. */
  #onJobFailed(token: number): void {
    const term = this.#term
    if (term?.token !== token) return
    const otherJobs = this.#jobs.size - (this.#isCalling ? 0 : 1)
    this.#end(term, 'has been given up, because its job has failed')
    inStartContext(this.#context.surroundings, () => {
      this.#context.resign(token, otherJobs > 0)
      this.onLoss(token)
    })
  }

  /** A job can outlive its handler's registration, as with `once()`, so it counts until its term ends. */
  #reportJob(): void {
    const hasJob = this.#hasDeclaredJob || this.#jobEmitter.has('gain') || this.#term?.isAnnounced === true
    if (hasJob === this.#hasJob || this.isReleased) return
    this.#hasJob = hasJob
    this.#context.setJob(hasJob)
  }

  #announce(term: Term): void {
    if (this.#withheldToken === term.token) this.#withheldToken = 0
    this.#jobs = new Set()
    this.#start(term, this.#jobEmitter.jobs)
  }

  #start(term: Term, starting: readonly Job[]): void {
    const { token, signal } = term
    const jobs = this.#jobs
    for (const { handler, call } of starting) {
      // The term may have ended while the event waited, or during an earlier handler.
      if (this.#token !== token) return this.isReleased ? undefined : this.#expire(token)
      term.isAnnounced = true
      term.handlers.add(handler)
      this.#isCalling = true
      const result = this.#context.runJob(() => call({ token, signal }))
      this.#isCalling = false
      if (result === undefined) continue
      const finish = (): void => {
        jobs.delete(result)
        if (this.#isDraining && this.#jobs.size === 0) void this.#release()
      }
      jobs.add(result)
      void result.then(finish)
    }
  }

  /**
   * A term that began before the first handler would be renewed for ever, and its job never run. If nobody has seen it,
   * it begins for the service only when the handlers are called. Until then `token` hides it, since a program that starts
   * its job for a token that it reads cannot be told from one that only logs it.
   */
  #onHandlerAdded(job: Job, method: 'on' | 'once'): void {
    this.#reportJob()
    const token = this.#token
    if (token === undefined || token === this.#readToken || token === this.#withheldToken) return
    // With the thread, the token is in shared memory before its event arrives, which will then call the handlers.
    const term = this.#term?.token === token ? this.#term : undefined
    if (term?.isAnnounced === true) {
      // A loop that awaits the next term with once() would spin.
      if (method === 'on') this.#inNextTurn(term, () => this.#startLate(term, job))
      return
    }
    this.#withheldToken = token
    if (term !== undefined) this.#inNextTurn(term, () => this.#announce(term))
  }

  /** Not if the job may be running already. */
  #startLate(term: Term, job: Job): void {
    const mayRun = term.token === this.#readToken || term.hasLostHandler || term.handlers.has(job.handler)
    if (!mayRun && this.#jobEmitter.jobs.includes(job)) this.#start(term, [job])
  }

  #inNextTurn(term: Term, action: () => void): void {
    const { surroundings } = this.#context
    const ifCurrent = (): void => {
      if (this.#term === term) action()
    }
    inStartContext(surroundings, () => surroundings.timer(0, ifCurrent, { unref: false }))
  }

  /** Aborts the signal on time even if the protocol thread is stalled. */
  #watch(token: number): void {
    const { surroundings } = this.#context
    const term = this.#shared.read(surroundings)
    if (term?.token !== token || this.isReleased) return this.#expire(token)
    this.#timer = surroundings.timer(term.remainingMs, () => this.#watch(token), { unref: true })
  }

  #expire(token: number): void {
    this.onLoss(token)
    this.#context.expire(token)
  }
}

function checkEvent(event: string): string {
  if (event === 'gain' || event === 'holder') return event
  const remedy = 'use "gain" or "holder". To learn that a term has ended, use the signal that "gain" passes'
  throw new RollcallError('ROLLCALL_OPTIONS', `a lease has no event ${printed(event)}; ${remedy}`)
}
