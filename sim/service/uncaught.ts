/** Routes uncaught errors and unhandled rejections to the service that caused them. */
import { writeSync } from 'node:fs'
import { mainProcess } from './main-process.ts'
import { type CodeOwner, presentOwner, runHandler } from './owner.ts'

const testProcess = process

/** By promise: the service that made it, for promises that reject and that nobody handles. */
const ownersOfPromises = new WeakMap<object, CodeOwner>()

export function recordPromise(promise: object, owner: CodeOwner): void {
  ownersOfPromises.set(promise, owner)
}

/** The same microtask, except that an error it throws is reported to its owner. */
export function ownedMicrotask(then: () => unknown): () => unknown {
  const owner = presentOwner()
  if (owner === undefined) return then
  return () => {
    try {
      then()
    } catch (cause) {
      owner.uncaught(cause, 'uncaughtException')
    }
  }
}

const PROCESS_EVENTS = ['unhandledRejection', 'uncaughtException'] as const

type ProcessListener = (reason: unknown, detail: unknown) => void

/** Watches for uncaught errors in progress in this process. */
let uncaughtWatches = 0
/** The watches that asked for errors without a known owner. */
const strays = new Set<{ readonly report: (cause: unknown) => void }>()
/** By event: the listeners from before the first watch. */
const replacedListeners = new Map<string, readonly ProcessListener[]>()

/**
 * Reports unhandled rejections and uncaught errors to the service that caused them, until the function that it returns is called.
 * They would end a Node process, or fail the test run; those of a simulated service end the simulated run instead.
 *
 * Not each has a known owner: a promise may have been made before the watch began, or by code outside any service. `stray` is
 * called with those. Such an error fails all runs in progress, because it may have broken any of them.
 */
export function watchUncaught(stray?: (cause: unknown) => void): () => void {
  const watch = stray === undefined ? undefined : { report: stray }
  if (watch !== undefined) strays.add(watch)
  if (uncaughtWatches++ === 0) {
    for (const event of PROCESS_EVENTS) {
      replacedListeners.set(event, mainProcess.listeners(event as 'uncaughtException') as ProcessListener[])
      mainProcess.removeAllListeners(event)
    }
    mainProcess.on('unhandledRejection', rejected)
    mainProcess.on('uncaughtException', thrown)
  }
  return () => {
    if (watch !== undefined) strays.delete(watch)
    if (--uncaughtWatches > 0) return
    mainProcess.off('unhandledRejection', rejected)
    mainProcess.off('uncaughtException', thrown)
    for (const event of PROCESS_EVENTS)
      for (const listener of replacedListeners.get(event) ?? []) mainProcess.on(event, listener)
    replacedListeners.clear()
  }
}

/** A promise made between two runs has no recorded owner; then Node's async context may name its maker. */
function rejected(reason: unknown, promise: Promise<unknown>): void {
  pass('unhandledRejection', ownersOfPromises.get(promise) ?? presentOwner(), reason, promise)
}

/** The async context names the owner of an error from a tick or from a listener of an AbortSignal. For microtasks see {@link ownedMicrotask}. */
function thrown(cause: unknown, origin: unknown): void {
  // The kernel counts uncaught errors there.
  if (testProcess !== mainProcess) testProcess.emit('uncaughtExceptionMonitor', cause as Error)
  // Other rejections go to `rejected`, so this is that of the entry file. It cannot go on, and no run may report in its place.
  if (origin === 'unhandledRejection' && presentOwner() === undefined) return passOn('uncaughtException', cause, origin)
  pass('uncaughtException', presentOwner(), cause, origin)
}

function pass(
  event: NodeJS.UncaughtExceptionOrigin,
  owner: CodeOwner | undefined,
  reason: unknown,
  detail: unknown,
): void {
  if (owner !== undefined)
    return owner.uncaught(reason, event, event === 'unhandledRejection' ? (detail as Promise<unknown>) : undefined)
  if (strays.size > 0) {
    for (const { report } of strays) report(reason)
    return
  }
  passOn(event, reason, detail)
}

function passOn(event: NodeJS.UncaughtExceptionOrigin, reason: unknown, detail: unknown): void {
  const listeners = replacedListeners.get(event) ?? []
  // Nobody listened before, so the error ends the process as usual.
  if (listeners.length === 0) throw reason
  for (const listener of listeners) listener.call(mainProcess, reason, detail)
}

const STDERR = 2

/**
 * Prints why, and ends the program: a service that makes promises without end, such as one that retries immediately and for ever,
 * lets nothing else run: no event, no timer, no time limit of a test runner. Nor can an error reach the run.
 */
export function endProgram(why: string): never {
  try {
    runHandler(() => writeSync(STDERR, `${why}\n`))
    // Not as the service's own code, for which `rollcall/sim/node` refuses it.
    return runHandler(() => process.exit(1))
  } finally {
    // Still running: test runners replace process.exit.
    runHandler(() => process.kill(process.pid, 'SIGKILL'))
  }
}
