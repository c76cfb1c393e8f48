/**
 * Sharing a signal with other listeners. Libraries such as signal-exit end the process only if nobody else listens, and
 * cannot be told apart from a service's own handler. So rollcall runs first, hides while the others decide, and delays the
 * signal that they raise until its members have left. Each listener is called once, by Node.
 */
import type { EventEmitter } from 'node:events'
import { constants } from 'node:os'
import type { LeaveSignal } from '../runtime/surroundings.ts'
import { wrapMethod } from './wrap.ts'

/** Copies of rollcall in one process recognise each other's listeners by this key, so it must never change. */
const MARK = Symbol.for('rollcall.signalListener')

const events: EventEmitter = process

/** Marks a listener as rollcall's. */
export function marked(listener: () => void): () => void {
  return Object.assign(listener, { [MARK]: true })
}

/** Whether anything but rollcall listens to the signal. */
export function isShared(signal: LeaveSignal): boolean {
  return process.listeners(signal).some((listener) => !(MARK in listener))
}

/** Adds the listener and keeps it ahead of those that are prepended later. Returns a function that removes it. */
export function listenFirst(signal: LeaveSignal, listener: () => void): () => void {
  if (process.versions['deno'] !== undefined) return listenFirstInDeno(signal, listener)
  const moveToFront = (): void => {
    if (process.listeners(signal).indexOf(listener) <= 0) return
    // off() removes the last occurrence.
    process.prependListener(signal, listener).off(signal, listener)
  }
  const onAdded = (event: unknown, added: object): void => {
    if (event === signal && !(MARK in added)) queueMicrotask(moveToFront)
  }
  events.prependListener(signal, listener).on('newListener', onAdded)
  return () => void events.off('newListener', onAdded).off(signal, listener)
}

/** Deno calls signal listeners in the order of their addition, prepended or not. So the others are added again. */
function listenFirstInDeno(signal: LeaveSignal, listener: () => void): () => void {
  const others = events.rawListeners(signal).filter((other) => !(MARK in other)) as (() => void)[]
  events.on(signal, listener)
  for (const other of others) events.off(signal, other)
  for (const other of others) events.on(signal, other)
  return () => void events.off(signal, listener)
}

/** Removes the listener for the rest of the current delivery, so that the others do not count it. */
export function hideDuringDelivery(signal: LeaveSignal, listener: () => void): void {
  const show = (): void => {
    events.off('removeListener', onRemoved)
    if (!process.listeners(signal).includes(listener)) process.prependListener(signal, listener)
  }
  const onRemoved = (event: unknown, removed: object): void => {
    if (event !== signal || MARK in removed) return
    // A once() handler may be draining requests. Take its place, or the remaining listeners would end the process.
    if (isShared(signal)) show()
    // Node stops catching a signal with its last listener and resumes on this event. npm delivers Ctrl-C twice.
    else events.emit('newListener', signal, listener)
  }
  events.off(signal, listener).on('removeListener', onRemoved)
  queueMicrotask(show)
}

/**
 * Holds the signal back when the process sends it to itself, until the returned function is called. `onChange` is told
 * whether it is due afterwards, which follows what Node would have done without rollcall: a signal that nobody listens to
 * is fatal, and any other is discarded if the last listener is removed before its delivery.
 */
export function deferRaise(signal: LeaveSignal, onChange: (isDue: boolean) => void): () => void {
  let state: 'none' | 'pending' | 'fatal' = 'none'
  const onRemoved = (event: unknown): void => {
    if (event !== signal || state !== 'pending' || isShared(signal)) return
    state = 'none'
    onChange(false)
  }
  const stopIntercepting = interceptRaise(signal, () => {
    if (state !== 'fatal') state = isShared(signal) ? 'pending' : 'fatal'
    onChange(true)
  })
  events.on('removeListener', onRemoved)
  return () => {
    events.off('removeListener', onRemoved)
    stopIntercepting()
  }
}

/**
 * Calls `onRaise` instead of sending the signal when the process sends it to itself, until the returned function is called.
 * A listener would not do: Node discards a pending signal when its last listener is removed.
 */
function interceptRaise(signal: LeaveSignal, onRaise: () => void): () => void {
  return wrapMethod(process, 'kill', (_, [pid, sent = 'SIGTERM'], proceed) => {
    if (pid !== process.pid || (sent !== signal && sent !== constants.signals[signal])) return proceed()
    onRaise()
    return true
  })
}
