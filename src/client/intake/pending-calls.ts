/**
 * The calls of one handler whose promises have not settled, and whether there is memory for another.
 *
 * An estimate alone cannot decide that. A hung call holds its message, but a promise that a debouncer has dropped holds
 * nothing. So a handler waits only if the real heap agrees with the estimate, and dropped promises are discounted.
 */
import { type MemoryBudget, shareOf } from '../../protocol/tools/memory.ts'
import type { Surroundings } from '../../surroundings.ts'

const MIB = 1024 * 1024

/** The calls may always hold this much. The heap is read again each time that they have grown by it. */
const STEP_BYTES = 64 * 1024

/** With ample memory, calls wait once the process has grown by this much, and their estimate explains a quarter of that. */
const GROWTH_BYTES = 128 * MIB

/** How full the heap may be. Calls that hold little get the larger share, since the service's own data may fill it. */
const HEAP_SHARE = 2 / 3
const HEAP_SHARE_FOR_FEW = 0.9

/** Calls below this estimate also pass a full heap, while the process has grown by less than this share of it. */
const HARMLESS_BYTES = MIB
const HARMLESS_GROWTH = 1 / 16

/** Beyond this estimate, each further call is discounted if its promise is garbage-collected. */
const WATCHED_BYTES = MIB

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
  readonly #fewBytes: number
  #position = 0
  #bytes = 0
  /** A call may begin below this, without a look at the heap. So one that ends always makes room for another. */
  #allowedBytes = STEP_BYTES
  #isRefusing = false
  /** The calls up to this position seem dropped. The estimate of the others is `#heldBytes`. */
  #droppedPosition = 0
  #heldBytes = 0
  /** The least that the process has used since the calls began to pile up. */
  #baseBytes = Infinity
  #backlogAt = -Infinity
  #collected: FinalizationRegistry<PendingCall> | undefined

  constructor(surroundings: Pick<Surroundings, 'now' | 'heap'>, budget: MemoryBudget) {
    this.#surroundings = surroundings
    this.#fewBytes = shareOf(budget, 'fewCalls')
  }

  get hasRoom(): boolean {
    if (this.#bytes >= this.#allowedBytes && this.#mayGrow()) this.#allowedBytes = this.#bytes + STEP_BYTES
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
    this.#droppedPosition = this.#position
    this.#heldBytes = 0
    this.#baseBytes = Infinity
  }

  #remove(call: PendingCall): void {
    this.#bytes -= call.bytes
    if (call.position > this.#droppedPosition) this.#heldBytes -= call.bytes
    call.bytes = 0
    this.#allowedBytes = Math.min(this.#allowedBytes, this.#bytes + STEP_BYTES)
    if (this.#heldBytes < STEP_BYTES) this.#baseBytes = Infinity
  }

  #mayGrow(): boolean {
    const heap = this.#surroundings.heap?.()
    if (heap === undefined) return this.#heldBytes < GROWTH_BYTES
    const { usedBytes, limitBytes, totalBytes } = heap
    this.#baseBytes = Math.min(this.#baseBytes, totalBytes)
    const grownBytes = totalBytes - this.#baseBytes
    if (this.#heldBytes < HARMLESS_BYTES && grownBytes < limitBytes * HARMLESS_GROWTH) return true
    if (grownBytes > GROWTH_BYTES && this.#heldBytes > GROWTH_BYTES / 4) return false
    return usedBytes < limitBytes * (this.#heldBytes < this.#fewBytes ? HEAP_SHARE_FOR_FEW : HEAP_SHARE)
  }
}
