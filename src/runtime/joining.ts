/** Finding the cluster: contacts the seeds for as long as the member runs, and decides when `start()` stops waiting. */
import { seedlessObserverWarning } from '../deprecated.ts'
import { RollcallError } from '../errors.ts'
import type { ServiceState } from '../protocol/service-state.ts'
import { type Address, sameAddress } from '../protocol/types.ts'
import { CONNECTED_SENDS_LIMIT, type Surroundings, type Timer } from '../surroundings.ts'
import type { KeyRing } from '../wire/key-ring.ts'
import { Discovery } from './discovery/discovery.ts'
import type { Endpoint } from './endpoint.ts'
import { withoutIpv6Twins } from './families.ts'
import type { RuntimeEvent, RuntimeOptions, SeedsReply } from './port.ts'
import { SavedPeers } from './saved-peers/saved-peers.ts'
import { SeedLookUps } from './seed-lookups.ts'
import { PortFallback } from './seed-port.ts'
import { aloneWarning, sharedText, SilentSeeds, unreachableSeedError, whyHint } from './seed-report.ts'
import type { SeedSample } from './seed-sample.ts'
import type { SeedSource } from './seed-source.ts'
import { stallTimer } from './stall-timer.ts'
import type { Warnings } from './warnings.ts'

/** The interval at which silent seeds are checked for a closed port while `start()` waits. */
const PORT_CHECK_MS = 250

/** After so long without a peer, the result of a seeds function is reused for this share of that time. */
const BACKOFF_AFTER_MS = 30_000
const BACKOFF_SHARE = 0.1

interface JoiningParts {
  readonly options: RuntimeOptions
  readonly surroundings: Surroundings
  readonly ring: KeyRing
  readonly warnings: Warnings
  /** Aborted when the runtime ends. */
  readonly lifetime: AbortSignal
  readonly emit: (event: RuntimeEvent) => void
  readonly fail: (reason: RollcallError) => void
  readonly serviceState: () => ServiceState
}

/** Exists while `start()` waits. */
interface Wait {
  readonly required: boolean
  readonly silentSeeds: SilentSeeds
  readonly timeoutMs: number
  /** Undefined while a predecessor has the port or the name. */
  timeout: Timer | undefined
  portCheck?: Timer
  /** The timeout expired before the socket was bound. */
  isOverdue?: boolean
  /**
   * Until the first port check, a seed at both loopback addresses is contacted over IPv4 alone. If it sent its list from another
   * address than it advertises, it would be listed only after `start()` has resolved.
   */
  defersIpv6: boolean
}

export class Joining {
  readonly #parts: JoiningParts
  readonly #seeds: SeedLookUps
  /** Bound: one for each option that supplies seeds. */
  readonly #sources: SeedSource[] = []
  readonly #hasConfiguredSeeds: boolean
  readonly #hasSeeds: boolean
  #discovery: Discovery | undefined
  #savedPeers: SavedPeers | undefined
  #portFallback: PortFallback | undefined
  /** Only saved peers stood between this member and founding the cluster, and none replied while `start()` waited. */
  #isFounder = false
  #aloneSince: number | undefined
  #endpoint: Endpoint | undefined
  #wait: Wait | undefined
  #onSeeds: ((reply: SeedsReply) => void) | undefined

  constructor(parts: JoiningParts) {
    const { seeds, discover, seedsFile } = parts.options
    const source = seeds === 'dynamic' ? () => this.#requestSeeds() : seeds
    this.#parts = parts
    this.#hasConfiguredSeeds = seeds === 'dynamic' || seeds.length > 0
    this.#hasSeeds = this.#hasConfiguredSeeds || discover !== undefined || seedsFile !== undefined
    this.#seeds = new SeedLookUps(parts.surroundings, source, () => this.#contactSeeds(), parts.lifetime)
  }

