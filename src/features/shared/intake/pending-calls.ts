/**
 * The calls of one handler whose promises have not settled, and whether there is memory for another.
 *
 * An estimate alone cannot decide that. A hung call holds its message, but a promise that a debouncer has dropped holds
 * nothing. So a handler waits only if the real heap agrees with the estimate, and dropped promises are discounted.
 */
import type { Surroundings } from '../../../runtime/surroundings.ts'
import { HeapGrowth, LEAST_BYTES, STEP_BYTES } from './heap-growth.ts'
import { HeapTrials, isNearlyFull } from './heap-trials.ts'

const MIB = 1024 * 1024

/** With ample memory, calls stop once the process has grown by this much, or by the higher limit that they were given. */
const GROWTH_BYTES = 128 * MIB

/** Below this estimate, that growth is not taken for theirs. */
const SUSPECT_BYTES = GROWTH_BYTES / 4

/** In a fuller heap, the calls may take half of what was free. The service's own data may fill the rest. */
const HEAP_SHARE = 2 / 3

/** This share of the limit always counts as free. With young garbage, a healthy heap can seem to be beyond its limit. */
const LEAST_FREE_SHARE = 1 / 64

/** Beyond this estimate, each further call is discounted if its promise is garbage-collected. */
const WATCHED_BYTES = 64 * 1024

/** A handler works through a backlog if one of its older calls has settled within this time. */
const BACKLOG_MS = 5000

export interface PendingCall {
  /** The estimate of what it holds. Zero once it has ended. */
  bytes: number
  /** The bytes of all calls that have begun, up to and including this one. */
  readonly position: number
}

export class PendingCalls {
  readonly #surroundings: Pick<Surroundings, 'now' | 'heap'>
  readonly #mostGrowthBytes: number
  readonly #growth = new HeapGrowth()
  readonly #trials = new HeapTrials()
  #position = 0
  #bytes = 0
  /** A call may begin below this, without a look at the heap. So one that ends always makes room for another. */
  #allowedBytes = LEAST_BYTES
  #isRefusing = false
  /** The calls up to this position seem dropped. The estimate of the others is `#heldBytes`. */
  #droppedPosition = 0
  #heldBytes = 0
  #backlogAt = -Infinity
  #collected: FinalizationRegistry<PendingCall> | undefined

  /** `growthBytes` raises the growth at which calls stop although memory is ample. It has no effect in the simulator. */
  constructor(surroundings: Pick<Surroundings, 'now' | 'heap'>, growthBytes: number = 0) {
    this.#surroundings = surroundings
    this.#mostGrowthBytes = Math.max(GROWTH_BYTES, growthBytes)
  }

  get hasRoom(): boolean {
    if (this.#bytes >= this.#allowedBytes && this.#mayGrow()) this.#allowedBytes = this.#bytes + this.#growth.stepBytes
    this.#isRefusing = this.#bytes >= this.#allowedBytes
    return !this.#isRefusing
  }

  add(promise: Promise<unknown>, bytes: number): PendingCall {
    const call = { bytes, position: (this.#position += bytes) }
    this.#bytes += bytes
    this.#heldBytes += bytes
    // Not in the simulator, whose runs must not depend on the garbage collector.
    if (this.#bytes > WATCHED_BYTES && this.#surroundings.heap !== undefined)
      (this.#collected ??= new FinalizationRegistry((dropped) => this.#remove(dropped))).register(promise, call)
    return call
  }

  /** A backlog ends its oldest calls first. A debouncer that gets no further message ends only its newest. */
  onSettled(call: PendingCall): void {
    const youngerBytes = this.#position - call.position
    if (2 * youngerBytes > this.#heldBytes && this.#heldBytes > STEP_BYTES) this.#backlogAt = this.#surroundings.now()
    this.#remove(call)
    if (youngerBytes > 0 || !this.#isRefusing || this.#surroundings.now() < this.#backlogAt + BACKLOG_MS) return
    // A quick call among hung ones looks the same, and each such mistake gives them half of the free heap.
    const heap = this.#surroundings.heap?.()
    if (heap !== undefined && isNearlyFull(heap)) return
    this.#droppedPosition = this.#position
    this.#heldBytes = 0
    this.#forgetGrowth()
  }

  #remove(call: PendingCall): void {
    this.#bytes -= call.bytes
    if (call.position > this.#droppedPosition) this.#heldBytes -= call.bytes
    call.bytes = 0
    const { stepBytes } = this.#growth
    this.#allowedBytes = Math.max(LEAST_BYTES, Math.min(this.#allowedBytes, this.#bytes + stepBytes))
    if (this.#heldBytes < Math.max(LEAST_BYTES, stepBytes)) this.#forgetGrowth()
  }

  #forgetGrowth(): void {
    this.#growth.reset()
    this.#trials.reset()
  }

  #mayGrow(): boolean {
    const heap = this.#surroundings.heap?.()
    if (heap === undefined) return this.#heldBytes < GROWTH_BYTES
    const { usedBytes, limitBytes } = heap
    const growth = this.#growth
    growth.onReading(heap, this.#position, this.#heldBytes)
    if (growth.bytes > this.#mostGrowthBytes && this.#heldBytes > SUSPECT_BYTES) return false
    if (usedBytes < limitBytes * HEAP_SHARE || growth.bytesOfCalls < limitBytes - usedBytes) return true
    // This share never shrinks, so a figure that is too low would let hung calls fill the heap.
    if (growth.gradualBytes < limitBytes * LEAST_FREE_SHARE) return true
    // If their messages explain a quarter of the growth, there is little doubt.
    return this.#heldBytes < growth.bytes / 4 && this.#trials.allows(heap, this.#surroundings.now())
  }
}
