import type { Address, Message } from '../protocol/types.ts'
import type { Transport } from './surroundings.ts'
import { familyOf } from './own-address.ts'

/**
 * The IPv4 and the IPv6 socket of a loopback name, on one port. A peer may listen only on `::1`, and one socket
 * can serve both families only by listening on every interface.
 */
export class LoopbackPair implements Transport {
  readonly bound: Transport['bound']
  readonly receiveBufferBytes: number | undefined
  readonly #ipv4: Transport
  readonly #ipv6: Transport

  constructor(ipv4: Transport, ipv6: Transport) {
    this.bound = { ...ipv4.bound, ipv6Host: ipv6.bound.host }
    this.receiveBufferBytes = ipv4.receiveBufferBytes
    this.#ipv4 = ipv4
    this.#ipv6 = ipv6
  }

  send(to: Address, bytes: Uint8Array, message?: Message, encodeCopy?: () => Uint8Array): void {
    this.#transportFor(to).send(to, bytes, message, encodeCopy)
  }

  sendFresh(to: Address, bytes: Uint8Array, waitMs: number): void {
    this.#transportFor(to).sendFresh(to, bytes, waitMs)
  }

  sendConnected(to: Address, bytes: Uint8Array, refused: () => void): void {
    this.#transportFor(to).sendConnected(to, bytes, refused)
  }

  whenDrained(then: () => void): void {
    let waiting = 2
    const drained = (): void => {
      if (--waiting === 0) then()
    }
    this.#ipv4.whenDrained(drained)
    this.#ipv6.whenDrained(drained)
  }

  async close(): Promise<void> {
    await Promise.all([this.#ipv4.close(), this.#ipv6.close()])
  }

  #transportFor({ host }: Address): Transport {
    return familyOf(host) === 'IPv4' ? this.#ipv4 : this.#ipv6
  }
}
