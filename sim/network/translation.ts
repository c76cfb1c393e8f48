/**
 * Address translation: what the router in front of a host, or a balancer in front of several, does to the addresses of datagrams.
 *
 * ```
 *   a host behind a router          the network that all share
 *   172.17.0.2:7390 ─────────────► 10.0.0.103:7390 ──► 10.0.0.1:7390     from inside: the router's address replaces the sender's
 *   172.17.0.2:7390 ◄───────────── 10.0.0.103:7390 ◄── 10.0.0.1:7390     its answer finds the way back
 *   172.17.0.2:7390 ◄───────────── 10.0.0.103:8000 ◄── 10.0.0.2:7390     a port that leads inwards
 *        10.0.0.4:7390 ◄────────── 10.0.0.200:7390 ◄── 10.0.0.1:7390     an address that is forwarded to one of several hosts
 * ```
 *
 * Both keep a table of flows, as Linux does: all datagrams between two ports go the same way while one comes at least each 30 s.
 */
import type { Machine } from '../machine/machine.ts'
import { TCP_PORTS } from '../machine/tcp.ts'
import { type Address, addressText } from '../../src/protocol/types.ts'

/** After this time without a datagram a flow is forgotten. */
export const FLOW_MS = 30_000

/** Expired flows are not dropped from a smaller table. */
const MIN_SWEEP_SIZE = 4096

/** Where a router looks for a port if the sender's own is taken. */
const FIRST_SPARE_PORT = 1024

/** Datagrams between two ports, one of them behind a translated address. */
interface Flow {
  /** The port of the host behind. */
  readonly machine: Machine
  readonly port: number
  /** What the other side sees in its place. */
  readonly outer: Address
  lastMs: number
}

/** A port of a host. */
export interface Inner {
  readonly machine: Machine
  readonly port: number
}

export class Translation {
  /** Key: outer address and the other side's. Bound: twice the flows that the last sweep left, or {@link MIN_SWEEP_SIZE}. */
  readonly #inwards = new Map<string, Flow>()
  /** The same flows. Key: host, its port, and the other side's address. */
  readonly #outwards = new Map<string, Flow>()
  /** Ports of routers that lead inwards. Key: the router's address and port. Bound: as many as were set. */
  readonly #ports = new Map<string, Inner>()
  /** Key: the forwarded address. `next` counts its flows. Bound: as many as were set. */
  readonly #forwards = new Map<string, { readonly machines: readonly Machine[]; next: number }>()
  #sweepSize = MIN_SWEEP_SIZE

  /** Leads ports of the router to ports of the host, in place of those that led to it before. Key: the router's port. */
  lead(router: string, ports: Readonly<Record<string, number>>, machine: Machine): void {
    for (const [key, inner] of this.#ports) if (inner.machine === machine) this.#ports.delete(key)
    for (const [port, inner] of Object.entries(ports)) {
      for (const first of [0, TCP_PORTS]) this.#ports.set(addressText({ host: router, port: first + Number(port) }), { machine, port: first + inner })
    }
    this.#forget((flow) => flow.machine === machine)
  }

  /** Forwards the address to these hosts, or to none any more. Flows to others end. */
  forward(host: string, machines: readonly Machine[]): void {
    if (machines.length === 0) this.#forwards.delete(host)
    else this.#forwards.set(host, { machines, next: 0 })
    this.#forget(({ outer, machine }) => outer.host === host && !machines.includes(machine))
  }

  /** The machines that this outer address leads to, at some port at least. */
  at(host: string): readonly Machine[] {
    const inwards = [...this.#ports.values()].map(({ machine }) => machine).filter(({ router }) => router === host)
    return this.#forwards.get(host)?.machines ?? [...new Set(inwards)]
  }

  /** The outer address of a flow that this datagram of a host belongs to; undefined if it belongs to none. */
  outerOf(machine: Machine, port: number, to: Address, nowMs: number): Address | undefined {
    return this.#present(this.#outwards.get(insideKey(machine, port, to)), nowMs)?.outer
  }

  /** The address from which others see a datagram that leaves through a router. It keeps its port if no other flow has it. */
  masquerade(machine: Machine, port: number, to: Address, router: string, nowMs: number): Address {
    let outer: Address = { host: router, port }
    const isTaken = (): boolean => this.#present(this.#inwards.get(outsideKey(outer, to)), nowMs) !== undefined
    for (let spare = FIRST_SPARE_PORT; isTaken(); spare++) outer = { host: router, port: spare }
    return this.#add({ machine, port, outer, lastMs: nowMs }, to).outer
  }

  /** Where a datagram to a translated address goes; undefined if nothing lets it in. */
  inner(from: Address, to: Address, nowMs: number): Inner | undefined {
    const flow = this.#present(this.#inwards.get(outsideKey(to, from)), nowMs)
    if (flow !== undefined) return flow
    const target = this.#ports.get(addressText(to)) ?? this.#nextOf(to)
    return target === undefined ? undefined : this.#add({ ...target, outer: to, lastMs: nowMs }, from)
  }

  #nextOf({ host, port }: Address): Inner | undefined {
    const forward = this.#forwards.get(host)
    const machine = forward?.machines[forward.next++ % forward.machines.length]
    return machine === undefined ? undefined : { machine, port }
  }

  #add(flow: Flow, other: Address): Flow {
    if (this.#inwards.size >= this.#sweepSize) {
      this.#forget(({ lastMs }) => lastMs + FLOW_MS < flow.lastMs)
      this.#sweepSize = Math.max(MIN_SWEEP_SIZE, 2 * this.#inwards.size)
    }
    this.#inwards.set(outsideKey(flow.outer, other), flow)
    this.#outwards.set(insideKey(flow.machine, flow.port, other), flow)
    return flow
  }

  /** The flow, unless it is over. It lasts on. */
  #present(flow: Flow | undefined, nowMs: number): Flow | undefined {
    if (flow === undefined || flow.lastMs + FLOW_MS < nowMs) return undefined
    flow.lastMs = nowMs
    return flow
  }

  #forget(test: (flow: Flow) => boolean): void {
    for (const flows of [this.#inwards, this.#outwards]) for (const [key, flow] of flows) if (test(flow)) flows.delete(key)
  }
}

function outsideKey(outer: Address, other: Address): string {
  return `${addressText(outer)} ${addressText(other)}`
}

function insideKey({ number }: Machine, port: number, other: Address): string {
  return `${number}:${port} ${addressText(other)}`
}
