/** When data from one member to another is overdue. */
import type { CheckedWorld, WatchedLife } from '../checker.ts'
import type { WaivingChecker } from '../waivers.ts'
import { type Reach, reachBetween, readyMs, searchMs } from './reach.ts'

/** The least that a stream carries: its initial credit in each round trip over two good links. */
export const BYTES_PER_MS = 10

/** A warning is not repeated within this time. */
const WARNING_LASTS_MS = 60_000

/** Data that a receiver is waiting for. */
export interface Pending {
  readonly atMs: number
  /** Its size and that of the data ahead of it. */
  readonly backlogBytes: number
  isWaived?: boolean
}

export class Deadline {
  readonly #checker: WaivingChecker
  readonly #from: WatchedLife
  readonly #to: WatchedLife
  readonly #heldUntilMs: ((world: CheckedWorld) => number) | undefined
  #reach: Reach = 'poor'
  /** Since when the reach is the same and neither end was interrupted. */
  #steadyMs = 0
  #arrivedMs = -Infinity
  #warnedMs: number | undefined

  /** `heldUntilMs` tells until when a fault that only this kind of data meets may keep it from the receiver. */
  constructor(
    checker: WaivingChecker,
    from: WatchedLife,
    to: WatchedLife,
    heldUntilMs?: (world: CheckedWorld) => number,
  ) {
    this.#heldUntilMs = heldUntilMs
    this.#checker = checker
    this.#from = from
    this.#to = to
  }

  /** Must be called when data becomes pending. */
  update(world: CheckedWorld): void {
    const reach = reachBetween(world, this.#from, this.#to)
    if (reach !== this.#reach) this.#steadyMs = world.nowMs
    this.#reach = reach
    const heldMs = this.#heldUntilMs?.(world) ?? -Infinity
    this.#steadyMs = Math.max(this.#steadyMs, heldMs, readyMs(world, this.#from), readyMs(world, this.#to))
  }

  arrived({ nowMs }: CheckedWorld): void {
    this.#arrivedMs = nowMs
  }

  /** The sender has warned that it cannot reach the receiver. */
  warned({ nowMs }: CheckedWorld): void {
    this.#warnedMs = nowMs
  }

  /** Whether the data has had a path, and both ends have worked, ever since it was accepted. */
  hadPath(world: CheckedWorld, { atMs }: Pending): boolean {
    this.update(world)
    return (this.#reach === 'direct' || this.#reach === 'relayed') && this.#steadyMs <= atMs
  }

  /** The rest of a sentence about the data, if it is overdue. */
  judge(world: CheckedWorld, pending: Pending): string | undefined {
    this.update(world)
    const [from, to] = [this.#from.host, this.#to.host]
    const boundMs = Math.ceil(searchMs(this.#from) + pending.backlogBytes / BYTES_PER_MS)
    if (world.nowMs <= pending.atMs + boundMs) return undefined
    const warnedMs = this.#warnedMs
    const isTold =
      warnedMs !== undefined && (warnedMs >= this.#arrivedMs || warnedMs >= pending.atMs - WARNING_LASTS_MS)
    if (this.#reach === 'none' && isTold) return undefined
    // A link that drops only large datagrams may carry earlier data, and the wait for the warning begins after that.
    const sinceMs = Math.max(this.#steadyMs, this.#reach === 'none' ? this.#arrivedMs : 0)
    if (this.#reach === 'poor' || world.nowMs <= sinceMs + boundMs) {
      if (pending.isWaived !== true) world.waive(this.#checker)
      pending.isWaived = true
      return undefined
    }
    const late = `has not reached ${to} within ${boundMs} ms`
    if (this.#reach === 'none') return `${late}, and ${from} has not warned that there is no path`
    return `${late}, although ${this.#reach === 'direct' ? `its links with ${from} work` : `a third member reaches both it and ${from}`}`
  }
}
