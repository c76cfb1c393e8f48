/** The objects of one kind on this member: a queue for each key, and the order in which they are unloaded. */
import type { EarlyReply } from './object-kinds.ts'
import type { CollectedHeap } from '../../runtime/surroundings.ts'
import { Call, type Job } from './call.ts'
import { Copy, type Loaded } from './copy.ts'
import { type HeapRoom, isNearlyFull } from './heap-room.ts'
import { ChangedByRead } from './read-check.ts'
import { CODES, failure } from './request.ts'
import { Writer, type WriterParts } from './writer.ts'

interface Slot<State extends object> {
  readonly copy: Copy<State>
  /** Created at the first write. */
  writer: Writer<State> | undefined
  /** Its open calls, oldest first. Undefined while it is idle. Bound: what arrives within half of a timeout. */
  waiting: Set<Call<State>> | undefined
  /** It is unloaded as soon as it is idle. */
  isUnwanted: boolean
  idleSince: number
  /** Its neighbours among the idle ones. A `Map` is slow to move one key to its end again and again. */
  older: Slot<State> | undefined
  newer: Slot<State> | undefined
}

export interface CopiesParts<State extends object> extends WriterParts<State> {
  /** Undefined in the simulator. */
  readonly heapRoom: HeapRoom | undefined
  /** An object that was used recently has been unloaded, because the heap is full. */
  readonly onCrowded: (heap: CollectedHeap) => void
  readonly maxLoaded: number
}

/** The heap is read after each load, and after so many bytes of calls. */
const UNCHECKED_BYTES = 64 * 1024
const CALL_BYTES = 2 * 1024

/** An object that was called within this time is likely to be loaded again. */
const RECENT_MS = 10_000

export class Copies<State extends object> {
  readonly #parts: CopiesParts<State>
  /** Bound: `maxLoaded`. */
  readonly #slots = new Map<string, Slot<State>>()
  #oldest: Slot<State> | undefined
  #newest: Slot<State> | undefined
  #uncheckedBytes = 0
  /** Since the latest major collection. Only the next one shows whether garbage was the reason. */
  #hasReplacedRecent = false

  constructor(parts: CopiesParts<State>) {
    this.#parts = parts
  }

  get isEmpty(): boolean {
    return this.#slots.size === 0
  }

  keys(): readonly string[] {
    return [...this.#slots.keys()]
  }

  /** Runs the job in its turn, or refuses it after `waitMs`. */
  enqueue(key: string, waitMs: number, job: Job<State>): Promise<EarlyReply> {
    const slot = this.#slots.get(key) ?? this.#add(key)
    const isIdle = slot.waiting === undefined
    const call = new Call(job, (slot.waiting ??= new Set()))
    this.#uncheckedBytes += CALL_BYTES + job.inputBytes
    if (isIdle) void this.#serve(slot, slot.waiting)
    else call.wait(this.#parts.timeouts, waitMs)
    return call.reply
  }

  /** Now if it is idle, or else after its calls. */
  unload(key: string): void {
    const slot = this.#slots.get(key)
    if (slot === undefined) return
    slot.isUnwanted = true
    if (slot.waiting !== undefined) return
    this.#unlink(slot)
    this.#slots.delete(key)
    slot.copy.unload()
    if (this.isEmpty) this.#parts.heapRoom?.pause()
  }

  /** Unloads the least recently used object, if it has been idle since that time. Returns whether it did. */
  unloadOldest(since: number): boolean {
    if (this.#oldest === undefined || this.#oldest.idleSince > since) return false
    this.unload(this.#oldest.copy.key)
    return true
  }

  /** Unloads the least recently used objects if they fill the heap. `added` has just raised their number. */
  checkHeap(added?: Loaded<State>): void {
    const { heapRoom, now, onCrowded } = this.#parts
    this.#uncheckedBytes = 0
    if (heapRoom === undefined || this.isEmpty) return
    const heap = heapRoom.takeCollection()
    if (heap !== undefined) {
      if (this.#hasReplacedRecent && isNearlyFull(heap)) onCrowded(heap)
      this.#hasReplacedRecent = false
    }
    for (const [{ copy, idleSince }, cause] of heapRoom.excess(this.#idle(), this.#slots.size, heap, added)) {
      this.unload(copy.key)
      const isRecent = now() - idleSince < RECENT_MS
      if (isRecent && cause !== undefined) onCrowded(cause)
      else if (isRecent) this.#hasReplacedRecent = true
    }
  }

  /** Oldest first. Without the newest, or a single large object would be loaded for each call. */
  *#idle(): Generator<Slot<State>> {
    for (let slot = this.#oldest; slot?.newer !== undefined;) {
      const { newer } = slot
      yield slot
      slot = newer
    }
  }

  #add(key: string): Slot<State> {
    const { maxLoaded } = this.#parts
    if (this.#slots.size >= maxLoaded && !this.unloadOldest(Infinity))
      throw failure(
        CODES.busy,
        `all ${maxLoaded} objects of this member have open calls; try again, or raise maxLoaded`,
      )
    const copy = new Copy(key, this.#parts)
    const slot = {
      copy,
      writer: undefined,
      waiting: undefined,
      isUnwanted: false,
      idleSince: 0,
      older: undefined,
      newer: undefined,
    }
    this.#slots.set(key, slot)
    return slot
  }

  async #serve(slot: Slot<State>, waiting: Set<Call<State>>): Promise<void> {
    const { now, maxLoaded } = this.#parts
    const { copy } = slot
    const before = copy.loaded
    this.#unlink(slot)
    for (const first of waiting) {
      const { readsSince } = first.job
      while (waiting.has(first) && first.take()) {
        const beganAt = now()
        try {
          if (readsSince === undefined) await (slot.writer ??= new Writer(copy, this.#parts)).write(waiting)
          else read(first, await copy.current(readsSince), copy)
        } catch (error) {
          // A load serves all waiting calls, so they go on together: here, or to another owner.
          const isShared = copy.loaded === undefined && waiting.size > 1
          if (isShared) for (const call of waiting) call.onNotLoaded(error, 2 * now() - beganAt)
          else first.reject(error)
        }
      }
    }
    slot.waiting = undefined
    this.#append(slot)
    if (slot.isUnwanted || copy.loaded === undefined) this.unload(copy.key)
    // At `maxLoaded`, it has replaced one already.
    const added = before === undefined && this.#slots.size < maxLoaded ? copy.loaded : undefined
    if (copy.loaded !== before || this.#uncheckedBytes >= UNCHECKED_BYTES) this.checkHeap(added)
  }

  #append(slot: Slot<State>): void {
    slot.idleSince = this.#parts.now()
    slot.older = this.#newest
    if (this.#newest === undefined) this.#oldest = slot
    else this.#newest.newer = slot
    this.#newest = slot
  }

  #unlink(slot: Slot<State>): void {
    const { older, newer } = slot
    if (older !== undefined) older.newer = newer
    if (newer !== undefined) newer.older = older
    if (this.#oldest === slot) this.#oldest = newer
    if (this.#newest === slot) this.#newest = older
    slot.older = slot.newer = undefined
  }
}

function read<State extends object>(call: Call<State>, state: State, copy: Copy<State>): void {
  try {
    call.resolve(call.job.run(state))
  } catch (error) {
    if (error instanceof ChangedByRead) copy.unload()
    call.reject(error)
  }
}
