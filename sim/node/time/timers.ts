/** The timers of Node, on the clock of the host: global, from `node:timers` and `node:timers/promises`, and `AbortSignal.timeout`. */
import timers from 'node:timers'
import { answer, presentNode, replace, type SimulatedNode } from '../answers.ts'
import { Immediate } from './immediate.ts'
import { patchTimerPromises } from './promises.ts'
import { delayOf, Timeout, timeoutWithId } from './timeout.ts'
import { GLOBALS } from '../realms.ts'

type Callback = (...given: readonly unknown[]) => void

/** Whether `clearImmediate` also cancels a timeout. */
const CLEARS_ANY_TIMER = Number.parseInt(process.versions.node, 10) < 24

/** How undici calls the function behind all its timeouts of more than a second, and how often. */
const [TICK, TICK_MS] = ['onTick', 499]

/**
 * A copy of undici from npm has one timer for such timeouts, whoever makes the requests. It goes on in the real world alone: if a host had
 * it, it would end with that host, for all others too.
 */
class SharedTick {
  readonly #start: () => NodeJS.Timeout
  #timer: NodeJS.Timeout | undefined

  constructor(start: () => NodeJS.Timeout) {
    this.#start = start
    this.refresh()
  }

  refresh(): this {
    if (presentNode() === undefined) this.#timer = this.#timer?.refresh() ?? this.#start()
    return this
  }

  unref(): this {
    this.#timer?.unref()
    return this
  }

  close(): void {
    this.#timer?.close()
  }
}

export function answerTimers(): void {
  for (const holder of [...GLOBALS, timers]) {
    patchSetter(
      holder,
      'setTimeout',
      (node, then, [ms, ...given]) => new Timeout(node, calls(then, given), delayOf(node, ms)),
    )
    replace(holder, 'setTimeout', (original, self, given) => {
      const [then, ms] = given
      const start = (): NodeJS.Timeout => Reflect.apply(original, self, given) as NodeJS.Timeout
      return ms === TICK_MS && typeof then === 'function' && then.name === TICK
        ? new SharedTick(() => start().unref())
        : start()
    })
    patchSetter(
      holder,
      'setInterval',
      (node, then, [ms, ...given]) => new Timeout(node, calls(then, given), delayOf(node, ms), true),
    )
    patchSetter(holder, 'setImmediate', (node, then, given) => new Immediate(node, calls(then, given)))
    for (const name of ['clearTimeout', 'clearInterval']) {
      replace(holder, name, (original, self, [timer]) => {
        const node = presentNode()
        if (timer instanceof Timeout || timer instanceof SharedTick) timer.close()
        // Ids belong to a process, so one from a host must never cancel a real timer.
        else if (node !== undefined && (typeof timer === 'number' || typeof timer === 'string'))
          timeoutWithId(node, timer)?.close()
        else original.call(self, timer)
      })
    }
    replace(holder, 'clearImmediate', (original, self, [timer]) => {
      if (timer instanceof Immediate || (timer instanceof Timeout && CLEARS_ANY_TIMER)) timer.close()
      else if (!(timer instanceof Timeout)) original.call(self, timer)
    })
  }
  patchTimerPromises()
  answer<unknown, [ms: number]>(AbortSignal, 'timeout', (node, [ms], _, original) => {
    if (!Number.isInteger(ms) || ms < 0 || ms > 0xffff_ffff) return original(ms)
    const controller = new AbortController()
    new Timeout(
      node,
      () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
      delayOf(node, ms),
    ).unref()
    return controller.signal
  })
}

/** A call without a callback goes to the original, which throws Node's own error. */
function patchSetter(
  holder: object,
  name: string,
  start: (node: SimulatedNode, then: Callback, rest: unknown[]) => object,
): void {
  answer<unknown, unknown[]>(holder, name, (node, [then, ...rest], _, original) => {
    return typeof then === 'function' ? start(node, then as Callback, rest) : original(then)
  })
}

/** Binds the arguments and passes on `this`, which is the timer. */
function calls(then: Callback, given: readonly unknown[]): () => void {
  return function (this: unknown): void {
    Reflect.apply(then, this, given)
  }
}
