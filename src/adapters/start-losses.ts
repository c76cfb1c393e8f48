/**
 * Accounts for the events that a member emits before it has joined. Usually topics do that: a server that is listed
 * only after a publish gets a gap. That leaves events that cannot be published yet, and a start that fails.
 */
import type { Cluster } from '../index.ts'

export class StartLosses<M, D> {
  readonly #cluster: Cluster<M, D>
  readonly #publishLoss: () => void
  #owesGap = false
  #joined: Promise<boolean> | undefined

  constructor(cluster: Cluster<M, D>, publishLoss: () => void) {
    this.#cluster = cluster
    this.#publishLoss = publishLoss
  }

  /** Publishes the loss at the first sign that the member can, so that topics spare the servers that are created later. */
  onDropped(): void {
    if (this.#owesGap) return
    this.#owesGap = true
    const publish = (): void => {
      this.#cluster.off('join', publish)
      if (this.#owesGap) this.#publishLoss()
      this.#owesGap = false
    }
    this.#cluster.on('join', publish)
    void started(this.#cluster).then(publish)
  }

  /** True once the member has joined or start() has resolved. False if the member ends first, so that no server gets a gap. */
  joined(): Promise<boolean> {
    return (this.#joined ??= this.#watch())
  }

  async #watch(): Promise<boolean> {
    const cluster = this.#cluster
    // With the option `unref`, waitFor() would keep the process alive after the start.
    const wait = new AbortController()
    const hasJoined = cluster.waitFor(() => cluster.joined, { signal: wait.signal }).then(() => true)
    const outcome = await Promise.race([hasJoined, started(cluster)]).catch(() => false)
    wait.abort()
    return outcome
  }
}

/** No event tells that start() has resolved, but the first settled view follows it. False if the member ends first. */
async function started<M, D>(cluster: Cluster<M, D>): Promise<boolean> {
  for await (const _ of cluster.settled({ quietMs: 0 })) return true
  return false
}
