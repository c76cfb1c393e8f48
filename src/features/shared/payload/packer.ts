import { ownBytes } from './format.ts'

const SLAB_BYTES = 16 * 1024

/** Larger messages would leave too much of a slab unused. */
const PACKED_BYTES = SLAB_BYTES / 8

/**
 * Stores the messages of one queue. An `ArrayBuffer` takes 250 bytes beyond its content, so the small messages of a
 * backlog share slabs. They must be freed in the order of their arrival, or a few could hold many slabs.
 */
export class Packer {
  #slab: ArrayBuffer | undefined
  #offset = 0

  /** Room for a message that joins a queue of `queuedBytes`. */
  allocate(length: number, queuedBytes: number): Uint8Array {
    if (!this.#packs(length, queuedBytes)) return new Uint8Array(length)
    if (this.#slab === undefined || this.#offset + length > SLAB_BYTES) {
      this.#slab = new ArrayBuffer(SLAB_BYTES)
      this.#offset = 0
    }
    this.#offset += length
    return new Uint8Array(this.#slab, this.#offset - length, length)
  }

  /** The same bytes, in a form that holds no datagram and none of Node's pool. */
  store(bytes: Uint8Array, queuedBytes: number): Uint8Array {
    if (!this.#packs(bytes.length, queuedBytes)) return ownBytes(bytes)
    const copy = this.allocate(bytes.length, queuedBytes)
    copy.set(bytes)
    return copy
  }

  /** A short queue gets no slab, which would be mostly empty. */
  #packs(length: number, queuedBytes: number): boolean {
    if (queuedBytes < SLAB_BYTES) this.#slab = undefined
    return queuedBytes >= SLAB_BYTES && length <= PACKED_BYTES
  }
}
