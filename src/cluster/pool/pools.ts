/** The pools of one cluster, and what they share. */
import { ReplyTimeouts } from '../../client/reply-timeouts.ts'
import type { MemberEvent } from '../../client/view.ts'
import type { Surroundings } from '../../surroundings.ts'
import { poolSettings } from './options.ts'
import { PeerPool, type PoolContext } from './pool.ts'
import { SharedSignals } from './shared-signals.ts'
import type { PoolStats } from './stats.ts'
import type { Pool, PoolOptions } from './types.ts'

type PoolsContext<M> = Omit<PoolContext<M>, 'counters' | 'signals' | 'timeouts' | 'checkTimeouts'>

export class Pools<M> {
  readonly #context: PoolContext<M>
  /** Bound: the service's own calls. */
  readonly #open = new Set<Pick<PeerPool<M, unknown>, 'setAside' | 'onEvent' | 'close'>>()

  constructor(context: PoolsContext<M>) {
    this.#context = {
      ...context,
      timeouts: timeoutsOf(context.surroundings, { unref: false }),
      checkTimeouts: timeoutsOf(context.surroundings, { unref: true }),
      signals: new SharedSignals(),
      counters: { calls: 0, failures: 0, retries: 0 },
    }
  }

  get stats(): PoolStats {
    let setAside = 0
    for (const pool of this.#open) setAside += pool.setAside
    return { ...this.#context.counters, setAside }
  }

  /** Throws `ROLLCALL_OPTIONS`. */
  create<Client>(options: PoolOptions<M, Client>): Pool<Client, M> {
    const pool = new PeerPool(this.#context, poolSettings(options))
    this.#open.add(pool)
    const close = (): Promise<void> => {
      this.#open.delete(pool)
      return pool.close()
    }
    return { run: (call, runOptions) => pool.run(call, runOptions), close, [Symbol.asyncDispose]: close }
  }

  onEvent(event: MemberEvent<M>): void {
    for (const pool of this.#open) pool.onEvent(event)
  }

  /** The cluster has closed. Open calls go on, since they do not need it. */
  end(): void {
    for (const pool of this.#open) void pool.close()
    this.#open.clear()
  }
}

/** They expire only after the event loop has read the service's sockets once more. */
function timeoutsOf(surroundings: Surroundings, options: { readonly unref: boolean }): ReplyTimeouts {
  const clock: Pick<Surroundings, 'now' | 'timer'> = {
    now: () => surroundings.now(),
    timer: (afterMs, then) => surroundings.timer(afterMs, then, options),
  }
  const expire = (): void => timeouts.onDrained()
  const timeouts = new ReplyTimeouts(clock, () => (surroundings.immediate ? surroundings.immediate(expire) : expire()))
  return timeouts
}
