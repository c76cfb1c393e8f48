/**
 * Accounts for the events that a server emits before its member has joined. Usually topics do that: a server that is
 * listed only after a publish gets a gap. That leaves events that cannot be published yet, and a start that fails.
 */
import { type Cluster, RollcallError } from '../index.ts'
import type { Bus } from './bus.ts'

/** No event tells that start() has resolved without a peer. */
const CHECK_INTERVAL_MS = 1000

export class StartLosses<M, D> {
  readonly #cluster: Cluster<M, D>
  readonly #bus: Bus<M, D>
  readonly #onFailedStart: (cause: unknown) => void
  #hasWarned = false
  #owesGap = false
  #isWatching = false

  /** `onFailedStart` is called once if events were published, but the start ended before any server could learn that. */
  constructor(cluster: Cluster<M, D>, bus: Bus<M, D>, onFailedStart: (cause: unknown) => void) {
    this.#cluster = cluster
    this.#bus = bus
    this.#onFailedStart = onFailedStart
  }

  warnOfNoStart(): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    const problem = "the cluster has not been started, so events and requests reach only this server's clients"
    process.emitWarning(
      new RollcallError('ROLLCALL_STATE', `Socket.IO adapter: ${problem}; call cluster.start() first`),
    )
  }

  onDropped(): void {
    this.#owesGap = true
  }

  onPublished(): void {
    if (this.#isWatching || this.#cluster.state !== 'starting') return
    this.#isWatching = true
    void this.#watch()
  }

  onJoin(): void {
    if (this.#owesGap) this.#bus.markLoss('events')
    this.#owesGap = false
  }

  async #watch(): Promise<void> {
    const cluster = this.#cluster
    while (cluster.state === 'starting') {
      const hasJoined = await cluster
        .waitFor(() => cluster.joined, { timeoutMs: CHECK_INTERVAL_MS })
        .then(
          () => true,
          () => false,
        )
      if (hasJoined) return
    }
    if (cluster.state !== 'running') this.#onFailedStart(await cluster.closed)
  }
}
