/** The pools of one cluster, and what they share. */
import { timeoutsOf } from '../shared/reply-timeouts.ts'
import type { MemberEvent } from '../../cluster/view/view.ts'
import type { RollcallError } from '../../errors.ts'
import { namesWarning } from './errors.ts'
import { poolSettings } from './options.ts'
import { PeerPool, type PoolContext } from './pool.ts'
import type { NamedPoolStats, PoolCounters } from './stats.ts'
import type { ClusterPool, PoolOptions } from './types.ts'

/** The counters of a name outlive its pools, so that they never fall. */
const NAMES_LIMIT = 256
const UNNAMED = ''

type OpenPool<M> = Pick<PeerPool<M, unknown>, 'size' | 'setAside' | 'onEvent' | 'close'>

type PoolsContext<M> = Omit<PoolContext<M>, 'counters' | 'timeouts' | 'checkTimeouts'>

export class Pools<M> {
  /** After the end, if a pool was open: resolves when the open calls have ended, and the clients are closed. */
  closing: Promise<unknown> | undefined
  readonly #context: Omit<PoolContext<M>, 'counters'>
  /** Key: name. Bound: {@link NAMES_LIMIT}, and the unnamed. */
  readonly #counters = new Map<string, PoolCounters>()
  /** Value: the counters of its name. Bound: the service's own calls. */
  readonly #open = new Map<OpenPool<M>, PoolCounters>()

  constructor(context: PoolsContext<M>) {
    this.#context = {
      ...context,
      timeouts: timeoutsOf(context.surroundings, { unref: false }),
      checkTimeouts: timeoutsOf(context.surroundings, { unref: true }),
    }
  }

  get stats(): { readonly poolsByName: Readonly<Record<string, NamedPoolStats>> } {
    return { poolsByName: Object.fromEntries([...this.#counters].map(([name, its]) => [name, this.#statsOf(its)])) }
  }

  /** Throws `ROLLCALL_OPTIONS`. */
  create<Client>(options: PoolOptions<M, Client>): ClusterPool<Client, M> {
    const settings = poolSettings(options)
    const counters = this.#countersOf(settings.name ?? UNNAMED)
    const pool = new PeerPool({ ...this.#context, counters }, settings)
    this.#open.set(pool, counters)
    const close = (): Promise<void> => {
      this.#open.delete(pool)
      return pool.close()
    }
    return {
      run: (call, runOptions) => pool.run(call, runOptions),
      peers: () => pool.peers(),
      close,
      [Symbol.asyncDispose]: close,
    }
  }

  onEvent(event: MemberEvent<M>): void {
    for (const pool of this.#open.keys()) pool.onEvent(event)
  }

  /** The cluster has closed. Open calls go on, since they do not need it. */
  end(failure: RollcallError): void {
    if (this.#open.size > 0)
      this.closing = Promise.allSettled(Array.from(this.#open.keys(), (pool) => pool.close(failure)))
    this.#open.clear()
  }

  #countersOf(name: string): PoolCounters {
    const known = this.#counters.get(name)
    if (known !== undefined) return known
    if (name !== UNNAMED && this.#counters.size - Number(this.#counters.has(UNNAMED)) >= NAMES_LIMIT) {
      this.#context.warnings.warn({ kind: 'pool-names' }, () => namesWarning(name, NAMES_LIMIT))
      return this.#countersOf(UNNAMED)
    }
    const counters = { calls: 0, failures: 0, retries: 0, rejected: 0 }
    this.#counters.set(name, counters)
    return counters
  }

  #statsOf(counters: PoolCounters): NamedPoolStats {
    const stats = { ...counters, setAside: 0, peers: 0 }
    for (const [pool, its] of this.#open) {
      if (its !== counters) continue
      stats.setAside += pool.setAside
      stats.peers += pool.size
    }
    return stats
  }
}
