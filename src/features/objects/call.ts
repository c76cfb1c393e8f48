/** A call on its owner, from its arrival to its reply. */
import type { ReplyTimeouts } from '../shared/reply-timeouts.ts'
import type { EarlyReply } from './object-kinds.ts'
import type { Timer } from '../../runtime/surroundings.ts'
import { CODES, failure } from './request.ts'
import type { WriteCheck } from './write-check.ts'

export interface Job<State> {
  /** Runs the method. The reply may refer to the state, so it is encoded before the next call changes that. */
  readonly run: (state: State) => EarlyReply
  /** A read must see every write that was saved before this time. Undefined for a write. */
  readonly readsSince: number | undefined
  /** That of its method. Undefined for a read. */
  readonly check: WriteCheck | undefined
  readonly inputBytes: number
  /** After this time it no longer waits for other calls, here or on another owner. */
  readonly until: number
  /** Why it must not run now, if it must not. */
  readonly obstacle: () => Error | undefined
}

const QUEUED = 'the call has waited too long for earlier calls of its object; try again later'

export class Call<State> {
  readonly job: Job<State>
  /** It has begun, so its wait cannot expire. */
  isTaken: boolean = false
  /** It has thrown after other writes, so it must begin a batch. */
  mustLead: boolean = false
  readonly #queue: Set<Call<State>>
  readonly #result = Promise.withResolvers<EarlyReply>()
  #timeout: Timer | undefined
  #hasMissedLoad = false

  /** It stays in the queue until it is answered. Only the first answer counts. */
  constructor(job: Job<State>, queue: Set<Call<State>>) {
    this.job = job
    this.#queue = queue.add(this)
  }

  get reply(): Promise<EarlyReply> {
    return this.#result.promise
  }

  wait(timeouts: ReplyTimeouts, waitMs: number): void {
    this.#timeout = timeouts.start(waitMs, () => {
      if (!this.isTaken) this.reject(failure(CODES.busy, QUEUED))
    })
  }

  /** False if it has been refused instead. */
  take(): boolean {
    const error = this.job.obstacle()
    if (error !== undefined) this.reject(error)
    return (this.isTaken = error === undefined)
  }

  /** Nothing of it is saved or can still be saved, so it waits again. */
  putBack(now: number, problem: string = QUEUED): void {
    this.isTaken = false
    if (now >= this.job.until) this.reject(failure(CODES.busy, problem))
  }

  /** A load has failed while it waited. It waits for one more, unless that would end too late, at `nextAt`. */
  onNotLoaded(error: unknown, nextAt: number): void {
    if (this.#hasMissedLoad || nextAt >= this.job.until) this.reject(error)
    this.#hasMissedLoad = true
  }

  resolve(reply: EarlyReply): void {
    this.#end()
    this.#result.resolve(reply)
  }

  reject(error: unknown): void {
    this.#end()
    this.#result.reject(error)
  }

  #end(): void {
    this.#timeout?.cancel()
    this.#queue.delete(this)
  }
}
