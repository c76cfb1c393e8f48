/**
 * `setImmediate` on a simulated host. An immediate normally takes no virtual time, but a loop of them that polls for a timer, a clock or a
 * message would then never end. So the iterations of an unbroken loop take longer and longer: work that is split into a few thousand steps
 * is done within milliseconds, and a long wait costs one event for each virtual millisecond.
 */
import type { SimulatedNode } from '../answers.ts'
import { TimerHandle } from './handle.ts'
import { perProcess } from '../patching.ts'

const FREE_ITERATIONS = 100
/** Each further iteration takes this much longer than the one before. */
const SLOWDOWN_MS = 0.000_01
/** The resolution of timers and `Date`, so that a loop misses no step of them. */
const MAX_ITERATION_MS = 1

/** Node runs all immediates of one iteration of its loop, or none. */
interface Batch {
  hasStarted: boolean
}

interface Entry {
  readonly batch: Batch
  readonly callback: () => void
}

/** Runs the immediates of one process in order, each as an event of its own so that promises settle between them. */
class ImmediateQueue {
  readonly #node: SimulatedNode
  /** Callbacks of the next iteration, if that is delayed. Bound: those that the process sets. */
  readonly #delayed: Entry[] = []
  /** Those whose turn has come, while a program decides whether to exit. Bound: the same. */
  readonly #due: Entry[] = []
  #batch: Batch = { hasStarted: false }
  /** See {@link markOutsidePoll}. */
  lastEventOutsidePoll: number = -1
  #lastRunMs = -1
  #lastIteration = 0

  constructor(node: SimulatedNode) {
    this.#node = node
  }

  add(callback: () => void): void {
    const { host } = this.#node
    if (this.#batch.hasStarted) this.#batch = { hasStarted: false }
    const entry = { batch: this.#batch, callback }
    if (this.#delayed.length > 0) return void this.#delayed.push(entry)
    const iteration = host.process.scheduler.nowMs === this.#lastRunMs ? this.#lastIteration + 1 : 1
    if (iteration <= FREE_ITERATIONS) return this.#runSoon(entry, iteration)
    this.#delayed.push(entry)
    host.after(Math.min(iteration * SLOWDOWN_MS, MAX_ITERATION_MS), () => {
      for (const later of this.#delayed.splice(0).slice(1)) this.#runSoon(later, iteration)
      this.#run(entry, iteration)
    })
  }

  #runSoon(entry: Entry, iteration: number): void {
    this.#node.host.after(0, () => this.#run(entry, iteration))
  }

  #run(entry: Entry, iteration: number): void {
    this.#lastRunMs = this.#node.host.process.scheduler.nowMs
    this.#lastIteration = iteration
    this.#due.push(entry)
    this.#runFirstDue()
  }

  #runFirstDue(): void {
    const { host } = this.#node
    const { batch, callback } = this.#due[0] as Entry
    // An idle program starts no further iteration. Its next events end it, unless a `beforeExit` listener adds work.
    if (!batch.hasStarted && host.control.program !== undefined && host.process.idle)
      return void host.after(0, () => this.#runFirstDue())
    batch.hasStarted = true
    this.#due.shift()
    markOutsidePoll(this.#node)
    callback()
  }
}

const queueOf = perProcess((node) => new ImmediateQueue(node))

/**
 * Notes that the present event is no I/O callback. Node runs the immediates that an I/O callback sets before it next asks whether
 * the loop is alive, so only those run even if they are unreferenced.
 */
export function markOutsidePoll(node: SimulatedNode): void {
  queueOf(node).lastEventOutsidePoll = node.host.process.scheduler.eventNumber
}

/** A closing handle keeps Node's loop alive for one more iteration, with its unreferenced immediates. */
export function holdWhileClosing(node: SimulatedNode): void {
  if (node.host.control.program !== undefined && !node.host.process.ended) queueOf(node).add(node.hold())
}

export class Immediate extends TimerHandle {
  constructor(node: SimulatedNode, callback: () => void) {
    super(node, queueOf(node).lastEventOutsidePoll !== node.host.process.scheduler.eventNumber)
    this.setPending(true)
    queueOf(node).add(
      node.later(() => {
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
