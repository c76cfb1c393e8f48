/**
 * Each copy of undici drives all its longer timeouts from one timer. A program loads its own copy, so that timer runs on its clock.
 * Services share a copy, and all hosts share the one in Node. Its timer runs only for the test itself: on a host it would fire the
 * timeouts of the others, and end with that host.
 */
import { isCalledByNode } from '../../service/guard/caller.ts'
import { warnOutside } from '../../service/guard/warn.ts'
import { presentNode, type SimulatedNode } from '../answers.ts'
import { presentProgram } from '../patching.ts'

/** The name of the timer's callback, and its delay. */
const [TICK, TICK_MS] = ['onTick', 499]

export function patchUndiciTick(holder: { setTimeout: typeof setTimeout }): void {
  const apply = (original: typeof setTimeout, self: unknown, given: unknown[]): unknown => {
    const [then, ms] = given
    const start = (): NodeJS.Timeout => Reflect.apply(original, self, given) as NodeJS.Timeout
    const isTick = ms === TICK_MS && typeof then === 'function' && then.name === TICK
    return isTick ? new UndiciTick(start, isCalledByNode({ kind: 'api', entry: apply })) : start()
  }
  holder.setTimeout = new Proxy(holder.setTimeout, { apply })
}

export function warnOfSharedTimeouts(): void {
  warnOutside(
    'a timeout of undici',
    'never fires, because all hosts share that copy of undici. Pass AbortSignal.timeout() as the signal, or load undici in a program',
  )
}

export class UndiciTick {
  readonly #start: () => NodeJS.Timeout
  readonly #isBuiltIn: boolean
  /** The program whose copy this is. */
  readonly #owner: SimulatedNode | undefined
  /** By the process on whose clock it runs. Bound: the owner, and undefined for the test. */
  readonly #timers = new Map<SimulatedNode | undefined, NodeJS.Timeout>()

  constructor(start: () => NodeJS.Timeout, isBuiltIn: boolean) {
    this.#start = start
    this.#isBuiltIn = isBuiltIn
    this.#owner = isBuiltIn ? undefined : presentProgram()
    this.refresh()
  }

  refresh(): this {
    const node = presentNode()
    if (node === undefined || node === this.#owner)
      this.#timers.set(node, this.#timers.get(node)?.refresh() ?? this.#start().unref())
    // The timeouts of Node's own fetch are simulated in web/fetch.ts.
    else if (!this.#isBuiltIn) warnOfSharedTimeouts()
    return this
  }

  /** It never keeps a process running. */
  unref(): this {
    return this
  }

  close(): void {
    for (const timer of this.#timers.values()) timer.close()
  }
}