  /** See `Cluster.joined`. A member whose seeds are all itself founds the cluster, which an observer cannot. */
  get joined(): boolean {
    if (!this.#hasSeeds) return true
    const engine = this.#endpoint?.engine
    if (engine === undefined) return false
    if ((this.#isFounder || (this.#isOwnSeed && engine.join.isSettled)) && !engine.hasPeers) return true
    return (engine.join.isAlone && !this.#parts.options.observe) || (engine.join.isReached && engine.hasPeers)
  }

  beginWait(timeoutMs: number, required: boolean): void {
    this.#wait = { required, timeoutMs, timeout: undefined, silentSeeds: new SilentSeeds(), defersIpv6: true }
    this.startTimeout()
  }

  /** Does nothing if the timeout is running. */
  startTimeout(): void {
    const wait = this.#wait
    if (wait === undefined) return
    const {
      surroundings,
      options: { unref },
    } = this.#parts
    const expire = (): void => {
      if (!wait.required || this.joined || this.#awaitsOnlySavedPeers) this.#continueWithoutSeed()
      else this.#parts.fail(this.#notJoined(`no seed sent its member list within ${wait.timeoutMs} ms`))
    }
    const isPaused = (): boolean => this.#awaitsService
    wait.timeout ??= stallTimer(surroundings, wait.timeoutMs, () => this.#inTurn(expire), { unref, isPaused })
  }

  /** A protocol thread runs while the service is blocked, but gets no seeds from its function, and reads nothing once it is hung. */
  get #awaitsService(): boolean {
    const state = this.#parts.serviceState()
    return state === 'hung' || (state === 'busy' && this.#seeds.isAsking)
  }

  /** Time spent waiting for a predecessor does not count against the seeds. */
  stopTimeout(): void {
    if (this.#wait === undefined) return
    this.#wait.timeout?.cancel()
    this.#wait.timeout = undefined
    this.#wait.isOverdue = false
  }

  endWait(): void {
    this.#wait?.timeout?.cancel()
    this.#wait?.portCheck?.cancel()
    this.#wait = undefined
  }

  /** The socket is bound: starts the engine. */
  onBound(endpoint: Endpoint): void {
    const { options, surroundings, warnings } = this.#parts
    const { engine, driver } = (this.#endpoint = endpoint)
    const hasSeeds = this.#hasSeeds
    if (options.observe && !hasSeeds) warnings.warn({ kind: 'no-seed' }, seedlessObserverWarning)
    this.startTimeout()
    this.#portFallback = new PortFallback({
      ...this.#parts,
      defaults: () => this.#seeds.defaults(endpoint.transport.bound),
      hasReplied: (address) => engine.hasSeedReplied(address),
      isGuess: (address) => this.#seeds.isGuess(address) && !this.#isSupplied(address),
      isSelf: (address) => engine.seedOutcome(address) === 'this member itself',
      onBegin: () => this.#contactSeeds(),
    })
    this.#startSources(endpoint)
    const known = surroundings.acquaint?.(engine.self)
    if (known === undefined) driver.input((_, now) => engine.start(now, { hasSeeds }))
    else
      surroundings.timer(
        0,
        () => driver.input((_, now) => engine.startAmong(known.claims, now, { hasSeeds, former: known.former })),
        {
          unref: options.unref,
        },
      )
    if (this.#wait?.isOverdue === true) driver.input(() => this.#continueWithoutSeed())
    this.#checkPortsLater(endpoint)
  }

  onJoined(): void {
    const observesNobody = this.#parts.options.observe && this.#hasSeeds && this.#endpoint?.engine.join.isAlone === true
    if (!observesNobody) this.#finishWait(true)
  }

  onAlone(): void {
    if (this.#discovery !== undefined) this.#discovery.onAlone()
    else if (this.#hasConfiguredSeeds)
      this.#parts.warnings.warn({ kind: 'seeds' }, () => aloneWarning(this.#seeds.results))
  }

  onSeeds(reply: SeedsReply): void {
    this.#parts.surroundings.handedOver()
    this.#onSeeds?.(reply)
  }

  /** A peer has joined or changed. */
  onPeer(): void {
    this.#aloneSince = undefined
    this.#savedPeers?.onPeer()
  }

  /** Undefined unless something is still being saved. Never rejects. */
  flush(): Promise<void> | undefined {
    return this.#savedPeers?.flush()
  }

  lookUpSeeds(): void {
    this.#seeds.lookUpAll(this.#backoffMs())
    for (const source of this.#sources) source.lookUp?.()
    if (this.#sources.length > 0) this.#contactSeeds()
  }

  /** A lone member has a seed round every few seconds, and its function may call an API with a rate limit. */
  #backoffMs(): number {
    const { surroundings, options } = this.#parts
    if (this.#endpoint?.engine.hasPeers === true) return 0
    const aloneMs = surroundings.now() - (this.#aloneSince ??= surroundings.now())
    return aloneMs < BACKOFF_AFTER_MS ? 0 : Math.min(BACKOFF_SHARE * aloneMs, options.settings.seedIntervalMs)
  }

  /** Records why an address is silent, in case it is a seed and the join fails. */
  note(address: Address, finding: string): void {
    if (this.#wait === undefined || this.#endpoint === undefined) return
    if (this.#seeds.has(address) || this.#isSupplied(address)) this.#wait.silentSeeds.note(address, finding)
  }

  /** Whether discovery or the saved peers have that address. */
  #isSupplied(address: Address): boolean {
    return this.#sources.some((source) => source.addresses().some((other) => sameAddress(other, address)))
  }

  #startSources(endpoint: Endpoint): void {
    const {
      options: { discover: scope, seedsFile: location },
      lifetime,
    } = this.#parts
    if (lifetime.aborted) return
    const parts = { ...this.#parts, endpoint, onChange: () => this.#contactSeeds() }
    if (scope !== undefined) this.#sources.push((this.#discovery = new Discovery({ ...parts, scope })))
    if (location !== undefined) this.#sources.push((this.#savedPeers = new SavedPeers({ ...parts, location })))
  }

  /** Saved peers are only hints: their absence must not keep a member from founding a cluster that it would found without them. */
  get #awaitsOnlySavedPeers(): boolean {
    const endpoint = this.#endpoint
    if (this.#savedPeers === undefined || endpoint === undefined || this.#parts.options.observe) return false
    if (!this.#hasConfiguredSeeds) return this.#isOwnSeed && (this.#discovery?.addresses().length ?? 0) === 0
    const { bound } = endpoint.transport
    const configured = this.#seeds.addresses(bound)
    return (
      this.#seeds.complete(bound) &&
      configured.length > 0 &&
      configured.every((address) => endpoint.engine.seedOutcome(address) === 'this member itself')
    )
  }

  /**
   * Without configured seeds a member is its own, so it founds the cluster if its sources yield nobody else. Discovery must
   * have worked for that to mean anything, and `required` asks it for an existing cluster.
   */
  get #isOwnSeed(): boolean {
    if (this.#hasConfiguredSeeds || this.#parts.options.observe) return false
    return this.#discovery === undefined || (this.#discovery.isAvailable && this.#wait?.required !== true)
  }

  /** The addresses of the configured seeds and of all other sources. */
  #addresses(endpoint: Endpoint, freshOnly: boolean = false): readonly Address[] {
    const addresses = [...this.#seeds.addresses(endpoint.transport.bound, freshOnly)]
    const supplied = this.#sources.flatMap((source) => source.addresses())
    if (this.#isOwnSeed) supplied.push(this.#localAddress(endpoint))
    for (const address of supplied) if (!addresses.some((other) => sameAddress(other, address))) addresses.push(address)
    return addresses
  }

  /** Where this member reaches itself. Behind NAT that is not the advertised address. */
  #localAddress({ engine, transport: { bound } }: Endpoint): Address {
    if (bound.host !== '0.0.0.0' && bound.host !== '::') return bound
    const { host } = engine.self.address
    return { host: this.#parts.surroundings.owns(host) ? host : '127.0.0.1', port: bound.port }
  }

  #isComplete(bound: Address): boolean {
    return this.#seeds.complete(bound) && this.#sources.every((source) => source.isComplete)
  }

  #requestSeeds(): Promise<SeedSample> {
    return new Promise((resolve, reject) => {
      this.#onSeeds = (reply) => ('seeds' in reply ? resolve(reply) : reject(new Error(reply.failure)))
      this.#parts.emit({ type: 'seeds-wanted' })
    })
  }

  #contactSeeds(): void {
    const endpoint = this.#endpoint
    endpoint?.driver.input((engine, now) => {
      const { bound } = endpoint.transport
      const replacement = endpoint.addressChoice.replacement(engine.self.address)
      if (replacement !== undefined) engine.move(replacement, now)
      for (const { warning, ...cause } of this.#seeds.troubles(engine.self.address, bound)) {
        this.#parts.warnings.warn(cause, () => warning)
      }
      this.#seeds.fallbackPort = this.#portFallback?.review()
      // An address from the last round may belong to another service by now. A member with peers can wait for fresh ones.
      const freshOnly = engine.join.isSettled && engine.hasPeers
      const addresses = this.#addresses(endpoint, freshOnly)
      const isComplete = this.#isComplete(bound)
      const pending = freshOnly ? this.#seeds.pending(bound) : []
      engine.greet(this.#wait?.defersIpv6 === true ? withoutIpv6Twins(addresses) : addresses, isComplete, now, pending)
      const hasNobodyToAsk = isComplete && addresses.length === 0 && this.#discovery?.isAvailable === false
      if (hasNobodyToAsk && this.#wait?.required === false) this.#continueWithoutSeed()
    })
  }

  #contactDeferredSeeds(wait: Wait, endpoint: Endpoint): void {
    wait.defersIpv6 = false
    const addresses = this.#addresses(endpoint)
    if (withoutIpv6Twins(addresses).length < addresses.length) this.#contactSeeds()
  }

  #checkPortsLater(endpoint: Endpoint): void {
    const wait = this.#wait
    if (wait === undefined) return
    wait.portCheck = this.#after(PORT_CHECK_MS, () => {
      if (wait.defersIpv6) this.#contactDeferredSeeds(wait, endpoint)
      this.#checkPorts(wait, endpoint)
    })
  }

  /**
   * Only connected sockets see ICMP port unreachable. If all other seeds refuse, nobody is there yet and `start()` need
   * not wait: the first of several members with one list of seeds starts at once.
   */
  #checkPorts({ silentSeeds, required }: Wait, endpoint: Endpoint): void {
    const {
      engine,
      driver,
      transport: { bound },
    } = endpoint
    const findOthers = (): readonly Address[] =>
      this.#addresses(endpoint).filter((address) => engine.seedOutcome(address) !== 'this member itself')
    const isExpired = (address: Address): boolean =>
      this.#savedPeers?.isExpired(address) === true &&
      !this.#seeds.has(address) &&
      engine.seedOutcome(address) === 'no answer'
    const isGivenUp = (address: Address): boolean =>
      isExpired(address) || this.#portFallback?.isGivenUp(address, silentSeeds.refusals(address) > 0) === true
    // The engine is about to take its own advertised address for this member.
    const isOwn = (address: Address): boolean =>
      !this.#parts.options.observe && sameAddress(address, engine.self.address)
    const isVacant = (address: Address): boolean =>
      !isOwn(address) && (isGivenUp(address) || silentSeeds.isVacant(address, engine.seedOutcome(address)))
    const others = findOthers()
    const continueIfVacant = (): void => {
      const mayContinue = !required || (this.#awaitsOnlySavedPeers && others.every(isExpired))
      if (!mayContinue || !this.#isComplete(bound)) return
      // Addresses may have been added since the check began.
      if (others.every(isVacant) && findOthers().every(isVacant)) this.#continueWithoutSeed()
    }
    const isAnswered = others.some((address) => engine.seedOutcome(address) !== 'no answer')
    const leastRefusedFirst = others.toSorted((one, other) => silentSeeds.refusals(one) - silentSeeds.refusals(other))
    for (const address of leastRefusedFirst.slice(0, isAnswered ? 0 : CONNECTED_SENDS_LIMIT)) {
      driver.checkPort(address, () => {
        silentSeeds.refused(address)
        this.#portFallback?.onRefused((other) => silentSeeds.refusals(other) > 0)
        continueIfVacant()
      })
    }
    if (others.some(isGivenUp)) continueIfVacant()
    this.#checkPortsLater(endpoint)
  }

  /** Ends the wait but not the search. Before the socket is bound, `start()` still waits for that. */
  #continueWithoutSeed(): void {
    if (this.#wait?.timeout === undefined) return
    this.#wait.isOverdue = true
    if (this.#endpoint === undefined) return
    this.#endpoint.driver.input((engine, now) => engine.settleForNow(now))
    this.#isFounder = this.#awaitsOnlySavedPeers
    // Peers may have found this member meanwhile, as they do when all its other seeds are gone.
    if (!this.joined) {
      const problem = 'no seed has sent its member list yet, and this member keeps trying'
      this.#parts.warnings.warn({ kind: this.#isUnreached ? 'unreached' : 'no-seed' }, () => this.#notJoined(problem))
    }
    this.#finishWait(this.joined)
  }

  #finishWait(joined: boolean): void {
    if (this.#wait === undefined) return
    this.endWait()
    this.#parts.emit({ type: 'started', joined })
  }

  /** It has a list, so what keeps it from joining is that peers cannot reach it. */
  get #isUnreached(): boolean {
    return this.#endpoint?.engine.join.isSettled === true && !this.#parts.options.observe
  }

  #notJoined(problem: string): RollcallError {
    const endpoint = this.#endpoint
    const seed = endpoint?.engine.join.unreachableSeed
    if (seed !== undefined) return unreachableSeedError(seed)
    if (endpoint !== undefined && this.#isUnreached)
      return endpoint.addressChoice.unreachedError(endpoint.engine.self.address)
    const outcome = (address: Address): string => {
      const reported = endpoint?.engine.seedOutcome(address) ?? 'no handshake attempted yet'
      return this.#wait?.silentSeeds.outcome(address, reported) ?? reported
    }
    const { options, ring } = this.#parts
    const shared = sharedText(options.cluster, ring.fingerprints)
    const configured = this.#hasConfiguredSeeds ? this.#seeds.report(outcome, endpoint?.transport.bound, shared) : []
    const report = [...configured, ...this.#sources.flatMap((source) => source.report(outcome))]
    if (endpoint !== undefined && !options.observe)
      report.push(
        ...whyHint(endpoint.engine.self.address, endpoint.transport.bound, this.#addresses(endpoint), outcome),
      )
    return new RollcallError('ROLLCALL_NO_SEED', `${problem}:\n  ${report.join('\n  ')}`)
  }

  #after(delayMs: number, action: () => void): Timer {
    const {
      surroundings,
      options: { unref },
    } = this.#parts
    return surroundings.timer(delayMs, () => this.#inTurn(action), { unref })
  }

  #inTurn(action: () => void): void {
    if (this.#endpoint === undefined) action()
    else this.#endpoint.driver.input(action)
  }
}
