import { encodeCallPayload } from '../../shared/payload/values.ts'

const BRAND = Symbol.for('rollcall.EarlyReply')

/** A handler's result that is encoded now and returned later. If it cannot be sent, that shows only then. */
export class EarlyReply {
  readonly #bytes: Uint8Array | undefined
  readonly #cause: unknown

  /** The CommonJS copy of `rollcall/objects` has its own copy of this class, which the library must recognise. */
  static is(value: unknown): value is EarlyReply {
    return typeof value === 'object' && value !== null && BRAND in value
  }

  static {
    Object.defineProperty(this.prototype, BRAND, { value: true })
  }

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
