/** What the stand-ins for libuv's TCP handles share. Node sets their `on…` functions and their owner. */
import { AsyncResource } from 'node:async_hooks'
import { ownerOf, runWithin } from '../../service/owner.ts'
import type { SimulatedNode } from '../answers.ts'
import type { PrivateParts } from '../private-parts.ts'

const newResource = (): AsyncResource => new AsyncResource('SIMULATEDTCP')

export abstract class Handle {
  readonly node: SimulatedNode
  readonly parts: PrivateParts
  #resource = newResource()
  #hasRef = true
  #release: (() => void) | undefined

  constructor(node: SimulatedNode, parts: PrivateParts) {
    this.node = node
    this.parts = parts
  }

  getAsyncId(): number {
    return this.#resource.asyncId()
  }

  /** An HTTP agent calls it when it reuses the socket. From then on, callbacks run in the async context of the new request. */
  asyncReset(): void {
    this.#resource = runWithin(ownerOf(this.node), newResource)
  }

  /** The agent only passes it back to {@link Handle.asyncReset}. */
  getProviderType(): number {
    return 0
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

  /** Runs a callback of this handle, in the async context in which it was made or reset. */
  protected enter(then: () => void): void {
    this.node.host.call(() => this.#resource.runInAsyncScope(() => this.node.runCallback(then)))
  }

  /** The same, but after everything that is already due. */
  defer(then: () => void): void {
    this.#resource.runInAsyncScope(() => this.node.soon(then))
  }
}
