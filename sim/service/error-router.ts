/** Takes the place of the process's listeners for uncaught errors while services run. All copies of the simulator share one. */
import { sharedByCopies, stopSharing } from './copies.ts'
import { mainProcess } from './main-process.ts'
import type { CodeOwner } from './owner.ts'

export interface ErrorWatch {
  /** The service that made this promise, or whose code runs now. Each copy of the simulator knows only its own. */
  readonly ownerOf: (promise?: Promise<unknown>) => CodeOwner | undefined
  /** Keeps later code from being attributed to whoever has thrown. */
  readonly clearContext: () => void
  /** False if that copy has no run in progress. Its services' errors then go where they would without any watch. */
  readonly isRunning: boolean
  /** Gets the errors without a known owner. */
  readonly stray: ((cause: unknown) => void) | undefined
  /** The `process` of that copy. */
  readonly testProcess: NodeJS.Process
}

type ErrorEvent = NodeJS.UncaughtExceptionOrigin
type Listener = (reason: unknown, detail: unknown) => void

const SHARED_AS = 'errorRouter'

/** The caller must add a watch. */
export function errorRouter(): ErrorRouter {
  return sharedByCopies(SHARED_AS, () => new ErrorRouter())
}

export class ErrorRouter {
  /** Bound: the runs in progress. */
  readonly #watches = new Set<ErrorWatch>()
  readonly #listeners = new Map<ErrorEvent, Listener>([
    ['unhandledRejection', (reason, promise) => this.#rejected(reason, promise as Promise<unknown>)],
    ['uncaughtException', (cause, origin) => this.#thrown(cause, origin)],
  ])
  /** The listeners from before the first watch. */
  readonly #replaced = new Map<ErrorEvent, readonly Listener[]>()

  constructor() {
    for (const [event, listener] of this.#listeners) {
      this.#replaced.set(event, mainProcess.listeners(event as 'uncaughtException') as Listener[])
      mainProcess.removeAllListeners(event).on(event, listener)
    }
  }

  add(watch: ErrorWatch): void {
    this.#watches.add(watch)
  }

  /** After the last one, the process gets its listeners back. */
  remove(watch: ErrorWatch): void {
    if (!this.#watches.delete(watch) || this.#watches.size > 0) return
    for (const [event, listeners] of this.#replaced) for (const listener of listeners) mainProcess.on(event, listener)
    this.close()
  }

  /** Ends all watches, and drops the replaced listeners, as when the test file that they belong to has ended. */
  close(): void {
    if (this.#replaced.size === 0) return
    for (const [event, listener] of this.#listeners) mainProcess.off(event, listener)
    this.#watches.clear()
    this.#replaced.clear()
    stopSharing(SHARED_AS)
  }

  #rejected(reason: unknown, promise: Promise<unknown>): void {
    const owner = this.#ownerOf(promise)
    if (owner === undefined) this.#unowned('unhandledRejection', reason, promise)
    else owner.uncaught(reason, 'unhandledRejection', promise)
  }

  #thrown(cause: unknown, origin: unknown): void {
    const watches = [...this.#watches]
    // The kernel counts uncaught errors there.
    for (const each of new Set(watches.map(({ testProcess }) => testProcess)))
      if (each !== mainProcess) each.emit('uncaughtExceptionMonitor', cause as Error)
    const owner = this.#ownerOf()
    if (owner !== undefined) owner.uncaught(cause, 'uncaughtException')
    // Other rejections have their own event, so this is that of the entry file. It cannot go on, and no run may report in its place.
    else if (origin === 'unhandledRejection') this.#passOn('uncaughtException', cause, origin)
    else this.#unowned('uncaughtException', cause, origin)
    for (const { clearContext } of watches) clearContext()
  }

  #ownerOf(promise?: Promise<unknown>): CodeOwner | undefined {
    return this.#watches
      .values()
      .find(({ isRunning, ownerOf }) => isRunning && ownerOf(promise))
      ?.ownerOf(promise)
  }

  /** For an error that no service in a run has caused. */
  #unowned(event: ErrorEvent, reason: unknown, detail: unknown): void {
    const promise = event === 'unhandledRejection' ? (detail as Promise<unknown>) : undefined
    const isOfIdleCopy = this.#watches.values().some(({ ownerOf }) => ownerOf(promise))
    const reports = isOfIdleCopy ? [] : [...this.#watches].flatMap(({ stray }) => stray ?? [])
    for (const report of reports) report(reason)
    if (reports.length === 0) this.#passOn(event, reason, detail)
  }

  #passOn(event: ErrorEvent, reason: unknown, detail: unknown): void {
    const listeners = this.#replaced.get(event) ?? []
    // Nobody else listens, so the error ends the process as usual. Jest may bring back the listener of a closed router beside others.
    if (listeners.length === 0 && mainProcess.listenerCount(event) <= 1) throw reason
    for (const listener of listeners) listener.call(mainProcess, reason, detail)
  }
}
