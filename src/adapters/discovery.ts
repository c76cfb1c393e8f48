/**
 * A new server does not know which of its peers run a server, and those that run none never answer. So its first
 * requests wait briefly for every peer. Later ones wait only for the servers that have shown themselves.
 */
import type { Cluster } from '../index.ts'

/** Enough for the few round trips of a first exchange between continents. */
export const DISCOVERY_MS = 1000

export class Discovery<M, D> {
  readonly #cluster: Cluster<M, D>
  readonly #onTimeout: () => void
  #isOpen = false
  #hasWaited = false
  #wait: AbortController | undefined

  /** `onTimeout` is called when the peers have had their time to answer. */
  constructor(cluster: Cluster<M, D>, onTimeout: () => void) {
    this.#cluster = cluster
    this.#onTimeout = onTimeout
  }

  /** Whether a request that begins now waits for peers that may run no server. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  open(): void {
    this.#isOpen = true
    this.#hasWaited = false
  }

  /** Gives a peer that has just been asked its time to answer. */
  extend(): void {
    this.#wait?.abort()
    const { signal } = (this.#wait = new AbortController())
    // On the member's own clock, which allows for stalls and follows a simulation.
    this.#cluster
      .waitFor(() => false, { timeoutMs: DISCOVERY_MS, signal })
      .catch(() => {
        if (!signal.aborted) this.#onTimeout()
      })
  }

  /** The rest of the start may have used up most of the time, so the first request that waits gets all of it. */
  onRequestWaits(): void {
    if (!this.#hasWaited) this.extend()
    this.#hasWaited = true
  }

  /** A request that ends before the member has joined has not met the servers, and does not count as the first. */
  onRequestEnded(): void {
    if (this.#isOpen && this.#cluster.state === 'running' && this.#cluster.joined) this.#isOpen = false
  }

  close(): void {
    this.#isOpen = false
    this.#wait?.abort()
    this.#onTimeout()
  }
}
