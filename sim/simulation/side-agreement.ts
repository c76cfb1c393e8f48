/**
 * Whether every running host sees exactly the members that it is linked with, directly or through other members. Finding the sides
 * takes a look at every pair of hosts, and this is tested after every event. So they are kept until a link or a host changes.
 */
import { sidesOf } from '../network/barriers.ts'
import { Agreement, type HostView } from './agreement.ts'

export interface Topology<Host> {
  linked(one: Host, other: Host): boolean
  /** Changes whenever a result of `linked` may. */
  version(): number
}

/** Every collection has at most one entry per host. */
export class SideAgreement<Host extends HostView> {
  readonly #hosts: readonly Host[]
  readonly #topology: Topology<Host>
  /** What the sides were made from. */
  #running: readonly Host[] = []
  #version: number | undefined
  /** The one that differed last comes first. */
  #sides: Agreement[] = []

  /** `hosts` is kept, not copied: its owner changes it. */
  constructor(hosts: readonly Host[], topology: Topology<Host>) {
    this.#hosts = hosts
    this.#topology = topology
  }

  holds(): boolean {
    if (!this.#isCurrent()) this.#findSides()
    const differing = this.#sides.findIndex((side) => !side.holds())
    if (differing > 0) this.#sides.unshift(...this.#sides.splice(differing, 1))
    return differing === -1
  }

  /** No event tells that a service has called `leave()`, so this looks at each host. */
  #isCurrent(): boolean {
    if (this.#version !== this.#topology.version()) return false
    let count = 0
    for (const host of this.#hosts) if (host.running && host !== this.#running[count++]) return false
    return count === this.#running.length
  }

  #findSides(): void {
    this.#version = this.#topology.version()
    this.#running = this.#hosts.filter((host) => host.running)
    // An observer belongs to a side, but connects no others.
    const members = this.#running.filter((host) => !host.observes)
    const hosts = [...members, ...this.#running.filter((host) => host.observes)]
    const sides = sidesOf(
      hosts.length,
      (one, other) => one < members.length && this.#topology.linked(hosts[one] as Host, hosts[other] as Host),
    )
    this.#sides = [...new Set(sides)].map((side) => new Agreement(hosts.filter((_, index) => sides[index] === side)))
  }
}
