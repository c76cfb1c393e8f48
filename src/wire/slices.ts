/**
 * A datagram that is too large for its path is encrypted once, and travels as slices. The receiver joins them before
 * it decrypts.
 *
 * ```
 *  0  magic   2   c1 53
 *  2  index   1
 *  3  count   1
 *  4  token   8   issued by the receiver
 * 12  number  4   the same in all slices of one datagram
 * 16  a part of the datagram
 * ```
 *
 * A slice cannot be authenticated alone. Its token shows that the sender has read an acknowledgement or another slice.
 */
import type { SliceInlet, SliceInlets } from '../protocol/layer.ts'
import type { Random } from '../protocol/tools/random.ts'
import { type Allocate, putUint16, putUint32, readId, uint32At } from './bytes.ts'
import { SLICE_MAGIC } from './header.ts'
import { DATAGRAM_LIMIT, ID_BYTES, LARGE_DATAGRAM_LIMIT } from './limits.ts'
import { SlicePace } from './slice-pace.ts'

const INDEX_AT = 2
const COUNT_AT = 3
const TOKEN_AT = 4
const NUMBER_AT = 12
const PART_AT = 16
const PART_LIMIT = DATAGRAM_LIMIT - PART_AT

/** The most slices of one datagram, which then stays within its limit. */
export const SLICES_LIMIT: number = Math.floor(LARGE_DATAGRAM_LIMIT / PART_LIMIT)

/** Slices that incomplete datagrams may announce: twice the most credit for one peer, and 5 MB for all peers. */
export const HELD_PER_PEER = 128
export const HELD_LIMIT = 4096

/** How long an incomplete datagram is kept, at least. Its sender has retransmitted it by then. */
export const HELD_MS = 2000

/** Holds one whole datagram: from its encoding until it is cut, or from its last slice until it is decoded. */
const whole = new Uint8Array(LARGE_DATAGRAM_LIMIT + PART_AT)

/** Room for a datagram that is cut at once if it is large. Each allocation brings the next full garbage collection closer. */
export const allocateToCut: Allocate = (length) =>
  length > DATAGRAM_LIMIT ? whole.subarray(0, length) : Buffer.allocUnsafe(length)

/** Cuts datagrams into slices of equal size. */
export class Slicer {
  readonly #allocate: Allocate
  #number = 0

  constructor(allocate: Allocate = Buffer.allocUnsafe) {
    this.#allocate = allocate
  }

  cut(datagram: Uint8Array, token: Uint8Array): Uint8Array[] {
    const count = Math.ceil(datagram.length / PART_LIMIT)
    const partBytes = Math.ceil(datagram.length / count)
    const all = this.#allocate(datagram.length + count * PART_AT)
    const number = (this.#number = (this.#number + 1) >>> 0)
    // One copy to the end, from where each part moves to its place. That needs no view of each.
    const offset = all.length - datagram.length
    all.set(datagram, offset)
    const slices: Uint8Array[] = []
    for (let index = 0; index < count; index++) {
      const at = index * (PART_AT + partBytes)
      const from = offset + index * partBytes
      all.copyWithin(at + PART_AT, from, from + partBytes)
      const slice = all.subarray(at, at + PART_AT + partBytes)
      putUint16(slice, 0, SLICE_MAGIC)
      slice[INDEX_AT] = index
      slice[COUNT_AT] = count
      slice.set(token, TOKEN_AT)
      putUint32(slice, NUMBER_AT, number)
      slices.push(slice)
    }
    return slices
  }
}

interface Incomplete {
  readonly inlet: Inlet
  readonly number: number
  readonly since: number
  /** By index. */
  readonly slices: (Uint8Array | undefined)[]
  missing: number
  /** When the slice with the highest index arrived. */
  endAt: number
}

interface Inlet {
  readonly pace: SlicePace
  /** Key: number, oldest first. Bound: {@link HELD_PER_PEER}. */
  readonly incomplete: Map<number, Incomplete>
  held: number
}

/** Issues tokens, and joins the slices that carry one. */
export class Joiner implements SliceInlets {
  readonly #random: Random
  /** Key: token. Bound: the connections of the streams. */
  readonly #inlets = new Map<string, Inlet>()
  /** Oldest first. Bound: {@link HELD_LIMIT}. */
  readonly #incomplete = new Set<Incomplete>()
  #held = 0

