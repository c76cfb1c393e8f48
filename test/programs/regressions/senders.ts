/** Compares what the handlers of one member are told about senders with its member list and its events. */
import type { Cluster, Member } from '../../../src/index.ts'

export class Senders {
  readonly #cluster: Cluster
  /** The senders that were described as running, and have had no `leave` since. Key: instance. */
  readonly #running = new Map<Member['instance'], Member>()
  /** The instances that were described as gone while they were listed. */
  readonly #misreported = new Set<Member['instance']>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    cluster.on('leave', ({ instance }) => this.#running.delete(instance))
  }

  /** A handler has got a message from this sender. */
  note(from: Member): void {
    if (from.state === 'alive' || from.state === 'suspect') this.#running.set(from.instance, from)
    else if (this.#isListed(from)) this.#misreported.add(from.instance)
  }

  /** No `leave` can follow for these, since they are not listed. */
  get aliveWithoutLeave(): number {
    return [...this.#running.values()].filter((sender) => !this.#isListed(sender)).length
  }

  get goneButListed(): number {
    return this.#misreported.size
  }

  #isListed({ name, instance }: Member): boolean {
    return this.#cluster.member(name)?.instance === instance
  }
}
