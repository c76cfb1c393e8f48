/** The wait of `start()`: its timeout, and the checks that end it early. */
import type { RollcallError } from '../../errors.ts'
import type { ServiceState } from '../../protocol/service-state.ts'
import type { Address } from '../../protocol/types.ts'
import type { Surroundings, Timer } from '../surroundings.ts'
import type { Endpoint } from '../endpoint.ts'
import { withoutIpv6Twins } from '../families.ts'
import type { RuntimeOptions } from '../port.ts'
import { stallTimer } from '../stall-timer.ts'
import type { Warnings } from '../warnings.ts'
import type { BalancerSearch } from './balancer-search.ts'
import { isUnreached, joinFailure } from './join-failure.ts'
import { noListError, type WaitEnding } from './seed-report.ts'
import type { SeedRound, SeedSet } from './seed-set.ts'
import { SilentSeeds } from './silent-seeds.ts'

/** The interval at which silent seeds are checked. */
const CHECK_MS = 250

/** A failed lookup is repeated in every third check, six times at most. That covers the default timeout. */
const CHECKS_PER_RETRY = 3
const MOST_RETRIES = 6

export interface StartWaitParts {
  readonly options: RuntimeOptions
  readonly surroundings: Surroundings
  readonly warnings: Warnings
  readonly seeds: SeedSet
  readonly balancerSearch: Pick<BalancerSearch, 'isRunning' | 'end'>
  readonly serviceState: () => ServiceState
  readonly isJoined: () => boolean
  readonly contactSeeds: () => void
  /** No list has come, and the member goes on without one. */
  readonly continueAlone: (endpoint: Endpoint) => void
  readonly finish: (joined: boolean) => void
  readonly fail: (reason: RollcallError) => void
}

export class StartWait {
  readonly isRequired: boolean
  readonly #parts: StartWaitParts
  readonly #timeoutMs: number
  #endpoint: Endpoint | undefined
  #silentSeeds: SilentSeeds | undefined
  /** Undefined while a predecessor has the port or the name, and after the end. */
  #timeout: Timer | undefined
  /** Ends the wait for a joined seed, while there is still time to join another. */
  #hurry: Timer | undefined
  #nextCheck: Timer | undefined
  #hasEnded = false
  /** The timeout expired before the socket was bound. */
  #isOverdue = false
  /**
   * Until the first check, a seed at both loopback addresses is contacted over IPv4 alone. If it sent its list from another
   * address than it advertises, it would be listed only after `start()` has resolved.
   */
  #defersIpv6 = true
  #checks = 0
  #retries = 0

  constructor(parts: StartWaitParts, timeoutMs: number, isRequired: boolean) {
    this.#parts = parts
    this.#timeoutMs = timeoutMs
    this.isRequired = isRequired
    this.startTimeout()
  }

