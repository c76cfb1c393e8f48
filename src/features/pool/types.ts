/** The public types of `Cluster.pool`. */
import type { Member } from '../../cluster/view/member.ts'
import type { TextFor } from '../../input/normalize.ts'

/** What a call or a check gets beside its client. */
export interface PoolCallContext<M = unknown> {
  /** The peer that was chosen. */
  readonly member: Member<M>
  /** Aborted when the pool no longer waits for this try. Pass it on to your request. */
  readonly signal: AbortSignal
}

/** Options of `Cluster.pool`. A callback that throws for one peer causes a warning, and the other peers stay in use. */
export interface PoolOptions<M = unknown, Client = string> {
  /**
   * Appears in the pool's errors and warnings, and as the label `pool` on its metrics. Pools of one name are counted together.
   * Beyond a member's first 256 names, a pool is counted with the unnamed ones, and you get a warning. Default: none.
   */
  readonly name?: string | undefined
  /**
   * Where to call a peer, or `undefined` to leave it out. It is called again whenever that peer changes.
   * In a URL, the peer's IPv6 address gets the brackets that it lacks.
   */
  readonly endpoint: (member: Member<M>) => string | undefined
  /** Creates a peer's client at its first use, and a new one if its calls keep failing. Default: the client is the endpoint. */
  readonly open?: ((endpoint: string, member: Member<M>) => Client | PromiseLike<Client>) | undefined
  /**
   * Called once for each client, after its last call. It may be async. It waits only so long for a call that ignores
   * its aborted signal. Default: none.
   */
  readonly close?: ((client: Client) => unknown) | undefined
  /**
   * Tests a peer that was set aside, which gets no trial call while this throws, rejects or returns `false`.
   * Default: none.
   */
  readonly check?: ((client: Client, context: PoolCallContext<M>) => unknown) | undefined
  /** A peer's share of the calls, compared with the others. With 0 it is left out. Default: equal shares, but less for a very slow peer. */
  readonly weight?: ((member: Member<M>) => number) | undefined
  /** The limit for each try, 1 to 2^31 - 1 ms or `Infinity`. Stalls of this process extend it. Default: 10,000. */
  readonly timeoutMs?: number | TextFor<number>
  /**
   * How long a peer that was removed as failed still gets the calls that no better peer can take, 0 to 2^31 - 1 ms. Calls then go
   * on while only gossip is blocked. A failed trial ends that sooner. Default: 0.
   */
  readonly keepFailedMs?: number | TextFor<number>
}

/** Options of {@link Pool.run}. */
export interface PoolRunOptions {
  /**
   * Whether a failed call may be repeated on another peer. It may have had its effect already, whatever the error is.
   * Default: false.
   */
  readonly retry?: boolean | ((error: unknown) => boolean) | undefined
  /**
   * Calls with the same key go to its owner by `ownersOf`, while that peer is healthy. This gives affinity, not
   * exclusion. Default: none.
   */
  readonly key?: string | number | bigint | undefined
  /** The limit for each try. Default: the pool's. */
  readonly timeoutMs?: number | TextFor<number>
  /**
   * When aborted, the call rejects with the signal's reason. A `TimeoutError` counts as a failure of the peer, and so
   * does any abort at a hung one. Default: none.
   */
  readonly signal?: AbortSignal | undefined
}

/** Chooses a peer for each call, and avoids those whose calls fail. `Cluster.pool` creates a {@link ClusterPool}, which can also list its peers. */
export interface Pool<Client = string, M = unknown> extends AsyncDisposable {
  /**
   * Runs `call` with the client of one peer, and resolves with its result. Whatever it throws counts as a failure of that peer,
   * so return application errors instead. Read the whole reply within `call`.
   *
   * Rejects with the error of the last try, unchanged, or with:
   * - `ROLLCALL_TIMEOUT` if that try took longer than `timeoutMs`.
   * - `ROLLCALL_NO_MEMBER` if the pool is empty, or if the call failed at a removed peer and `retry` allows a repetition.
   * - `ROLLCALL_STATE` once the pool or its cluster is closed.
   * - `ROLLCALL_OPTIONS` for wrong arguments.
   */
  run<Result>(
    call: (client: Client, context: PoolCallContext<M>) => Result,
    options?: PoolRunOptions,
  ): Promise<Awaited<Result>>
  /** Refuses new calls and retries. Resolves once the open tries have ended and all clients are closed. Never rejects. */
  close(): Promise<void>
}

/** One peer of a pool, at the time of {@link ClusterPool.peers}. The counts begin again with a new process or endpoint. */
export interface PoolPeer<M = unknown> {
  /** Its `state` is `'failed'` while only `keepFailedMs` keeps it in the pool. */
  readonly member: Member<M>
  /** As `endpoint()` returned it, with any password. */
  readonly endpoint: string
  /** The tries that have not ended yet. */
  readonly openCalls: number
  /** The tries that have begun, including retries. Checks do not count. */
  readonly calls: number
  /** The tries that counted as its failure. */
  readonly failures: number
  /** Defined while the pool avoids it, which only a successful call ends. */
  readonly setAside:
    | {
        /** The time since it was last healthy. */
        readonly forMs: number
        /** The latest error of a try or a check, unchanged. */
        readonly cause: unknown
      }
    | undefined
}

/** The pool that `Cluster.pool` creates. */
export interface ClusterPool<Client = string, M = unknown> extends Pool<Client, M> {
  /** A snapshot of the peers that may get calls, sorted by name. It is empty once the pool is closed. */
  peers(): readonly PoolPeer<M>[]
}
