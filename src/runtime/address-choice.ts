import type { RollcallError } from '../errors.ts'
import type { EngineEvent } from '../protocol/outbox.ts'
import type { Address } from '../protocol/types.ts'
import type { Surroundings, Transport } from './surroundings.ts'
import { AddressRest, betterAddress, type Family, familyOf, presentAddress, unreachedError } from './own-address.ts'
import type { RuntimeOptions } from './port.ts'

type OwnAddresses = Pick<Surroundings, 'owns' | 'advertisable'>

/** Decides which of its machine's addresses a running member advertises. `own` is the one that it advertises now. */
export class AddressChoice {
  readonly #surroundings: Surroundings
  /** The addresses to choose from. */
  readonly #addresses: OwnAddresses
  readonly #bound: Address
  /** The user has set the advertised address, or bound the socket to one address. */
  readonly #isFixed: boolean
  readonly #backoff = new AddressRest()
  /** The families of the advertised addresses that a peer has probed without reply. */
  readonly #unreachable = new Set<Family>()
  /** The source address that peers last reported. */
  #seenAt: Address | undefined

  constructor({ host, advertise }: RuntimeOptions, bound: Transport['bound'], surroundings: Surroundings) {
    this.#surroundings = surroundings
    this.#bound = bound
    if (bound.ipv6Host === undefined) {
      this.#addresses = surroundings
      this.#isFixed = advertise.host !== undefined || (bound.host !== '0.0.0.0' && bound.host !== '::')
    } else {
      this.#addresses = pairOf(bound.host, bound.ipv6Host)
      this.#isFixed = advertise.host !== undefined && advertise.host !== host
    }
  }

  /** A peer sees this member elsewhere. Returns the address to move to, if any. */
  onSeen(event: Extract<EngineEvent, { type: 'seen' }>, own: Address): Address | undefined {
    this.#seenAt = event.address
    if (event.works === false || event.works === 'for most') this.#unreachable.add(familyOf(own.host))
    const better = this.#isFixed ? undefined : betterAddress(own, event, this.#unreachable, this.#addresses)
    if (better === undefined || event.works !== 'for most') return better
    return this.#backoff.isOver(this.#surroundings.now()) ? better : undefined
  }

  onUnreached(seen: Address | undefined): void {
    this.#seenAt = seen ?? this.#seenAt
  }

  /** The address to move to if the machine's interfaces have changed. */
  replacement(own: Address): Address | undefined {
    return this.#isFixed ? undefined : presentAddress(own, this.#bound, this.#addresses)
  }

  unreachedError(own: Address): RollcallError {
    const seen = this.#seenAt
    return unreachedError(own, seen, this.#isFixed && seen !== undefined && this.#addresses.owns(seen.host))
  }
}

function pairOf(ipv4: string, ipv6: string): OwnAddresses {
  return {
    owns: (host) => host === ipv4 || host === ipv6,
    advertisable: (host) => [familyOf(host) === 'IPv4' ? ipv4 : ipv6],
  }
}
