/** A task without a promise cleans up in an `abort` listener, whose error Node would report as uncaught. */

type Listener = Parameters<EventTarget['addEventListener']>[1]
type Options = Parameters<EventTarget['addEventListener']>[2]

/** From now on, `onError` gets what the listeners of this one signal throw or reject with. */
export function catchListenerErrors(signal: AbortSignal, onError: (cause: unknown) => void): void {
  const addEventListener = signal.addEventListener.bind(signal)
  const removeEventListener = signal.removeEventListener.bind(signal)
  const guards = new WeakMap<Listener, Listener>()
  function guarded(listener: Listener): Listener {
    const call = (event: Event): unknown =>
      typeof listener === 'function' ? listener.call(signal, event) : listener.handleEvent(event)
    return (event: Event) => void Promise.try(call, event).catch(onError)
  }
  function add(type: string, listener: Listener, options?: Options): void {
    addEventListener(type, listener && guards.getOrInsertComputed(listener, guarded), options)
  }
  function remove(type: string, listener: Listener, options?: Options): void {
    removeEventListener(type, guards.get(listener) ?? listener, options)
  }
  const method = { configurable: true, writable: true }
  Object.defineProperties(signal, {
    addEventListener: { ...method, value: add },
    removeEventListener: { ...method, value: remove },
  })
}
