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

  /** `onTimeout` is called when the peers have had their full time to answer. */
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
  }

  /** Calls `onDue` when a request with that timeout has waited long enough. Returns a function that cancels this. */
  wait(requestTimeoutMs: number, onDue: () => void): () => void {
    const timeoutMs = Math.min(DISCOVERY_MS, Math.floor(requestTimeoutMs / 2))
    const wait = new AbortController()
    // The member's own clock allows for stalls and follows a simulation. It keeps the process alive, as a request does.
    this.#cluster
      .waitFor(() => false, { timeoutMs, signal: wait.signal })
      .catch(() => {
        if (wait.signal.aborted) return
        onDue()
        if (timeoutMs === DISCOVERY_MS) this.#onTimeout()
      })
    return () => wait.abort()
  }

  /** A request that ends before the member has joined has not met the servers, and does not count as the first. */
  onRequestEnded(): void {
    if (this.#isOpen && this.#cluster.state === 'running' && this.#cluster.joined) this.#isOpen = false
  }

  close(): void {
    this.#isOpen = false
    this.#onTimeout()
  }
}
