/** What {@link LeaseStore.load} yields. */
export type LoadedToken = number | bigint | string | null | undefined

/** One voter's durable record of its highest token. Calls never overlap, and tokens are saved in rising order. */
export interface LeaseStore {
  /** The last saved token, or nothing if none was ever saved. Must throw if the record cannot be read. */
  load(): LoadedToken | PromiseLike<LoadedToken>
  /** Must return or resolve only once the token would survive a power loss, and throw or reject otherwise. */
  save(token: number): unknown
}

/** Options of `Cluster.lease`. All members must give the same `voters` and `leaseMs`. */
export interface LeaseOptions {
  /** The names of 1 to 15 members, in any order. Each of them must call `lease()` too. */
  readonly voters: readonly string[]
  /** How long a vote lasts, and so how long a failover takes: 100 to 3,600,000 ms. Default: 4000. */
  readonly leaseMs?: number | undefined
  /** With one on every voter, tokens rise regardless of wall clocks. Other members ignore it. Default: none. */
  readonly store?: LeaseStore | undefined
  /**
   * False: this member follows `holder`, and votes if it is a voter, but never holds the lease. True: it has a job even
   * without a `gain` handler, as one that polls `token` has. Default: it competes, but without a `gain` handler it leaves
   * the lease to a member that has a job.
   */
  readonly candidate?: boolean | undefined
}

/** An uninterrupted period in which this member holds a lease. */
export interface LeaseTerm {
  /** The fencing token, a safe integer. Send it with each write, to a resource that rejects lower ones. */
  readonly token: number
  /**
   * Aborted when the term ends. Like `Lease.token`, each read checks the clocks, so it is right after a pause and in
   * synchronous code too. Its listeners, and signals derived from it, follow when the event loop runs.
   */
  readonly signal: AbortSignal
}

/** What each event of a lease passes to its handlers. */
export interface LeaseEvents {
  /** The term that this member has gained. */
  readonly gain: LeaseTerm
  /** The new value of {@link Lease.holder}. */
  readonly holder: string | undefined
}

/**
 * This member's candidacy for a lease. At most one member holds it at a time, under the assumptions that the manual
 * lists about voters, clocks and keys. A holder can pause before it writes, so the resource must check the token.
 */
export interface Lease {
  /** The name given to `Cluster.lease`. */
  readonly name: string
  /** The fencing token if this member holds the lease right now. Each read checks the clocks. */
  readonly token: number | undefined
  /**
   * The name of the holder, as a hint for routing: it can be out of date for up to `leaseMs`, plus the network's delay.
   * Undefined while the lease is vacant, while this member is cut off from the voters, and after release().
   */
  readonly holder: string | undefined
  /**
   * True once this member takes part in ballots. A voter abstains for `leaseMs` after it starts. It stays false on a
   * member that is no voter, so check readiness with `!voters.includes(cluster.self.name) || lease.isVoting`.
   */
  readonly isVoting: boolean
  /**
   * With `gain`: calls the handler at the start of each term. It also gets a current term, in the next turn of the event
   * loop, unless `token` has been read in that term. Until the first handler of a term is called, `token` is undefined.
   * `Cluster.leave` keeps the term until a promise that the handler returns has settled.
   * If it throws or rejects, the term ends, and this member begins none for `leaseMs`. The error is then uncaught, also
   * with `onHandlerError`. An abort error is no failure once its `signal` has aborted, so the signal may be passed to
   * `fetch()`, axios or `setTimeout()`.
   *
   * With `holder`: calls the handler whenever that property changes.
   */
  on<Event extends keyof LeaseEvents>(event: Event, handler: (value: LeaseEvents[Event]) => void): this
  /** Like on(), for the next event only. A term that another handler has already got is not the next. */
  once<Event extends keyof LeaseEvents>(event: Event, handler: (value: LeaseEvents[Event]) => void): this
  /** Removes a handler. */
  off<Event extends keyof LeaseEvents>(event: Event, handler: (value: LeaseEvents[Event]) => void): this
  /**
   * Ends the term and the candidacy at once, and resolves when the votes have been sent back. Never rejects.
   * A voter keeps voting. Call `Cluster.lease` again for a new candidacy.
   */
  release(): Promise<void>
}
