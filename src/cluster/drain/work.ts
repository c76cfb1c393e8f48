/** The registry of the work that this member has accepted and not finished. A leave waits for it. */
import { STAGE, type Stage } from './stages.ts'
import { type Ticket, Tickets } from './tickets.ts'

/** For messages that wait ahead of all handlers. */
export const ANY_HANDLER: unique symbol = Symbol()

/** A handler, by what a warning calls it. An object tells it from others of that name. */
export type Consumer = string | NamedConsumer

export interface NamedConsumer {
  readonly name: string
  /** Whether each of its calls so far was a request, whose caller learns if it is cut. */
  servesOnlyRequests?: boolean
}

export function nameOf(consumer: Consumer): string {
  return typeof consumer === 'string' ? consumer : consumer.name
}

/** A message that waits, a queue of such messages, or other work whose ticket can change. */
export interface Entry {
  /** Undefined while a leave need not wait for it. */
  readonly ticket: Ticket | undefined
  /** Undefined if its end has a warning of its own. */
  readonly consumer?: Consumer | undefined
  /** For messages that wait: the consumer whose progress is theirs too. */
  readonly waitsFor?: Consumer | typeof ANY_HANDLER | undefined
  /** Whether it has a one-way message that has yet to reach its handler. Read only at the cluster's end. */
  readonly hasMessage?: boolean | undefined
  /** A leave has run out of time for it, and is announced now. */
  onOverdue?(): void
  /** The cluster has closed before it. */
  end?(): void
}

/** One call of a handler. If it has a `consumer`, its ticket must not change. */
export interface HandlerCall extends Entry {
  /** Set if it calls leave() before its first `await`. It may then await the leave, which must not wait for it. */
  hasCalledLeave: boolean
  /** Called when an async handler has settled. */
  onSettled?(): void
}

/** What the features see of the registry. */
export type Work = Pick<Registry, 'add' | 'delete' | 'changed' | 'run' | 'finished' | 'addCall' | 'deleteCall'>

export class Registry {
  /** Called when work is added, or may have ended. Only the drain sets it. */
  onChange: (() => void) | undefined
  /** The same when a handler has finished a call. */
  onFinished: ((consumer: Consumer, stage: Stage) => void) | undefined
  /** Bound: those of the queues. */
  readonly #entries = new Set<Entry>()
  /** Handlers are only counted, so that a dropped promise holds no memory. Bound: the service's handlers. */
  readonly #running = new Map<Consumer, Tickets>()
  /** This member's own requests that await a reply. */
  readonly #calls = new Tickets()
  /** The handler that is in its synchronous part. */
  #current: HandlerCall | undefined

  /** How many calls a leave would wait for, by the name of their consumer. */
  get unfinished(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>()
    const add = (consumer: Consumer, count: number): void => {
      const name = nameOf(consumer)
      counts.set(name, (counts.get(name) ?? 0) + count)
    }
    for (const [consumer, { total }] of this.#running) add(consumer, total)
    for (const { consumer, ticket } of this.#entries)
      if (consumer !== undefined && ticket !== undefined) add(consumer, 1)
    return counts
  }

  /** The consumers that have calls or messages of that stage or an earlier one. */
  busy(upTo: Stage): ReadonlySet<Consumer | typeof ANY_HANDLER> {
    const isDue = (stage: Stage | undefined): boolean => stage !== undefined && stage <= upTo
    const busy = new Set<Consumer | typeof ANY_HANDLER>()
    for (const [consumer, { earliest }] of this.#running) if (isDue(earliest)) busy.add(consumer)
    for (const { ticket, consumer, waitsFor = consumer } of this.#entries)
      if (waitsFor !== undefined && isDue(ticket)) busy.add(waitsFor)
    return busy
  }

  /** Whether an accepted one-way message has yet to reach its handler. */
  get hasMessage(): boolean {
    return this.#entries.values().some(({ hasMessage, ticket }) => hasMessage === true && ticket !== STAGE.late)
  }

  /** Whether work of that stage or an earlier one is open, apart from this member's own requests. */
  has(upTo: Stage): boolean {
    const isDue = (stage: Stage | undefined): boolean => stage !== undefined && stage <= upTo
    if (this.#current?.hasCalledLeave === false && isDue(this.#current.ticket)) return true
    return (
      this.#running.values().some(({ earliest }) => isDue(earliest)) ||
      this.#entries.values().some(({ ticket }) => isDue(ticket))
    )
  }

  /** The same with those requests. */
  awaits(upTo: Stage): boolean {
    return (this.#calls.earliest ?? Infinity) <= upTo || this.has(upTo)
  }

  add(entry: Entry): void {
    this.#entries.add(entry)
    this.onChange?.()
  }

  delete(entry: Entry): void {
    if (this.#entries.delete(entry)) this.onChange?.()
  }

  /** The ticket of an entry may have changed. */
  changed(): void {
    this.onChange?.()
  }

  /** This member has made a request, which is open until {@link deleteCall}. */
  addCall(ticket: Ticket): void {
    this.#calls.add(ticket, 1)
  }

  deleteCall(ticket: Ticket): void {
    this.#calls.add(ticket, -1)
    this.onChange?.()
  }

  /** Runs a handler, which is open until its promise has settled. `start` must neither throw nor reject. */
  run(call: HandlerCall, start: () => Promise<unknown> | undefined): Promise<unknown> | undefined {
    const outer = this.#current
    this.#current = call
    const result = start()
    this.#current = outer
    if (result === undefined) this.finished(call)
    else this.#await(call, result)
    return result
  }

  /** A handler has finished a call. {@link run} reports that itself. */
  finished(call: Entry): void {
    if (this.onFinished === undefined) return
    const { consumer, ticket } = call
    if (consumer !== undefined && ticket !== undefined) this.onFinished(consumer, ticket)
  }

  onOverdue(): void {
    for (const entry of this.#entries) entry.onOverdue?.()
  }

  onLeaveCalled(): void {
    if (this.#current !== undefined) this.#current.hasCalledLeave = true
  }

  /** Forgets all that is open. The handlers of `close` are added after this. */
  end(): void {
    for (const entry of this.#entries) entry.end?.()
    this.#entries.clear()
    this.#running.clear()
  }

  /** A method of its own, so that a pending call does not keep its arguments. */
  #await(call: HandlerCall, result: Promise<unknown>): void {
    const { consumer, ticket, hasCalledLeave } = call
    const isCounted = consumer !== undefined && ticket !== undefined && !hasCalledLeave
    const counts = isCounted ? this.#running.getOrInsertComputed(consumer, newTickets) : undefined
    if (isCounted) counts?.add(ticket, 1)
    else if (!hasCalledLeave) this.#entries.add(call)
    this.onChange?.()
    void result.then(() => {
      if (isCounted) counts?.add(ticket, -1)
      else this.#entries.delete(call)
      if (isCounted && this.#running.get(consumer)?.total === 0) this.#running.delete(consumer)
      this.finished(call)
      this.onChange?.()
      call.onSettled?.()
    })
  }
}

function newTickets(): Tickets {
  return new Tickets()
}
