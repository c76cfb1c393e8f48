/** The option `discover`: runs an {@link Exchange} on a multicast group, as a source of seeds. */
import { reasonOf, RollcallError } from '../../errors.ts'
import { hasForeignIncarnation } from '../../protocol/copies.ts'
import { type Address, addressText, type Instant } from '../../protocol/types.ts'
import type { Multicast, Surroundings, Timer } from '../surroundings.ts'
import { BeaconCodec, DISCOVERY_GROUPS, isFrom } from '../../wire/discovery.ts'
import type { KeyRing } from '../../wire/key-ring.ts'
import type { Endpoint } from '../endpoint.ts'
import type { DiscoverScope, RuntimeOptions } from '../port.ts'
import { ALLOW_NET, isNetDenial } from '../net-permission.ts'
import { type OutcomeOf, outcomesText, sharedText } from '../joining/seed-report.ts'
import type { AddressSource } from '../joining/address-source.ts'
import { foreignWarning, isForeign, type Warnings } from '../warnings.ts'
import { Exchange } from './exchange.ts'

/** Node has no event for a new interface. */
const INTERFACE_POLL_MS = 500

/** In request timeouts. A candidate must outlast the ten between the seed rounds of a member without peers. */
const RETENTION = 12

interface DiscoveryParts {
  readonly scope: DiscoverScope
  readonly options: RuntimeOptions
  readonly surroundings: Surroundings
  readonly endpoint: Endpoint
  readonly ring: KeyRing
  readonly warnings: Warnings
  readonly lifetime: AbortSignal
  readonly onChange: () => void
}

export class Discovery implements AddressSource {
  readonly #parts: DiscoveryParts
  readonly #codec: BeaconCodec
  readonly #exchange: Exchange
  readonly #group: Multicast | undefined
  #timer: Timer | undefined
  #timerAt = Infinity
  #poll: Timer | undefined
  #lastFailure: unknown
  #isComplete = false
  #isAvailable = false

  constructor(parts: DiscoveryParts) {
    const { scope, options, surroundings, endpoint } = parts
    this.#parts = parts
    this.#codec = new BeaconCodec(options.cluster, parts.ring)
    this.#exchange = new Exchange(
      {
        membership: endpoint.engine,
        random: surroundings.randomness('discovery'),
        observes: options.observe,
        retentionMs: RETENTION * options.settings.requestTimeoutMs,
      },
      this.#now,
    )
    this.#group = surroundings.multicast?.(
      { group: DISCOVERY_GROUPS[scope], scope, host: endpoint.transport.bound.host },
      {
        datagram: (from, bytes) => this.#onDatagram(from, bytes),
        failed: (cause) => void (this.#lastFailure = cause),
      },
    )
    parts.lifetime.addEventListener('abort', () => this.#close())
    this.#search()
    this.#pollLater()
  }

  /** The first search is over. */
  get isComplete(): boolean {
    return this.#isComplete
  }

  /** This member has received its own query, so multicast works at least within the machine. */
  get isAvailable(): boolean {
    return this.#isAvailable
  }

  lookUp(): void {
    this.#exchange.onSeedRound(this.#now)
    this.#arm()
  }

  addresses(): readonly Address[] {
    return this.#exchange.seeds(this.#now)
  }

  report(outcome: OutcomeOf): readonly string[] {
    const found = outcomesText(this.addresses(), outcome)
    if (found === '') return [this.#nobodyFound().message]
    return [`discovered ${found}; a firewall must also admit each member's own UDP port, which the option port sets`]
  }

  /** Many rounds have found nobody. On one machine that is normal, but a network may be dropping multicast silently. */
  onAlone(): void {
    if (this.#parts.scope === 'lan') this.#warn()
  }

  get #now(): Instant {
    return this.#parts.surroundings.now() as Instant
  }

  #search(): void {
    this.#exchange.search(this.#now)
    this.#arm()
  }

  #onDatagram(from: Address, bytes: Uint8Array): void {
    const {
      endpoint: { engine, driver, transport, allow },
      warnings,
      ring,
      onChange,
    } = this.#parts
    // A socket that joined on loopback also receives from the LAN once any other process has joined there.
    if (transport.bound.host.startsWith('127.') && !from.host.startsWith('127.')) return
    const hasOwnId = isFrom(bytes, engine.self)
    this.#isAvailable ||= hasOwnId
    if (allow?.holds(from.host) === false) return
    const beacon = this.#codec.decode(bytes)
    // A process restored from the same checkpoint must be contacted, so that the name conflict shows.
    if (hasOwnId && (typeof beacon === 'string' || !hasForeignIncarnation(beacon.sender, engine.self))) return
    if (typeof beacon === 'string') {
      // All clusters share the group, so only a key mismatch within this one is worth a warning.
      if (isForeign(beacon) && beacon !== 'cluster')
        warnings.warn({ kind: beacon }, () => foreignWarning(beacon, from, ring.fingerprints))
      return
    }
    if (beacon.host !== from.host) return
    const hasNews = this.#exchange.receive(beacon, this.#now)
    this.#arm()
    if (!hasNews) return
    driver.input((_, now) => engine.expectMerge(now))
    onChange()
  }

  #arm(): void {
    const { deadline } = this.#exchange
    if (deadline >= this.#timerAt || this.#parts.lifetime.aborted) return
    this.#timer?.cancel()
    this.#timerAt = deadline
    this.#timer = this.#parts.surroundings.timer(Math.max(1, deadline - this.#now), () => this.#onDeadline(), {
      unref: true,
    })
  }

  #onDeadline(): void {
    const {
      options,
      endpoint: { engine, transport },
      onChange,
    } = this.#parts
    const port = options.observe ? 0 : transport.bound.port
    for (const kind of this.#exchange.takeDue(this.#now)) {
      this.#group?.send((host) => this.#codec.encode({ kind, sender: engine.self, host, port }))
    }
    this.#timerAt = Infinity
    this.#arm()
    if (this.#isComplete || this.#exchange.isSearching) return
    this.#isComplete = true
    if (!this.#isAvailable) this.#warn()
    onChange()
  }

  #pollLater(): void {
    this.#poll = this.#parts.surroundings.timer(
      INTERFACE_POLL_MS,
      () => {
        this.#pollLater()
        if (this.#group?.refresh() !== true) return
        this.#search()
        // Contacting the seeds also replaces an advertised address that the change has outdated.
        this.#parts.onChange()
      },
      { unref: true },
    )
  }

  #warn(): void {
    this.#parts.warnings.warn({ kind: 'discovery' }, () => this.#nobodyFound())
  }

  #nobodyFound(): RollcallError {
    const { scope, options, ring } = this.#parts
    const cause = this.#lastFailure
    const group = addressText(DISCOVERY_GROUPS[scope])
    const reason = cause === undefined ? 'its own queries do not arrive' : reasonOf(cause)
    const problem = this.#isAvailable
      ? `has found no other member (${sharedText(options.cluster, ring.fingerprints)}); if some are running, multicast to ${group} may be blocked`
      : `cannot use multicast to ${group} (${reason})`
    const remedy = isNetDenial(reason) ? ALLOW_NET : 'use seeds instead'
    return new RollcallError('ROLLCALL_NO_SEED', `discover "${scope}" ${problem}: ${remedy}`, { cause })
  }

  #close(): void {
    this.#timer?.cancel()
    this.#poll?.cancel()
    this.#group?.close()
  }
}