  /** Does nothing if the timeout is running. */
  startTimeout(): void {
    const { surroundings, options } = this.#parts
    const expire = (): void => this.#inTurn(() => this.#onTimeout())
    const isPaused = (): boolean => this.#awaitsService
    const hurry = (): void => this.#endpoint?.driver.input((engine, now) => engine.hurryJoin(now))
    const hurryAfterMs = Math.max(this.#timeoutMs / 2, this.#timeoutMs - options.settings.requestTimeoutMs)
    this.#hurry ??= stallTimer(surroundings, hurryAfterMs, hurry, { unref: options.unref, isPaused })
    this.#timeout ??= stallTimer(surroundings, this.#timeoutMs, expire, { unref: options.unref, isPaused })
  }

  /** Time spent waiting for a predecessor does not count against the seeds. */
  stopTimeout(): void {
    this.#timeout?.cancel()
    this.#hurry?.cancel()
    this.#timeout = this.#hurry = undefined
    this.#isOverdue = false
  }

  end(): void {
    this.#hasEnded = true
    this.stopTimeout()
    this.#nextCheck?.cancel()
  }

  onBound(endpoint: Endpoint): void {
    this.#endpoint = endpoint
    this.#silentSeeds = new SilentSeeds(this.#parts.seeds, endpoint, this.#parts.options.observe)
    this.startTimeout()
  }

  onEngineStarted(endpoint: Endpoint): void {
    if (this.#isOverdue) endpoint.driver.input(() => this.#continueWithoutSeed())
    this.#checkLater(endpoint)
  }

  /** Undefined before the socket is bound. */
  get silentSeeds(): SilentSeeds | undefined {
    return this.#silentSeeds
  }

  /** Those of the seeds that may be contacted yet. */
  select(addresses: readonly Address[]): readonly Address[] {
    return this.#defersIpv6 ? withoutIpv6Twins(addresses) : addresses
  }

  /** The seeds have been contacted. */
  onRound({ addresses, isComplete }: SeedRound): void {
    const hasNobodyToAsk = isComplete && addresses.length === 0 && this.#parts.seeds.isDiscoveryUnavailable
    if (hasNobodyToAsk && !this.isRequired) this.#continueWithoutSeed()
  }

  /** A protocol thread runs while the service is blocked, but gets no seeds from its function, and reads nothing once it is hung. */
  get #awaitsService(): boolean {
    const state = this.#parts.serviceState()
    return state === 'hung' || (state === 'busy' && this.#parts.seeds.isAsking)
  }

  #onTimeout(): void {
    const { seeds, balancerSearch, isJoined, fail } = this.#parts
    const endpoint = this.#endpoint
    if (endpoint !== undefined && balancerSearch.isRunning) {
      balancerSearch.end()
      return endpoint.driver.input(() => this.#onTimeout())
    }
    const mayFound = endpoint !== undefined && seeds.awaitsOnlySavedPeers(endpoint)
    if (!this.isRequired || isJoined() || mayFound) this.#continueWithoutSeed()
    else fail(this.#notJoined({ type: 'failed', afterMs: this.#timeoutMs }))
  }

  #checkLater(endpoint: Endpoint): void {
    if (this.#hasEnded) return
    const { surroundings, options } = this.#parts
    const check = (): void => endpoint.driver.input(() => this.#check(endpoint))
    this.#nextCheck = surroundings.timer(CHECK_MS, check, { unref: options.unref })
  }

  #check(endpoint: Endpoint): void {
    if (this.#defersIpv6) this.#contactDeferredSeeds(endpoint)
    if (++this.#checks % CHECKS_PER_RETRY === 0) this.#retryLookUps(endpoint)
    this.#silentSeeds?.checkPorts((vacant) => this.#onVacant(vacant, endpoint))
    this.#checkLater(endpoint)
  }

  #contactDeferredSeeds(endpoint: Endpoint): void {
    this.#defersIpv6 = false
    const addresses = this.#parts.seeds.addresses(endpoint)
    if (withoutIpv6Twins(addresses).length < addresses.length) this.#parts.contactSeeds()
  }

  /** A sidecar or a DNS record may be ready long before the next seed round. */
  #retryLookUps({ engine }: Endpoint): void {
    if (!engine.join.isSettled && this.#retries < MOST_RETRIES && this.#parts.seeds.retryFailed()) this.#retries++
  }

  /** Nobody is there yet, so the first of several members with one list of seeds starts at once. */
  #onVacant(vacant: readonly Address[], endpoint: Endpoint): void {
    const { seeds, balancerSearch } = this.#parts
    // With a list, the join is under way, although the seed that sent it may count as silent again.
    if (balancerSearch.isRunning || endpoint.engine.join.phase === 'introducing') return
    const mayFound = seeds.awaitsOnlySavedPeers(endpoint) && vacant.every((address) => seeds.isExpired(address))
    if ((!this.isRequired || mayFound) && seeds.isComplete(endpoint)) this.#continueWithoutSeed()
  }

  /** Ends the wait but not the search. Before the socket is bound, `start()` still waits for that. */
  #continueWithoutSeed(): void {
    if (this.#timeout === undefined) return
    this.#isOverdue = true
    if (this.#endpoint === undefined) return
    const { continueAlone, isJoined, warnings, finish } = this.#parts
    continueAlone(this.#endpoint)
    // Peers may have found this member meanwhile, as they do when all its other seeds are gone.
    const kind = isUnreached(this.#parts, this.#endpoint) ? 'unreached' : 'no-seed'
    if (!isJoined()) warnings.warn({ kind }, () => this.#notJoined({ type: 'continued' }))
    finish(isJoined())
  }

  #notJoined(ending: WaitEnding): RollcallError {
    const { seeds, surroundings } = this.#parts
    if (this.#endpoint !== undefined && this.#silentSeeds !== undefined)
      return joinFailure(this.#parts, this.#endpoint, this.#silentSeeds, ending)
    const lines = seeds.report(() => ({ type: 'unbound' }), undefined)
    return noListError(ending, lines, surroundings)
  }

  #inTurn(action: () => void): void {
    if (this.#endpoint === undefined) action()
    else this.#endpoint.driver.input(action)
  }
}
