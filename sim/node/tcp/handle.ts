/** What the stand-ins for libuv's TCP handles share. Node sets their `on…` functions and their owner. */
import { AsyncResource } from 'node:async_hooks'
import type { SimulatedNode } from '../answers.ts'
import type { PrivateParts } from '../private-parts.ts'

export abstract class Handle {
  readonly node: SimulatedNode
  readonly parts: PrivateParts
  readonly #resource = new AsyncResource('SIMULATEDTCP')
  #hasRef = true
  #release: (() => void) | undefined

  constructor(node: SimulatedNode, parts: PrivateParts) {
    this.node = node
    this.parts = parts
  }

  getAsyncId(): number {
    return this.#resource.asyncId()
  }

  ref(): void {
    this.#hasRef = true
    this.updateHold()
  }

  unref(): void {
    this.#hasRef = false
    this.updateHold()
  }

  hasRef(): boolean {
    return this.#hasRef
  }

  protected abstract keepsProcessAlive(): boolean

  /** To be called whenever {@link Handle.keepsProcessAlive} may have changed. */
  protected updateHold(): void {
    if (this.keepsProcessAlive()) {
      this.#release ??= this.node.hold()
    } else {
      this.#release?.()
      this.#release = undefined
    }
  }

  /** Runs a callback of this handle, in the async context in which it was made. */
  protected enter(then: () => void): void {
    this.node.host.call(() => this.#resource.runInAsyncScope(then))
  }

  /** The same, but after everything that is already due. */
  defer(then: () => void): void {
    this.#resource.runInAsyncScope(() => this.node.soon(then))
  }
}
