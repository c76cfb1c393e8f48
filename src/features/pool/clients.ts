/** The clients of one peer: the current one, and those that it has replaced. A client may be what fails, as a lost connection does. */
import type { Attempt } from './attempt.ts'
import type { ClientLifecycle } from './lazy-client.ts'
import { type Grace, SharedClient } from './shared-client.ts'

/** A single timeout can set a peer aside, and is not worth a new connection. */
const FAILURES_IN_A_ROW = 2

/** How long a client is kept from its first use. One that has never succeeded may still be connecting. */
const LEAST_LIFE_MS = 2000
const CONNECTING_MS = 30_000

/** That time doubles with each client that never succeeds. The limit bounds the wait for a new one after a long outage. */
const LONGEST_CONNECTING_MS = 240_000

/** Work that outlives its timeout, such as an upload, must not be cut off only because other calls fail. */
const REPLACED: Grace = { ms: 300_000, unref: true }

/** A callback that ignores its signal must not block a shutdown. */
const RETIRED: Grace = { ms: 1000, unref: false }

export class Clients<Client> {
  readonly #lifecycle: ClientLifecycle<Client>
  #current: SharedClient<Client>
  /** Those that are not closed yet. Bound: one for each {@link LEAST_LIFE_MS} of their grace and their open calls. */
  readonly #replaced = new Set<SharedClient<Client>>()
  #connectingMs = CONNECTING_MS
  /** Of the current client, as are the next two. */
  #failures = 0
  #firstUsedAt: number | undefined
  #hasSucceeded = false

  constructor(lifecycle: ClientLifecycle<Client>) {
    this.#lifecycle = lifecycle
    this.#current = new SharedClient(lifecycle)
  }

  get current(): SharedClient<Client> {
    return this.#current
  }

  onSuccess(client: SharedClient<Client>, { startedAt }: Pick<Attempt<unknown>, 'startedAt'>): void {
    if (client !== this.#current) return
    this.#firstUsedAt ??= startedAt
    this.#failures = 0
    this.#hasSucceeded = true
  }

  /** Returns whether the client has had its chance. One that failed to open is opened again anyway. */
  onFailure(
    client: SharedClient<Client>,
    { startedAt, hasBegun }: Pick<Attempt<unknown>, 'startedAt' | 'hasBegun'>,
  ): boolean {
    if (client !== this.#current || !hasBegun) return false
    this.#firstUsedAt ??= startedAt
    const patienceMs = this.#hasSucceeded ? LEAST_LIFE_MS : this.#connectingMs
    return ++this.#failures >= FAILURES_IN_A_ROW && startedAt - this.#firstUsedAt >= patienceMs
  }

  /** The next attempt opens a new client, even while the old one has calls. */
  replace(): void {
    const old = this.#current
    this.#connectingMs = this.#hasSucceeded ? CONNECTING_MS : Math.min(2 * this.#connectingMs, LONGEST_CONNECTING_MS)
    this.#current = new SharedClient(this.#lifecycle)
    this.#failures = 0
    this.#firstUsedAt = undefined
    this.#hasSucceeded = false
    this.#replaced.add(old)
    void old.close(REPLACED).then(() => this.#replaced.delete(old))
  }

  /** Resolves once all are closed, and never rejects. */
  async close(): Promise<void> {
    await Promise.all([...this.#replaced, this.#current].map((client) => client.close(RETIRED)))
  }
}
