import type { SimulatedNode } from '../answers.ts'

/** Base of timeouts and immediates: keeps the process alive while it is both pending and referenced. */
export abstract class TimerHandle {
  readonly #node: SimulatedNode
  readonly #holdsUnreferenced: boolean
  #isReferenced = true
  #isPending = false
  #release: (() => void) | undefined

  constructor(node: SimulatedNode, holdsUnreferenced: boolean = false) {
    this.#node = node
    this.#holdsUnreferenced = holdsUnreferenced
  }

  /** Undocumented, but packages read it to see whether a timer is over. */
  get _destroyed(): boolean {
    return !this.#isPending
  }

  ref(): this {
    this.#isReferenced = true
    this.#updateHold()
    return this
  }

  unref(): this {
    this.#isReferenced = false
    this.#updateHold()
    return this
  }

  hasRef(): boolean {
    return this.#isReferenced
  }

  abstract close(): this

  [Symbol.dispose](): void {
    this.close()
  }

  protected setPending(isPending: boolean): void {
    this.#isPending = isPending
    this.#updateHold()
  }

  #updateHold(): void {
    if (this.#isPending && (this.#isReferenced || this.#holdsUnreferenced)) {
      this.#release ??= this.#node.hold()
    } else {
      this.#release?.()
      this.#release = undefined
    }
  }
}
