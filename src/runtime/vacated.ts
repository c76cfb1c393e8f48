/**
 * Tells which failed sends are no news. A removed member is probed for days, and its route may have gone with it, as that of a
 * deleted pod does.
 */
import type { Engine } from '../protocol/engine.ts'
import { BoundedMap } from '../protocol/tools/bounded-map.ts'
import { type Address, sameAddress } from '../protocol/types.ts'
import type { Surroundings } from './surroundings.ts'

const HOSTS_LIMIT = 1024

export class VacatedAddresses {
  readonly #clock: Pick<Surroundings, 'now'>
  /** Key: a host that a send has failed to. Value: when a datagram last came from there, since the latest such failure. */
  readonly #heardAt = new BoundedMap<string, number>(HOSTS_LIMIT)

  constructor(clock: Pick<Surroundings, 'now'>) {
    this.#clock = clock
  }

  onDatagram({ host }: Address): void {
    if (this.#heardAt.size > 0 && this.#heardAt.has(host)) this.#heardAt.set(host, this.#clock.now())
  }

  /**
   * Returns whether the address is that of a removed member, and has been silent. If datagrams come from there, the route keeps a
   * running process out. Without peers, the fault may be this machine's.
   */
  onSendFailed(to: Address, engine: Engine | undefined): boolean {
    const heardAt = this.#heardAt.get(to.host) ?? -Infinity
    this.#heardAt.set(to.host, -Infinity)
    if (engine?.hasPeers !== true || engine.peerAddresses.some((peer) => sameAddress(peer, to))) return false
    return engine.gone.some(({ claim, heldSince }) => heardAt <= heldSince && sameAddress(claim.address, to))
  }
}
