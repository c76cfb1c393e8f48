/** Holds two flights of slices. */
const BLOCK_BYTES = 160 * 1024

/**
 * Memory for outgoing datagrams, which is used again once the system has taken all of them. V8 starts a full garbage
 * collection after every few megabytes of new buffers, however briefly they live.
 */
export class SendMemory {
  #block: Uint8Array | undefined
  #used = 0
  #pendingSends = 0

  /** The bytes must be sent before the next call. */
  allocate(length: number): Uint8Array {
    if (this.#pendingSends === 0) this.#used = 0
    if (this.#block === undefined || this.#used + length > this.#block.length) {
      this.#block = new Uint8Array(Math.max(length, BLOCK_BYTES))
      this.#used = 0
    }
    return this.#block.subarray(this.#used, (this.#used += length))
  }

  onSendStarted(): void {
    this.#pendingSends++
  }

  onSendEnded(): void {
    this.#pendingSends--
  }
}
