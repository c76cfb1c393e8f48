/** Records what becomes of the TCP connections of one machine, under the names that the user knows. */
import { addressText } from '../../src/protocol/types.ts'
import { isLoopback, type Machine } from '../machine/machine.ts'
import type { Ends, StallOutcome, TcpWatch } from '../machine/tcp-watch.ts'
import type { Network } from '../network/network.ts'
import type { History } from '../report/history.ts'

export class ConnectionWatch implements TcpWatch {
  readonly #machine: Machine
  readonly #network: Network
  readonly #history: History

  constructor(machine: Machine, network: Network, history: History) {
    this.#machine = machine
    this.#network = network
    this.#history = history
  }

  connected(ends: Ends): void {
    this.#history.connections.count(this.#peerOf(ends), 'accepted')
  }

  failed(ends: Ends, code: string): void {
    if (code === 'ECONNREFUSED') this.#history.connections.count(this.#peerOf(ends), 'refused')
  }

  unresolved(name: string): void {
    this.#history.connections.count(name, 'refused')
  }

  stalled(): (outcome: StallOutcome) => void {
    return () => {}
  }

  /** Such as `db:5432`. A client's own port says nothing, so it is named by the port that it connected to. */
  #peerOf({ remote, listeningPort }: Ends): string {
    const [only, other] = isLoopback(remote.host) ? [] : this.#network.at(this.#machine, remote.host)
    const name = other === undefined ? only?.name : undefined
    if (listeningPort !== undefined) return `${name ?? remote.host} (client of port ${listeningPort})`
    return name === undefined ? addressText(remote) : `${name}:${remote.port}`
  }
}
