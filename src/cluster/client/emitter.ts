import { EventEmitter } from 'eventemitter3'
import { refuseListenerOptions } from './ignored-arguments.ts'
import { type EventContext, isolate, type Isolated } from './isolate.ts'

/** A function of the user's, with any parameters. */
export type Handler = (...values: never[]) => unknown

type Call = Isolated<unknown[]>

interface Registrations {
  /** A handler has one call for each time that it was added. */
  readonly calls: Map<Handler, Set<Call>>
  /** Still in the emitter, which takes linear time for each removal. They are swept together. */
  readonly removed: Set<Call>
}

export interface EmitterWatcher {
  readonly onAdded: () => void
  readonly onOff: (call: Call) => void
}

/**
 * The user's event handlers. What one throws or rejects with goes to the context, and the next one still runs.
 * An event reaches the handlers that were registered when it began, in their order.
 */
export class Emitter {
  readonly #context: EventContext
  readonly #watcher: EmitterWatcher | undefined
  readonly #emitter = new EventEmitter()
  /** Key: an event that has handlers. Bound: the service's own calls. */
  readonly #events = new Map<string, Registrations>()

  constructor(context: EventContext, watcher?: EmitterWatcher) {
    this.#context = context
    this.#watcher = watcher
  }

  has(event: string): boolean {
    return this.#events.has(event)
  }

  handlersOf(event: string): readonly Handler[] {
    return [...(this.#events.get(event)?.calls.keys() ?? [])]
  }

  on(event: string, handler: Handler): void {
    this.#add(event, handler, isolate(handler as Call, this.#context))
  }

  once(event: string, handler: Handler): void {
    const isolated = isolate(handler as Call, this.#context)
    let hasRun = false
    const call = (...values: unknown[]): Promise<unknown> | undefined => {
      // An earlier handler may have caused the same event again.
      if (hasRun) return undefined
      hasRun = true
      this.#remove(event, handler, call)
      return isolated(...values)
    }
    this.#add(event, handler, call)
  }

  /** Removes the handler, however often it was added. */
  off(event: string, handler: Handler): void {
    for (const call of this.#events.get(event)?.calls.get(handler) ?? []) {
      this.#remove(event, handler, call)
      this.#watcher?.onOff(call)
    }
  }

  /** Each call is work until its promise has settled. */
  emit(event: string, ...values: unknown[]): void {
    for (const call of this.calls(event)) this.#context.runHandler(`a handler of "${event}"`, () => call(...values))
  }

  /** For a caller that runs the handlers as work itself. */
  calls(event: string): readonly Call[] {
    this.#sweep(event)
    return this.#emitter.listeners(event) as Call[]
  }

  #add(event: string, handler: Handler, call: Call): void {
    const { calls } = this.#events.getOrInsertComputed(event, () => ({ calls: new Map(), removed: new Set() }))
    calls.getOrInsert(handler, new Set()).add(call)
    this.#emitter.on(event, call)
    this.#watcher?.onAdded()
  }

  #remove(event: string, handler: Handler, call: Call): void {
    const registrations = this.#events.get(event)
    const calls = registrations?.calls.get(handler)
    if (registrations === undefined || calls?.delete(call) !== true) return
    if (calls.size === 0) registrations.calls.delete(handler)
    if (2 * registrations.removed.add(call).size > this.#emitter.listenerCount(event)) this.#sweep(event)
    if (registrations.calls.size > 0) return
    this.#sweep(event)
    this.#events.delete(event)
  }

  #sweep(event: string): void {
    const removed = this.#events.get(event)?.removed
    if (removed === undefined || removed.size === 0) return
    const calls = this.#emitter.listeners(event) as Call[]
    this.#emitter.removeAllListeners(event)
    for (const call of calls) if (!removed.has(call)) this.#emitter.on(event, call)
    removed.clear()
  }
}

export type EventMethod<Self> = (event: string, handler: Handler) => Self

/**
 * The event methods of a feature's public object. They also accept `error`, as `node:events` requires.
 * `keyOf` checks any other name, and returns the emitter's event for it.
 */
export function eventMethods<Self>(
  emitterOf: (event: string) => Emitter,
  self: () => Self,
  keyOf: (event: string) => string,
): Record<'on' | 'once' | 'off' | 'removeListener', EventMethod<Self>> {
  function method(name: 'on' | 'once' | 'off'): EventMethod<Self> {
    return (event, handler, ...extra: unknown[]) => {
      if (name !== 'off') refuseListenerOptions(name, extra)
      emitterOf(event)[name](event === 'error' ? event : keyOf(event), handler)
      return self()
    }
  }
  return { on: method('on'), once: method('once'), off: method('off'), removeListener: method('off') }
}
