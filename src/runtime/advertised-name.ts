/** Follows the DNS record of `advertise.host`, but only while peers cannot reach this member: the name may also fail over. */
import type { Surroundings } from './surroundings.ts'
import { isHost } from '../wire/fields.ts'
import type { Endpoint } from './endpoint.ts'
import { advertisedAddress } from './families.ts'
import { isLiteral } from './own-address.ts'
import type { RuntimeOptions } from './port.ts'

/** The least time from one answer to the next lookup. */
const LOOKUP_GAP_MS = 5000

interface AdvertisedNameParts {
  readonly options: RuntimeOptions
  readonly surroundings: Surroundings
  readonly endpoint: Endpoint
  readonly lifetime: AbortSignal
}

export class AdvertisedName {
  readonly #parts: AdvertisedNameParts
  /** Infinite while a lookup is in progress. */
  #nextAt: number

  /** The name has just been resolved. */
  constructor(parts: AdvertisedNameParts) {
    this.#parts = parts
    this.#nextAt = parts.surroundings.now() + LOOKUP_GAP_MS
  }

  onUnreached(): void {
    const { options, surroundings } = this.#parts
    const name = options.advertise.host
    if (name !== undefined && !isLiteral(name) && surroundings.now() >= this.#nextAt) void this.#follow(name)
  }

  /** Never rejects. */
  async #follow(name: string): Promise<void> {
    const { options, surroundings, endpoint, lifetime } = this.#parts
    this.#nextAt = Infinity
    try {
      const [first, ...others] = await surroundings.resolve(name, lifetime)
      const own = endpoint.engine.self.address
      if (lifetime.aborted || first === undefined || [first, ...others].includes(own.host)) return
      const host = advertisedAddress([first, ...others], endpoint.transport.bound, options)
      if (isHost(host)) endpoint.driver.input((engine, now) => engine.move({ host, port: own.port }, now))
    } catch {
      // The address stays, and so does the warning that peers cannot reach it.
    } finally {
      this.#nextAt = surroundings.now() + LOOKUP_GAP_MS
    }
  }
}
