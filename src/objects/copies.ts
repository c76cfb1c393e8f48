/** The objects of one kind on this member: a queue for each key, and the order in which they are unloaded. */
import type { ReplyTimeouts } from '../client/reply-timeouts.ts'
import { Queue } from '../protocol/tools/queue.ts'
import type { Timer } from '../surroundings.ts'
import { Copy, type CopyParts } from './copy.ts'
import { CODES, failure } from './request.ts'

interface Call<State extends object> {
  /** Undefined once the call is refused. */
  use: ((copy: Copy<State>) => Promise<unknown>) | undefined
  timeout: Timer | undefined
  readonly resolve: (result: unknown) => void
  readonly reject: (error: unknown) => void
}

interface Slot<State extends object> {
  readonly copy: Copy<State>
  /** Undefined while it is idle. Bound: what arrives while the first waits for half of its timeout. */
  waiting: Queue<Call<State>> | undefined
  /** It is unloaded as soon as it is idle. */
  isUnwanted: boolean
  idleSince: number
  /** Its neighbours among the idle ones. A `Map` is slow to move one key to its end again and again. */
  older: Slot<State> | undefined
  newer: Slot<State> | undefined
}

export interface CopiesParts<State extends object> extends CopyParts<State> {
  readonly timeouts: ReplyTimeouts
  readonly maxLoaded: number
}

export class Copies<State extends object> {
  readonly #parts: CopiesParts<State>
  /** Bound: `maxLoaded`. */
  readonly #slots = new Map<string, Slot<State>>()
  #oldest: Slot<State> | undefined
  #newest: Slot<State> | undefined

  constructor(parts: CopiesParts<State>) {
    this.#parts = parts
  }

  get isEmpty(): boolean {
    return this.#slots.size === 0
  }

  keys(): readonly string[] {
    return [...this.#slots.keys()]
  }

  /** Runs `use` once the key's earlier calls have ended, or refuses it after `waitMs`. */
  enqueue(key: string, waitMs: number, use: Call<State>['use']): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const slot = this.#slots.get(key) ?? this.#add(key)
      const call: Call<State> = { use, timeout: undefined, resolve, reject }
      if (slot.waiting === undefined) return void this.#serve(slot, call)
      slot.waiting.push(call)
      call.timeout = this.#parts.timeouts.start(waitMs, () => {
        call.use = undefined
        reject(failure(CODES.busy, 'the call has waited too long for earlier calls of its object; try again later'))
      })
    })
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
  }

  /** Unloads the least recently used object, if it has been idle since that time. Returns whether it did. */
  unloadOldest(since: number): boolean {
    if (this.#oldest === undefined || this.#oldest.idleSince > since) return false
    this.unload(this.#oldest.copy.key)
    return true
  }

  #add(key: string): Slot<State> {
    const { maxLoaded } = this.#parts
    if (this.#slots.size >= maxLoaded && !this.unloadOldest(Infinity))
      throw failure(
        CODES.busy,
        `all ${maxLoaded} objects of this member have open calls; try again, or raise maxLoaded`,
      )
    const copy = new Copy(key, this.#parts)
    const slot = { copy, waiting: undefined, isUnwanted: false, idleSince: 0, older: undefined, newer: undefined }
    this.#slots.set(key, slot)
    return slot
  }

  async #serve(slot: Slot<State>, first: Call<State>): Promise<void> {
    const waiting = (slot.waiting = new Queue())
    this.#unlink(slot)
    for (let call: Call<State> | undefined = first; call !== undefined; call = waiting.shift()) {
      if (call.use === undefined) continue
      call.timeout?.cancel()
      try {
        call.resolve(await call.use(slot.copy))
      } catch (error) {
        call.reject(error)
      }
      // A reply may refer to the state. The first reaction to its promise encodes it, before the next call changes that.
      await Promise.resolve()
    }
    slot.waiting = undefined
    this.#append(slot)
    if (slot.isUnwanted || !slot.copy.isLoaded) this.unload(slot.copy.key)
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
