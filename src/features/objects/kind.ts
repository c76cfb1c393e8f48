/** What the two sides of one kind of object share. */
import type { ObjectsSupport } from './object-kinds.ts'
import { messageOf } from '../../errors.ts'
import type { Cluster, Member } from '../../index.ts'
import type { CollectedHeap, Surroundings } from '../../runtime/surroundings.ts'
import type { Settings } from './options.ts'
import { WriteOrder } from './order.ts'

const MIB = 1024 * 1024

export class Kind<State = unknown> {
  readonly name: string
  readonly cluster: Cluster
  readonly support: ObjectsSupport
  readonly settings: Settings<State>
  readonly order: WriteOrder

  constructor(name: string, cluster: Cluster, settings: Settings<State>) {
    this.name = name
    this.cluster = cluster
    this.support = cluster.objectsSupport
    this.settings = settings
    this.order = new WriteOrder(this.timer)
  }

  hosts(): readonly Member[] {
    const members = this.cluster.members()
    if (this.settings.hosts === undefined && this.settings.store !== undefined) return members
    return members.filter((member) => this.isHost(member))
  }

  /** Never throws, since a peer's metadata can be anything. */
  isHost(member: Member): boolean {
    const { hosts, store } = this.settings
    if (store === undefined && member.name === this.cluster.self.name) return false
    try {
      return hosts === undefined || hosts(member)
    } catch (cause) {
      this.warn('hosts', cause)
      return false
    }
  }

  /** One of the user's functions has thrown, outside any call. */
  warn(option: 'hosts' | 'unload', cause: unknown): void {
    // `close` is the last event.
    if (this.cluster.state === 'closed') return
    const message = `${option}() of the objects "${this.name}" has thrown: ${messageOf(cause)}; catch that error there`
    this.support.warn({ kind: 'objects', about: `${this.name} ${option}` }, 'ROLLCALL_OPTIONS', message, { cause })
  }

  warnOfFullHeap({ usedBytes, limitBytes }: CollectedHeap): void {
    if (this.cluster.state === 'closed') return
    const [used, limit] = [usedBytes, limitBytes].map((bytes) => Math.round(bytes / MIB))
    const problem = `recently used objects of the kind "${this.name}" are unloaded, and must be loaded again at their next call`
    const cause = `this process holds ${used} of its ${limit} MiB after a garbage collection`
    const remedy = 'give it more memory, add members, or keep smaller states'
    this.support.warn({ kind: 'objects-heap', about: this.name }, 'ROLLCALL_LIMIT', `${problem}: ${cause}; ${remedy}`)
  }

  /** On the cluster's clock. `then` may settle a promise. */
  readonly timer: Surroundings['timer'] = (afterMs, then, options) => {
    const { surroundings } = this.support
    return surroundings.timer(afterMs, () => (surroundings.handedOver(), then()), options)
  }

  sleep(ms: number, options: { readonly unref: boolean }): Promise<void> {
    return new Promise((resolve) => this.timer(ms, resolve, options))
  }
}
