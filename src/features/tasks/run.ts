/** One call of a task. It is over once its signal has aborted, and the task and its cleanups have settled. */
import { isThenable } from '../../input/checks.ts'
import type { CallContext } from '../../index.ts'
import { encodeCallPayload } from '../shared/payload/values.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import { isOnlyAbort } from '../../input/thrown.ts'
import { Context, type ContextSource, type Handler } from './context.ts'
import { controllerFor, type SignalOwner } from './signal.ts'
import type { Task, TaskKey } from './types.ts'

/** `fail` is the task's call of that function. */
export type ErrorSource = 'task' | 'fail' | 'cleanup' | 'handler'

/**
 * How the task's own call has settled. It runs on after `returned`. `ended`: it was meant to last until its abort.
 * `unstoppable`: it has left no way to stop what it has started.
 */
export type Outcome = 'returned' | 'ended' | 'threw' | 'unstoppable'

export interface RunOwner {
  readonly surroundings: Pick<Surroundings, 'handedOver' | 'timer'>
  /** May follow {@link onOver}. */
  onError(run: Run, source: ErrorSource, cause: unknown): void
  /** Not called after the abort. */
  onSettled(outcome: Outcome): void
  /** It is no longer {@link Run.isUnstoppable}. */
  onStoppable(): void
  /** It can go no further, or its last open call has ended during a stop. */
  abort(): void
  /** The task has added a listener or has returned its cleanup, after the abort. */
  onLateCleanup(): void
  onOver(): void
}

export class Run implements ContextSource, SignalOwner {
  handler: Handler | undefined
  /** Those that have reached the handler, and have not settled. */
  calls = 0
  hasReadContext = false
  /** It takes no further call. */
  isClosed = false
  readonly #owner: RunOwner
  #state: 'pending' | 'unstoppable' | 'settled' | 'over' = 'pending'
  /** Created on demand, because it is much of an idle task's memory. */
  #controller: AbortController | undefined
  #reason: Error | undefined
  #cleanUp: (() => unknown) | undefined
  /** The cleanups and listeners that have begun, and have not settled. Bound: the task's own listeners. */
  #cleanups: Set<Promise<unknown>> | undefined

  constructor(owner: RunOwner) {
    this.#owner = owner
  }

  get isPending(): boolean {
    return this.#state === 'pending'
  }

  get isUnstoppable(): boolean {
    return this.#state === 'unstoppable'
  }

  get isAborted(): boolean {
    return this.#reason !== undefined
  }

  get signal(): AbortSignal {
    this.#controller ??= controllerFor(this)
    if (this.isAborted) this.#controller.abort(this.#reason)
    this.assumeStoppable()
    return this.#controller.signal
  }

  begin(task: Task<TaskKey>, key: TaskKey): void {
    let result: unknown
    try {
      result = task(key, new Context(this))
      if (isThenable(result)) return this.#await(result)
    } catch (cause) {
      return this.#onThrown(cause)
    }
    this.#onReturned(result, false)
  }

  handle(handler: Handler): void {
    this.handler = handler
    this.assumeStoppable()
  }

  /** After the abort, its own cleanup closes the connection whose end it reports. */
  fail(cause: unknown): void {
    if (this.isAborted) return
    this.#owner.onError(this, 'fail', cause)
    this.#owner.abort()
  }

  assumeStoppable(): void {
    if (!this.isUnstoppable) return
    this.#state = 'settled'
    this.#owner.onStoppable()
    this.#checkSoon()
  }

  abort(reason: Error): void {
    const cleanUp = this.#cleanUp
    this.isClosed = true
    this.#reason = reason
    this.#controller?.abort(reason)
    if (cleanUp !== undefined) this.runCleanup(cleanUp)
    this.#checkSoon()
  }

  runCleanup(cleanUp: () => unknown): void {
    const cleanups = (this.#cleanups ??= new Set())
    const cleanup = Promise.try(cleanUp).catch((cause: unknown) => this.#report('cleanup', cause))
    cleanups.add(cleanup)
    if (this.isPending && this.isAborted) this.#owner.onLateCleanup()
    void cleanup.then(() => cleanups.delete(cleanup) && this.#check())
  }

  runCleanupSoon(cleanUp: () => unknown): void {
    const { surroundings } = this.#owner
    const { promise, resolve } = Promise.withResolvers<void>()
    const fire = (): void => {
      surroundings.handedOver()
      resolve()
    }
    surroundings.timer(1, fire, { unref: false })
    this.runCleanup(() => promise.then(cleanUp))
  }

  /** Waits no longer for the cleanups that have begun. */
  giveUpCleanups(): void {
    this.#cleanups?.clear()
    this.#checkSoon()
  }

  /** Returns the reply. It is encoded at once, before another call or the cleanup can change it. */
  serve(data: unknown, context: CallContext): Uint8Array | Promise<Uint8Array> {
    const onThrown = (cause: unknown): never => {
      this.#report('handler', cause)
      throw cause
    }
    const onEnded = (): void => {
      if (--this.calls === 0 && this.isClosed && !this.isAborted) this.#owner.abort()
    }
    let isAsync = false
    this.calls++
    try {
      const result = (this.handler as Handler)(data, context)
      isAsync = isThenable(result)
      return isAsync
        ? Promise.resolve(result).then(encodeCallPayload, onThrown).finally(onEnded)
        : encodeCallPayload(result)
    } catch (cause) {
      return onThrown(cause)
    } finally {
      if (!isAsync) onEnded()
    }
  }

  #await(result: unknown): void {
    void Promise.resolve(result).then(
      (value) => this.#onReturned(value, true),
      (cause: unknown) => this.#onThrown(cause),
    )
  }

  /** Without a cleanup, an async task that has read its signal has done its work. One that only serves calls goes on. */
  #onReturned(result: unknown, wasAsync: boolean): void {
    const cleanUp = typeof result === 'function' ? (result as () => unknown) : undefined
    const hasReadSignal = this.#controller !== undefined
    if (cleanUp !== undefined && this.isAborted) this.runCleanup(cleanUp)
    else this.#cleanUp = cleanUp
    if (cleanUp === undefined && !hasReadSignal && this.handler === undefined && !this.isAborted)
      this.#settle('unstoppable')
    else this.#settle(cleanUp === undefined && wasAsync && hasReadSignal ? 'ended' : 'returned')
  }

  #onThrown(cause: unknown): void {
    this.#report('task', cause)
    this.#settle('threw')
  }

  #settle(outcome: Outcome): void {
    this.#state = outcome === 'unstoppable' ? outcome : 'settled'
    if (this.isAborted) this.#checkSoon()
    else this.#owner.onSettled(outcome)
  }

  #report(source: ErrorSource, cause: unknown): void {
    if (!this.isAborted || !isOnlyAbort(cause, this.#reason)) this.#owner.onError(this, source, cause)
  }

  /** The owner is never called back from within its own call. */
  #checkSoon(): void {
    this.#owner.surroundings.handedOver()
    void Promise.resolve().then(() => this.#check())
  }

  #check(): void {
    if (!this.isAborted || this.#state !== 'settled' || (this.#cleanups?.size ?? 0) > 0) return
    this.#state = 'over'
    this.#owner.onOver()
  }
}
