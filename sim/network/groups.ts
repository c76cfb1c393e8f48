/** Which machines have joined which multicast group. A group is known by its port. */
import { isIPv4 } from 'node:net'
import { type Address, isLoopback } from '../../src/protocol/types.ts'
import type { Machine, PortListener } from '../machine/machine.ts'

type Receiver = PortListener['receive']

/** Hands each datagram to all of a machine's sockets in the group. */
class SharedPort implements PortListener {
  readonly isApplication = true
  readonly sharesPort = true
  /** Bound: the machine's running clusters. */
  readonly receivers: Set<Receiver> = new Set()

  receive(from: Address, bytes: Uint8Array): void {
    for (const receive of this.receivers) receive(from, bytes)
  }
}

export class MulticastGroups {
  /** Bound: the two groups of discovery, each with at most all machines. */
  readonly #byPort = new Map<number, Map<Machine, SharedPort>>()

  /** Returns how to leave. Throws the system's error if another socket holds the port for itself. */
  join(machine: Machine, port: number, receiver: Receiver): () => void {
    const group = this.#byPort.get(port) ?? new Map<Machine, SharedPort>()
    const shared = group.get(machine) ?? new SharedPort()
    if (!group.has(machine)) machine.listen('0.0.0.0', port, shared)
    this.#byPort.set(port, group.set(machine, shared))
    shared.receivers.add(receiver)
    return () => {
      shared.receivers.delete(receiver)
      if (shared.receivers.size > 0) return
      machine.release(port, shared)
      group.delete(machine)
    }
  }

  has(port: number): boolean {
    return this.#byPort.has(port)
  }

  /** An address of each machine that a datagram from `source` reaches, including the sender. It crosses no router. */
  recipients(from: Machine, source: string, port: number): readonly string[] {
    if (isLoopback(source)) return [source]
    const network = from.addresses.find(({ host }) => host === source)?.network
    const machines = [...(this.#byPort.get(port)?.keys() ?? [])]
    return machines.flatMap(
      ({ addresses }) => addresses.find((own) => own.network === network && isIPv4(own.host))?.host ?? [],
    )
  }
}
