/** The client of the lease layer: hands out handles, calls the user's stores and words the warnings. */
import { printed } from '../../input/checks.ts'
import type { Client, ClientContext, ClientDefinition } from '../../cluster/client/client.ts'
import type { Ticket } from '../../cluster/drain/tickets.ts'
import { RollcallError } from '../../errors.ts'
import { numeric, type WithText } from '../../input/normalize.ts'
import { isSafeUint } from '../../wire/fields.ts'
import type { Holder, LeaseCommand, LeaseEvent } from './commands.ts'
import { LeaseHandle } from './handle.ts'
import { LEASE } from './layer.ts'
import type { Lease, LeaseOptions, LeaseStore } from './lease.ts'
import { declaresJob, isCandidate, LEASES_LIMIT, type LeaseSettings, resolveSettings } from './settings.ts'
import { SharedTerm } from './shared-term.ts'
import { LEASE_METRICS, type LeaseStats } from './stats.ts'
import { cutShort, endedByClock, mismatch, missingVoter, noMajority, storeFailed } from './warnings.ts'

interface Entry {
  readonly settings: LeaseSettings
  readonly store: LeaseStore | undefined
  handle?: LeaseHandle
  /** Of the latest handle. */
  isCandidate?: boolean
  holder?: Holder | undefined
  /** Until when `holder` is valid. The event that ends it is late after a pause, and while the service is blocked. */
  readonly holderTerm: SharedTerm
  isVoting: boolean
  terms: number
}

export const LEASE_CLIENT: ClientDefinition<LeaseClient<unknown>> = {
  layer: LEASE,
  metrics: LEASE_METRICS,
  create: (context) => new LeaseClient(context),
}

export class LeaseClient<M> implements Client<M, LeaseEvent> {
  readonly #context: ClientContext<M, LeaseCommand>
  /** Key: name. Never removed, because a voter must remember its vote. Bound: {@link LEASES_LIMIT}. */
  readonly #entries = new Map<string, Entry>()
  /** Calls of release() that the layer has yet to confirm. Key: candidacy. Bound: the service's own calls. */
  readonly #releases = new Map<number, () => void>()
  /** Commands, until the layer exists. Bound: the service's own calls. */
  #early: LeaseCommand[] | undefined = []
  #candidacies = 0
  #state: 'open' | 'closing' | 'ended' = 'open'

  constructor(context: ClientContext<M, LeaseCommand>) {
    this.#context = context
  }

