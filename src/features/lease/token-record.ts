import type { LeaseNotice } from './commands.ts'

/** The layer's view of a voter's store. One call runs at a time, so that a slow save cannot overwrite a later one. */
export class TokenRecord {
  readonly #emit: (notice: LeaseNotice) => void
  readonly #retryMs: number
  #durable: number | undefined
  #isBusy = false
  #retryAt = -Infinity

  constructor(emit: (notice: LeaseNotice) => void, retryMs: number) {
    this.#emit = emit
    this.#retryMs = retryMs
  }

  /** When {@link TokenRecord.ensure} can next find the store loaded, or try to load it. */
  get loadAt(): number {
    if (this.#durable !== undefined) return 0
    return this.#isBusy ? Infinity : this.#retryAt
  }

  /** Undefined if the store is loaded and holds at least that token. Otherwise works towards that, and returns why not. */
  ensure(token: number, now: number): 'storing' | 'store-failed' | undefined {
    if (this.#durable !== undefined && this.#durable >= token) return undefined
    if (now < this.#retryAt) return 'store-failed'
    if (!this.#isBusy) this.#emit(this.#durable === undefined ? { type: 'load' } : { type: 'save', token })
    this.#isBusy = true
    return 'storing'
  }

  onStored(token: number | undefined, now: number): void {
    this.#isBusy = false
    if (token === undefined) this.#retryAt = now + this.#retryMs
    else this.#durable = token
  }
}
