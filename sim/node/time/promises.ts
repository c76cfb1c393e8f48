/** `node:timers/promises` on the clock of the host. */
import { addAbortListener } from 'node:events'
import type { TimerOptions } from 'node:timers'
import timersPromises from 'node:timers/promises'
import { answer, type SimulatedNode } from '../answers.ts'
import type { TimerHandle } from './handle.ts'
import { Immediate } from './immediate.ts'
import { delayOf, Timeout } from './timeout.ts'

type Args = [ms?: number | undefined, value?: unknown, options?: TimerOptions | undefined]

const realTimeout = timersPromises.setTimeout

export function patchTimerPromises(): void {
  answer<unknown, Args>(timersPromises, 'setTimeout', sleep)
  answer<unknown, Args>(timersPromises, 'setInterval', ticks)
  answer<unknown, [value?: unknown, options?: TimerOptions]>(timersPromises, 'setImmediate', (node, [value, options]) =>
    nextIteration(node, value, options),
  )
  const scheduler = Object.getPrototypeOf(timersPromises.scheduler) as object
  answer<unknown, [ms: number, options?: TimerOptions]>(scheduler, 'wait', (node, [ms, options]) =>
    sleep(node, [ms, undefined, options]),
  )
  answer(scheduler, 'yield', (node) => nextIteration(node))
}

/** What Node throws when something is ended by its signal. */
export function abortError(signal: AbortSignal | undefined): Error {
  return Object.assign(new Error('The operation was aborted', { cause: signal?.reason }), {
    name: 'AbortError',
    code: 'ABORT_ERR',
  })
}

function sleep(node: SimulatedNode, [ms, value, options]: Args): Promise<unknown> {
  if (!isValidDelay(ms)) return realTimeout(ms)
  return wait(node, value, options, (done) => new Timeout(node, done, delayOf(node, ms)))
}

function nextIteration(node: SimulatedNode, value?: unknown, options?: TimerOptions): Promise<unknown> {
  return wait(node, value, options, (done) => new Immediate(node, done))
}

function wait(
  node: SimulatedNode,
  value: unknown,
  options: TimerOptions | undefined,
  start: (done: () => void) => TimerHandle,
): Promise<unknown> {
  return (
    earlyOutcome(node, options) ??
    new Promise((resolve, reject) => {
      const { signal, ref = true } = options ?? {}
      const timer = start(() => {
        listener?.[Symbol.dispose]()
        resolve(value)
      })
      if (!ref) timer.unref()
      const listener =
        signal &&
        addAbortListener(signal, () => {
          timer.close()
          reject(abortError(signal))
        })
    })
  )
}

/** The interval keeps its pace while the consumer is busy, and missed ticks are delivered afterwards. */
async function* ticks(node: SimulatedNode, [ms, value, options]: Args): AsyncGenerator {
  if (!isValidDelay(ms)) await realTimeout(ms)
  const outcome = earlyOutcome(node, options)
  if (outcome !== undefined) return outcome
  const { signal, ref = true } = options ?? {}
  let backlog = 0
  let wake = (): void => {}
  const interval = new Timeout(
    node,
    () => {
      backlog++
      wake()
    },
    delayOf(node, ms),
    true,
  )
  if (!ref) interval.unref()
  const listener =
    signal &&
    addAbortListener(signal, () => {
      interval.close()
      wake()
    })
  try {
    for (;;) {
      for (; backlog > 0; backlog--) yield value
      if (signal?.aborted === true) throw abortError(signal)
      await new Promise<void>((resolve) => (wake = resolve))
    }
  } finally {
    interval.close()
    listener?.[Symbol.dispose]()
  }
}

/** The result of a call that starts no timer; undefined if it should start one. */
function earlyOutcome(node: SimulatedNode, options: TimerOptions = {}): Promise<unknown> | undefined {
  // The signals of an ended process are aborted. If this rejected, a loop that retries at once would never end.
  if (node.host.process.ended) return new Promise(() => {})
  // Node rejects these with its own errors before it sets a timer.
  return !areValid(options) || options.signal?.aborted === true ? realTimeout(1, undefined, options) : undefined
}

function areValid(options: unknown): boolean {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) return false
  const { signal, ref = true } = options as TimerOptions
  return typeof ref === 'boolean' && (signal === undefined || 'aborted' in Object(signal))
}

/** Node rejects any other with its own error before it sets a timer. */
function isValidDelay(ms: unknown): boolean {
  return ms === undefined || typeof ms === 'number'
}
