/**
 * Multicast for discovery. A datagram is copied to each machine of the sender's network that has joined the group, and each copy
 * meets the partitions, loss and packet handlers of its own link.
 */
import { isIPv4 } from 'node:net'
import type { Address } from '../../src/protocol/types.ts'
import type { Multicast, MulticastHandlers, MulticastOptions } from '../../src/runtime/surroundings.ts'
import { isWildcard } from '../machine/bound.ts'
import type { Machine } from '../machine/machine.ts'
import type { Network } from '../network/network.ts'
import type { SocketQueue, Standstill } from './standstill.ts'

interface Owner {
  readonly machine: Machine
  readonly network: Network
  readonly standstill: Standstill
}

export class VirtualMulticast implements Multicast {
  readonly #owner: Owner
  readonly #options: MulticastOptions
  readonly #handlers: MulticastHandlers
  readonly #queue: SocketQueue
  #sources: readonly string[] = []
  #leave: (() => void) | undefined

  constructor(owner: Owner, options: MulticastOptions, handlers: MulticastHandlers) {
    this.#owner = owner
    this.#options = options
    this.#handlers = handlers
    this.#queue = owner.standstill.open()
    this.refresh()
  }

  refresh(): boolean {
    const { machine, network } = this.#owner
    const before = this.#sources
    try {
      this.#leave ??= network.groups.join(machine, this.#options.group.port, (from, bytes) =>
        this.#receive(from, bytes),
      )
    } catch (cause) {
      this.#handlers.failed(cause)
    }
    const { host } = this.#options
    this.#sources = machine.advertisable(isWildcard(host) ? '0.0.0.0' : host).filter((source) => isIPv4(source))
    return this.#sources.some((source) => !before.includes(source))
  }

  send(datagramFrom: (source: string) => Uint8Array): void {
    const { machine, network, standstill } = this.#owner
    const { port } = this.#options.group
    if (standstill.blockage.active) return
    for (const source of this.#sources) {
      const bytes = datagramFrom(source)
      // Sent like an application's datagrams, since the checkers judge only what leaves a member's own port.
      for (const host of network.groups.recipients(machine, source, port)) {
        network.send(machine, { host: source, port }, { host, port }, bytes, undefined, true)
      }
    }
  }

  close(): void {
    this.#queue.close()
    this.#leave?.()
    this.#leave = undefined
    this.#sources = []
  }

  #receive(from: Address, bytes: Uint8Array): void {
    const { standstill } = this.#owner
    const receive = (): void => {
      if (this.#leave !== undefined) this.#handlers.datagram(from, bytes)
    }
    if (standstill.blockage.active || standstill.delays()) this.#queue.datagram({ from, bytes, receive })
    else receive()
  }
}
