/** The signal of one run. Node would not await its listeners, catch their errors, or call one that comes late. */

type Listener = Parameters<EventTarget['addEventListener']>[1]
type Options = Parameters<EventTarget['addEventListener']>[2]

export interface SignalOwner {
  /** Calls it now, and waits for it. */
  runCleanup(cleanUp: () => unknown): void
  /** The same after a timer. */
  runCleanupSoon(cleanUp: () => unknown): void
}

const OWNER = Symbol('owner')
/** The listeners that were added after the abort, until they are called. */
const LATE = Symbol('late')
/** Bun's own `onabort` does not call `addEventListener`. */
const HANDLER = Symbol('onabort')

interface OwnedSignal extends AbortSignal {
  [OWNER]: SignalOwner
  [LATE]?: Set<Listener>
  [HANDLER]?: Listener | null
}

/** All signals share these functions, so that an idle task holds no closure. */
const guards = new WeakMap<Listener, Listener>()
const method = { configurable: true, writable: true }
const OVERRIDES: PropertyDescriptorMap = {
  addEventListener: { ...method, value: addEventListener },
  removeEventListener: { ...method, value: removeEventListener },
  onabort: { configurable: true, get: getHandler, set: setHandler },
}

export function controllerFor(owner: SignalOwner): AbortController {
  const controller = new AbortController()
  Object.defineProperty(Object.defineProperties(controller.signal, OVERRIDES), OWNER, { value: owner })
  return controller
}

function addEventListener(this: OwnedSignal, type: string, listener: Listener, options?: Options): void {
  if (!listener || type !== 'abort') return AbortSignal.prototype.addEventListener.call(this, type, listener, options)
  if (!this.aborted)
    return AbortSignal.prototype.addEventListener.call(this, type, guards.getOrInsertComputed(listener, guard), options)
  const late = (this[LATE] ??= new Set())
  if (late.has(listener)) return
  late.add(listener)
  const event = Object.defineProperties(new Event(type), { target: { value: this }, currentTarget: { value: this } })
  // In a microtask, a loop of sleeps that end at the abort would starve the event loop.
  this[OWNER].runCleanupSoon(() => late.delete(listener) && call(this, listener, event))
}

function removeEventListener(this: OwnedSignal, type: string, listener: Listener, options?: Options): void {
  if (type === 'abort') this[LATE]?.delete(listener)
  const added = (type === 'abort' && guards.get(listener)) || listener
  AbortSignal.prototype.removeEventListener.call(this, type, added, options)
}

function getHandler(this: OwnedSignal): Listener | null {
  return this[HANDLER] ?? null
}

function setHandler(this: OwnedSignal, listener: unknown): void {
  if (this[HANDLER]) this.removeEventListener('abort', this[HANDLER])
  this[HANDLER] = typeof listener === 'function' ? (listener as Listener) : null
  if (this[HANDLER]) this.addEventListener('abort', this[HANDLER])
}

function guard(listener: Listener): Listener {
  return function (this: OwnedSignal, event: Event) {
    this[OWNER].runCleanup(() => call(this, listener, event))
  }
}

function call(signal: AbortSignal, listener: Listener, event: Event): unknown {
  return typeof listener === 'function' ? listener.call(signal, event) : listener.handleEvent(event)
}
