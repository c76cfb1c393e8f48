/** Makes calls, aborts their signals, and compares each outcome with the table of calls. */
import { getEventListeners } from 'node:events'
import { RollcallError } from '../../src/index.ts'
import { CALLS } from './calls.ts'
import type { Subject } from './subject.ts'

/** When a signal aborts. The numbers are milliseconds after the call. */
export const ABORTS = ['before', 'right after', 'in a microtask', 1, 150, 'never'] as const

export interface Step {
  readonly call: string
  /** Without it, the call gets no signal. */
  readonly abort?: (typeof ABORTS)[number] | undefined
}

export class Caller {
  readonly #subject: Subject
  readonly #open = new Set<{ readonly call: string; readonly mayWait: boolean }>()
  readonly #signals = new Map<AbortSignal, string>()

  constructor(subject: Subject) {
    this.#subject = subject
  }

  get open(): string[] {
    return [...this.#open].map(({ call }) => call)
  }

  /** The open calls that must settle without the end of the cluster. */
  get due(): string[] {
    return [...this.#open].filter(({ mayWait }) => !mayWait).map(({ call }) => call)
  }

  get stillListening(): string[] {
    return [...this.#signals]
      .filter(([signal]) => getEventListeners(signal, 'abort').length > 0)
      .map(([, call]) => call)
  }

  make({ call, abort: when }: Step): void {
    const { run, takesSignal, waits } = CALLS[call]
    const controller = takesSignal && when !== undefined ? new AbortController() : undefined
    const abort = () => controller?.abort(new Error('aborted'))
    const entry = { call, mayWait: waits === true && (controller === undefined || when === 'never') }
    if (when === 'before') abort()
    const { onSuccess, onFailure } = this.#expect(call, controller?.signal)
    this.#open.add(entry)
    if (controller) this.#signals.set(controller.signal, call)

    try {
      const outcome = Promise.resolve(run(this.#subject, controller?.signal))
      void outcome.then(onSuccess, onFailure).then(() => this.#open.delete(entry))
    } catch (error) {
      onFailure(error)
      this.#open.delete(entry)
    }
    if (when === 'right after') abort()
    if (when === 'in a microtask') queueMicrotask(abort)
    if (typeof when === 'number') void this.#subject.world.sleep(when).then(abort)
  }

  /** Reads the state before the call. */
  #expect(call: string, signal: AbortSignal | undefined) {
    const subject = this.#subject
    const { refused, outlastsEnd, leaves, fails = [], failsInTrouble = [], failsWithKeySource = [] } = CALLS[call]
    const [{ state }, { check, isCalm: wasCalm }] = [subject.cluster, subject]
    const isRefused = refused === undefined ? false : refused(subject, signal)
    const mustFail = leaves === true && subject.hasStuckMessages && state === 'running' && !subject.isEnding
    // It may start a handler, which may then make requests.
    if (isRefused !== true) subject.isDrained = false

    const isAllowed = (code): boolean => {
      if (fails.includes(code)) return true
      if (failsInTrouble.includes(code)) return !wasCalm || !subject.isCalm
      if (failsWithKeySource.includes(code)) return subject.hasKeySource
      // `close` also stands for a signal or a timeout of 0.
      if (leaves && ['ROLLCALL_STATE', 'ROLLCALL_TIMEOUT'].includes(code))
        return subject.called.has('close') || subject.hasStuckQueue
      if (code !== 'ROLLCALL_STATE') return false
      const hasEnded = subject.isEnding && !subject.mustBeDraining
      const isInterrupted = refused !== undefined && !outlastsEnd && (hasEnded || refused(subject) === true)
      return isRefused !== false || isInterrupted
    }
    return {
      onSuccess: () => {
        check(isRefused !== true, `${call} is not refused while ${state}`)
        check(!mustFail, `${call} resolves although it drops messages`)
      },
      onFailure: (error) => {
        const isAborted = signal?.aborted === true && error === signal.reason
        const isExpected = isAborted || (error instanceof RollcallError && isAllowed(error.code))
        if (!isExpected) check(false, `${call} while ${state} fails with ${error?.stack}`)
        const isRequest = /^(?:Method\.call|Cluster\.ask)\b/.test(call)
        if (isRequest && !isAborted) check(typeof error.mayHaveRun === 'boolean', `${call} fails without mayHaveRun`)
      },
    }
  }
}
