import type { Surroundings } from '../../runtime/surroundings.ts'

const TOKEN = 0
const EXPIRY = 1
const WALL_EXPIRY = 2

/** The current term in shared memory, which a blocked service can still read. Only the layer writes. */
export class SharedTerm {
  readonly memory: SharedArrayBuffer
  readonly #cells: BigInt64Array

  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(3 * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.memory = memory
    this.#cells = new BigInt64Array(memory)
  }

  /** `expiry` is by the reader's monotonic clock. Clear one term before writing the next. */
  write(token: number, expiry: number, wallExpiry: number): void {
    this.#store(EXPIRY, expiry)
    this.#store(WALL_EXPIRY, wallExpiry)
    this.#store(TOKEN, token)
  }

  clear(): void {
    this.#store(TOKEN, 0)
  }

  read(
    clock: Pick<Surroundings, 'now' | 'wallClock'>,
  ): { readonly token: number; readonly remainingMs: number } | undefined {
    const token = this.#load(TOKEN)
    if (token === 0) return undefined
    const remainingMs = Math.min(this.#load(EXPIRY) - clock.now(), this.#load(WALL_EXPIRY) - clock.wallClock())
    // A member never reuses a token, so an unchanged one proves that the expiry is its own.
    return remainingMs > 0 && this.#load(TOKEN) === token ? { token, remainingMs } : undefined
  }

  #load(cell: number): number {
    return Number(Atomics.load(this.#cells, cell))
  }

  #store(cell: number, value: number): void {
    Atomics.store(this.#cells, cell, BigInt(Math.floor(value)))
  }
}
