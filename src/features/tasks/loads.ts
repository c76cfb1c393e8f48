/** Compares the loads of hosts with different weights. Hosts are given by their indexes, and the lower one wins a tie. */

export interface Capacity {
  readonly weight: number
  /** From 0 to 1: a hash of the names of the host and of the tasks. */
  readonly rank: number
}

export const NOBODY = -1

export function isWeight(value: unknown): value is number {
  return Number.isFinite(value) && (value as number) > 0
}

/**
 * A host's n-th key raises its *level* to (n - 1/2) / weight, and each key goes where that is lowest: the Sainte-Laguë
 * method. For the first key, the host's rank replaces the 1/2. Otherwise all names with one key would choose one host.
 */
export class Loads {
  readonly #hosts: readonly Capacity[]
  readonly #counts: Int32Array
  /** Each host's level with one more key. */
  readonly #next: Float64Array

  constructor(hosts: readonly Capacity[]) {
    this.#hosts = hosts
    this.#counts = new Int32Array(hosts.length)
    this.#next = Float64Array.from(hosts, (_, host) => this.#levelAt(host, 1))
  }

  countOf(host: number): number {
    return this.#counts[host] as number
  }

  levelOf(host: number): number {
    return this.#levelAt(host, this.countOf(host))
  }

  nextLevelOf(host: number): number {
    return this.#next[host] as number
  }

  add(host: number, count: number): void {
    this.#counts[host] = this.countOf(host) + count
    this.#next[host] = this.#levelAt(host, this.countOf(host) + 1)
  }

  /** Whether the first host should get a key sooner than the other, which may be {@link NOBODY}. */
  precedes(host: number, other: number): boolean {
    if (other === NOBODY) return true
    const [one, two] = [this.nextLevelOf(host), this.nextLevelOf(other)]
    return one < two || (one === two && host < other)
  }

  /** The one that should get the next key. */
  leastOf(hosts: readonly number[]): number {
    let least = NOBODY
    for (const host of hosts) if (this.precedes(host, least)) least = host
    return least
  }

  #levelAt(host: number, count: number): number {
    const { weight, rank } = this.#hosts[host] as Capacity
    return (count === 1 ? rank : count - 0.5) / weight
  }
}