  constructor(random: Random) {
    this.#random = random
  }

  /** The slices that incomplete datagrams have announced. */
  get held(): number {
    return this.#held
  }

  open(): SliceInlet {
    const token = new Uint8Array(ID_BYTES)
    putUint32(token, 0, this.#random.uint32())
    putUint32(token, 4, this.#random.uint32())
    const key = readId(token, 0)
    const inlet: Inlet = { pace: new SlicePace(SLICES_LIMIT), incomplete: new Map(), held: 0 }
    this.#inlets.set(key, inlet)
    const close = (): void => {
      this.#inlets.delete(key)
      for (const incomplete of inlet.incomplete.values()) this.#forget(incomplete)
    }
    return { token, longestRun: (now) => inlet.pace.longestRun(now), close }
  }

  /** Keeps the slice, whose bytes must not change. Returns the datagram that it completes, to be decoded at once. */
  add(slice: Uint8Array, now: number): Uint8Array | 'held' | 'dropped' {
    if (slice.length <= PART_AT || slice.length > DATAGRAM_LIMIT) return 'dropped'
    const inlet = this.#inlets.get(readId(slice, TOKEN_AT))
    const index = slice[INDEX_AT] as number
    const count = slice[COUNT_AT] as number
    if (inlet === undefined || index >= count || count < 2 || count > SLICES_LIMIT) return 'dropped'
    const number = uint32At(slice, NUMBER_AT)
    const incomplete = inlet.incomplete.get(number) ?? this.#begin(inlet, number, count, now)
    if (incomplete.slices.length !== count || incomplete.slices[index] !== undefined) return 'dropped'
    incomplete.slices[index] = slice
    if (index === count - 1) incomplete.endAt = now
    if (--incomplete.missing > 0) return 'held'
    this.#forget(incomplete)
    inlet.pace.onJoined(count, incomplete.since, incomplete.endAt, now)
    const datagram = join(incomplete.slices as Uint8Array[])
    // Only streams have larger datagrams, and no relay passes those on.
    return datagram.length > DATAGRAM_LIMIT ? datagram : 'dropped'
  }

  /** To be called about every second, with the clock of {@link Joiner.add}. */
  forgetOld(now: number): void {
    if (this.#held === 0) return
    for (const incomplete of this.#incomplete) if (now - incomplete.since >= HELD_MS) this.#forget(incomplete)
  }

  #begin(inlet: Inlet, number: number, count: number, now: number): Incomplete {
    while (inlet.held + count > HELD_PER_PEER) this.#forget(inlet.incomplete.values().next().value as Incomplete)
    while (this.#held + count > HELD_LIMIT) this.#forget(this.#incomplete.values().next().value as Incomplete)
    const slices = new Array<Uint8Array | undefined>(count)
    const incomplete: Incomplete = { inlet, number, since: now, slices, missing: count, endAt: now }
    inlet.incomplete.set(number, incomplete)
    this.#incomplete.add(incomplete)
    inlet.held += count
    this.#held += count
    return incomplete
  }

  #forget(incomplete: Incomplete): void {
    const { inlet, number, slices } = incomplete
    inlet.incomplete.delete(number)
    this.#incomplete.delete(incomplete)
    inlet.held -= slices.length
    this.#held -= slices.length
  }
}

/** Copies whole slices from the last to the first, so that each part covers the header of the next one. */
function join(slices: readonly Uint8Array[]): Uint8Array {
  const length = slices.reduce((sum, slice) => sum + slice.length - PART_AT, 0)
  for (let index = slices.length - 1, at = length; index >= 0; index--) {
    const slice = slices[index] as Uint8Array
    at -= slice.length - PART_AT
    whole.set(slice, at)
  }
  return whole.subarray(PART_AT, PART_AT + length)
}