  get stats(): Readonly<Record<string, LeaseStats>> {
    return Object.fromEntries([...this.#entries].map(([name, entry]) => [name, this.#statsOf(entry)]))
  }

  lease(name: string, options: WithText<LeaseOptions>): Lease {
    this.#context.lifecycle.checkIsMember()
    const settings = resolveSettings(name, options)
    this.#context.lifecycle.check('lease', 'it can no longer hold a lease')
    const entry = this.#entries.get(name) ?? this.#open(settings, options.store)
    if (
      entry.settings.fingerprint !== settings.fingerprint ||
      (options.store !== undefined && entry.store === undefined)
    ) {
      const remedy = 'changing voters or leaseMs, or adding a store, takes a new Cluster'
      throw new RollcallError('ROLLCALL_OPTIONS', `the lease ${printed(name)} already has other options; ${remedy}`)
    }
    const handle = entry.handle?.isReleased === false ? entry.handle : this.#campaign(entry, isCandidate(options))
    if (entry.isCandidate !== isCandidate(options)) {
      const remedy = 'call release() before you change that'
      throw new RollcallError(
        'ROLLCALL_OPTIONS',
        `the lease ${printed(name)} has candidate: ${entry.isCandidate}; ${remedy}`,
      )
    }
    if (declaresJob(options)) handle.declareJob()
    return handle
  }

  onBound(): void {
    // The list may grow meanwhile: inline, a command can run the user's store.
    for (const command of this.#early ?? []) this.#context.post(command)
    this.#early = undefined
  }

  onDrain(): void {
    for (const { handle } of this.#entries.values()) handle?.drain(true)
  }

  beforeEnd(call: 'leave' | 'close'): void {
    if (this.#state === 'open') this.#state = 'closing'
    for (const { handle } of this.#entries.values()) {
      if (call === 'leave') handle?.drain(false)
      else void handle?.release()
    }
  }

  onEvent(event: LeaseEvent): void {
    const { warnings } = this.#context
    const entry = this.#entries.get(event.lease) as Entry
    switch (event.type) {
      case 'opened':
        // The first reading was delayed by the start of the protocol thread.
        return this.#postClock()
      case 'gain':
        this.#postClock()
        entry.terms++
        return entry.handle?.onGain(event.token)
      case 'loss':
        return entry.handle?.onLoss(event.token)
      case 'wanted':
        return entry.handle?.onWanted(event.token)
      case 'holder':
        entry.holder = event.holder
        return entry.handle?.onHolder()
      case 'voting':
        entry.isVoting = true
        return
      case 'cut-short':
        return warnings.warn({ kind: 'lease-cut-short', about: event.lease }, () => cutShort(event.lease))
      case 'clock-jump':
        return warnings.warn({ kind: 'lease-clock', about: event.lease }, () => endedByClock(event.lease, event.byMs))
      case 'released':
        return this.#onReleased(event.candidacy)
      case 'load':
        return void this.#callStore(event, async () => loadedToken(await entry.store?.load()))
      case 'save':
        return void this.#callStore(event, async () => {
          await entry.store?.save(event.token)
          return event.token
        })
      case 'mismatch':
        return warnings.warn({ kind: 'lease-mismatch', about: event.lease }, () =>
          mismatch(entry.settings, event.member),
        )
      case 'missing-voter':
        return warnings.warn({ kind: 'lease-voter', about: `${event.lease} ${event.voter}` }, () =>
          missingVoter(event.lease, event.voter, event.obstacle),
        )
      case 'no-majority':
        return warnings.warn({ kind: 'lease-majority', about: event.lease }, () =>
          noMajority(entry.settings, event.obstacles),
        )
    }
  }

  end(_failure: RollcallError, reason: RollcallError | undefined): void {
    this.#state = 'ended'
    this.beforeEnd('close')
    if (reason !== undefined) for (const { handle } of this.#entries.values()) handle?.onError(reason)
    for (const candidacy of this.#releases.keys()) this.#onReleased(candidacy)
  }

  #open(settings: LeaseSettings, store: LeaseStore | undefined): Entry {
    if (this.#entries.size >= LEASES_LIMIT) {
      throw new RollcallError(
        'ROLLCALL_LIMIT',
        `a member can take part in ${LEASES_LIMIT} leases; let one cover several jobs`,
      )
    }
    const entry: Entry = { settings, store, holderTerm: new SharedTerm(), isVoting: false, terms: 0 }
    this.#entries.set(settings.name, entry)
    this.#postClock()
    this.#post({ type: 'open', settings, hasStore: store !== undefined, memory: entry.holderTerm.memory })
    return entry
  }

  #campaign(entry: Entry, competes: boolean): LeaseHandle {
    const lease = entry.settings.name
    const candidacy = ++this.#candidacies
    const handle: LeaseHandle = new LeaseHandle(lease, {
      surroundings: this.#context.surroundings,
      handlerContext: this.#context.handlerContext,
      self: this.#context.view.self.name,
      holder: () => entry.holder?.name,
      isHolderCurrent: () => this.#isHolderCurrent(entry),
      isVoting: () => entry.isVoting && this.#state === 'open',
      retire: () => this.#post({ type: 'retire', lease, candidacy }),
      expire: (token) => this.#post({ type: 'expire', lease, token }),
      resign: (token, keepsVotes) => this.#post({ type: 'resign', lease, token, keepsVotes }),
      setJob: (hasJob) => this.#post({ type: 'job', lease, hasJob }),
      // The lease has a warning of its own for a job that outlasts the leave.
      runJob: (start) => {
        const { drain } = this.#context
        const call = {
          get ticket(): Ticket | undefined {
            return handle.areJobsAwaited ? drain.ticket('job') : undefined
          },
          hasCalledLeave: false,
        }
        return drain.work.run(call, start)
      },
      release: (followsHolder) =>
        this.#context.keepAlive(
          new Promise((resolve) => {
            if (this.#early !== undefined) resolve()
            else this.#releases.set(candidacy, resolve)
            this.#post({ type: 'release', lease, candidacy })
            if (followsHolder) this.#post({ type: 'campaign', lease, candidacy, memory: undefined })
          }),
        ),
    })
    entry.handle = handle
    entry.isCandidate = competes
    this.#post({ type: 'campaign', lease, candidacy, memory: competes ? handle.memory : undefined })
    return handle
  }

  #isHolderCurrent({ holder, holderTerm }: Entry): boolean {
    return holder !== undefined && holderTerm.read(this.#context.surroundings)?.token === holder.token
  }

  #statsOf(entry: Entry): LeaseStats {
    const { handle, terms } = entry
    const isHeld = handle?.isHeld === true
    return {
      held: Number(isHeld),
      vacant: Number(!isHeld && !this.#isHolderCurrent(entry)),
      voting: Number(handle?.isVoting === true),
      terms,
    }
  }

  #onReleased(candidacy: number): void {
    this.#context.surroundings.handedOver()
    this.#releases.get(candidacy)?.()
    this.#releases.delete(candidacy)
  }

  async #callStore({ type, lease }: LeaseEvent, call: () => Promise<number>): Promise<void> {
    const { surroundings, warnings } = this.#context
    surroundings.handedOver()
    const token = await call().catch((cause: unknown) => {
      if (this.#state !== 'ended')
        warnings.warn({ kind: 'lease-store', about: lease }, () => storeFailed(lease, type, cause))
      return undefined
    })
    this.#post({ type: 'stored', lease, token })
  }

  #postClock(): void {
    this.#post({ type: 'clock', now: this.#context.surroundings.now() })
  }

  #post(command: LeaseCommand): void {
    if (this.#early !== undefined) this.#early.push(command)
    else if (this.#state !== 'ended') this.#context.post(command)
  }
}

/** Database drivers return 64-bit integers as text or as a bigint. */
function loadedToken(loaded: unknown): number {
  const token = typeof loaded === 'bigint' ? Number(loaded) : numeric(loaded ?? 0)
  if (isSafeUint(token) && token < Number.MAX_SAFE_INTEGER) return token
  throw new RollcallError('ROLLCALL_OPTIONS', `it must return a saved token or undefined; got ${printed(loaded)}`)
}
