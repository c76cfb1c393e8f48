import { encodeCallPayload } from '../payload/values.ts'

/** A handler's result that is encoded now and returned later. If it cannot be sent, that shows only then. */
export class EarlyReply {
  readonly #bytes: Uint8Array | undefined
  readonly #cause: unknown

  constructor(value: unknown) {
    try {
      this.#bytes = encodeCallPayload(value)
    } catch (cause) {
      this.#cause = cause
    }
  }

  get size(): number {
    return this.#bytes?.length ?? 0
  }

  bytes(): Uint8Array {
    if (this.#bytes === undefined) throw this.#cause
    return this.#bytes
  }
}
