/** The short-lived ports from which a member starts new flows, as src/net/spare-sockets.ts opens them. */
import { isIPv6 } from 'node:net'
import type { Address } from '../../src/protocol/types.ts'
import { FRESH_PORT_MS } from '../../src/runtime/surroundings.ts'
import type { Scheduler } from '../kernel/scheduler.ts'
import type { Machine, PortListener } from '../machine/machine.ts'
import type { Network } from '../network/network.ts'

interface Owner {
  readonly machine: Machine
  readonly network: Network
  readonly scheduler: Scheduler
}

interface FreshPort extends PortListener {
  readonly openedAtMs: number
  closesAtMs: number
}

export class FreshPorts {
  readonly #process: Owner
  readonly #host: string
  readonly #main: PortListener
  /** Oldest first. Key: the port. Bound: two for each second that a sender waits. */
  readonly #open = new Map<number, FreshPort>()

  /** Replies go to `main`, like those at the bound port. */
  constructor(process: Owner, host: string, main: PortListener) {
    this.#process = process
    this.#host = host
    this.#main = main
  }

  send(to: Address, bytes: Uint8Array, waitMs: number): void {
    const { machine, network, scheduler } = this.#process
    this.close(scheduler.nowMs)
    const latest = [...this.#open].at(-1)
    const [port, fresh] =
      latest !== undefined && scheduler.nowMs - latest[1].openedAtMs < FRESH_PORT_MS ? latest : this.#bind()
    fresh.closesAtMs = scheduler.nowMs + waitMs
    network.send(machine, { host: this.#host, port }, to, bytes)
  }

  /** Frees the ports whose wait has ended by that time. */
  close(byMs: number = Infinity): void {
    for (const [port, fresh] of this.#open) {
      if (fresh.closesAtMs > byMs) continue
      this.#open.delete(port)
      this.#process.machine.release(port, fresh)
    }
  }

  #bind(): [number, FreshPort] {
    const { machine, scheduler } = this.#process
    const fresh: FreshPort = {
      openedAtMs: scheduler.nowMs,
      closesAtMs: scheduler.nowMs,
      receive: (from, bytes) => {
        if (scheduler.nowMs < fresh.closesAtMs) this.#main.receive(from, bytes)
      },
    }
    // The machine may have lost the bound address.
    const port = machine.listen(isIPv6(this.#host) ? '::' : '0.0.0.0', 0, fresh)
    this.#open.set(port, fresh)
    return [port, fresh]
  }
}
