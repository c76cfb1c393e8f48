/**
 * `setImmediate` on a simulated host. An immediate normally takes no virtual time, but a loop of them that polls for a timer, a clock or a
 * message would then never end. So the iterations of an unbroken loop take longer and longer: work that is split into a few thousand steps
 * is done within milliseconds, and a long wait costs one event for each virtual millisecond.
 */
import { inThisContext } from '../../service/outside.ts'
import type { SimulatedNode } from '../answers.ts'
import { TimerHandle } from './handle.ts'
import { perProcess } from '../patching.ts'

const FREE_ITERATIONS = 100
/** Each further iteration takes this much longer than the one before. */
const SLOWDOWN_MS = 0.000_01
/** The resolution of timers and `Date`, so that a loop misses no step of them. */
const MAX_ITERATION_MS = 1

/** Runs the immediates of one process in order, each as an event of its own so that promises settle between them. */
class ImmediateQueue {
  readonly #node: SimulatedNode
  /** Callbacks of the next iteration, if that is delayed. Bound: those that the process sets. */
  readonly #delayed: (() => void)[] = []
  #lastRunMs = -1
  #lastIteration = 0

  constructor(node: SimulatedNode) {
    this.#node = node
  }

  add(callback: () => void): void {
    const { host } = this.#node
    if (this.#delayed.length > 0) return void this.#delayed.push(callback)
    const iteration = host.process.scheduler.nowMs === this.#lastRunMs ? this.#lastIteration + 1 : 1
    if (iteration <= FREE_ITERATIONS) return this.#runSoon(callback, iteration)
    this.#delayed.push(callback)
    host.after(Math.min(iteration * SLOWDOWN_MS, MAX_ITERATION_MS), () => {
      for (const later of this.#delayed.splice(0).slice(1)) this.#runSoon(later, iteration)
      this.#run(callback, iteration)
    })
  }

  #runSoon(callback: () => void, iteration: number): void {
    this.#node.host.after(0, () => this.#run(callback, iteration))
  }

  #run(callback: () => void, iteration: number): void {
    this.#lastRunMs = this.#node.host.process.scheduler.nowMs
    this.#lastIteration = iteration
    callback()
  }
}

const queueOf = perProcess((node) => new ImmediateQueue(node))

export class Immediate extends TimerHandle {
  constructor(node: SimulatedNode, callback: () => void) {
    super(node)
    this.setPending(true)
    queueOf(node).add(
      inThisContext(() => {
        if (this._destroyed) return
        this.close()
        callback.call(this)
      }),
    )
  }

  override hasRef(): boolean {
    return !this._destroyed && super.hasRef()
  }

  override close(): this {
    this.setPending(false)
    return this
  }
}
