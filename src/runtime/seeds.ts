/**
 * Seeds: how they are written (`host`, `host:port`, an IPv6 address bare or in brackets, `srv:name`), the look-up of their addresses, and what is
 * reported about them.
 */
import { hiddenAt } from '../characters.ts'
import { printed } from '../checks.ts'
import { reasonOf, RollcallError, withoutKeys } from '../errors.ts'
import { hostAmbiguity, seedList } from '../input/address.ts'
import type { Greetings } from '../protocol/lists/greetings.ts'
import { type Address, addressText, sameAddress, isLoopback } from '../protocol/types.ts'
import type { Surroundings, Timer, Transport } from '../surroundings.ts'
import { canSend } from './families.ts'
import { type Family, familyOf, isLiteral } from './own-address.ts'

type Bound = Transport['bound']

/** The port of members and seeds for which none is given. */
export const DEFAULT_PORT = 7390

export interface Seed {
  /** As it was written, for messages. */
  readonly text: string
  /** A name or an IP address, without brackets. */
  readonly host: string
  readonly port: number
  /** `host` is the name of SRV records, which supply the ports. */
  readonly isSrv?: true
}

const BRACKETED = /^\[([0-9a-fA-F:.]+(?:%[\w.-]+)?)\](?::(\d{1,5}))?$/
const PLAIN = /^([^\s,;:[\]/@?#]{1,253})(?::(\d{1,5}))?$/
const ZONE = /%.*$/
/** `srv:7390` is the host `srv` with a port. */
const SRV_PREFIX = /^srv:(?!\d+$)/i
const SRV_NAME = /^(?=.{1,253}$)[\w-]+(?:\.[\w-]+)*\.?$/

/**
 * Undefined if the text is no seed: an empty host, a port outside 1 to 65535, two ports, a URL, characters that nobody sees.
 * So is a key in the wrong place, as it would be looked up, and told to the servers of names.
 */
export function parseSeed(text: string): Seed | undefined {
  if (hiddenAt(text) >= 0 || withoutKeys(text) !== text) return undefined
  if (isIpv6(text)) return { text, host: text, port: DEFAULT_PORT }
  if (SRV_PREFIX.test(text)) {
    const name = text.replace(SRV_PREFIX, '')
    return SRV_NAME.test(name) ? { text, host: name, port: DEFAULT_PORT, isSrv: true } : undefined
  }
  const [, host, digits] = BRACKETED.exec(text) ?? PLAIN.exec(text) ?? []
  if (host === undefined || (text.startsWith('[') && !isIpv6(host.replace(ZONE, '')))) return undefined
  const port = digits === undefined ? DEFAULT_PORT : Number(digits)
  return port >= 1 && port <= 65535 ? { text, host, port } : undefined
}

/** What is wrong with a normalised seed, as `must …`; undefined if nothing is. */
export function seedFault(value: unknown): string | undefined {
  const form = 'must be "host" or "host:port"'
  if (typeof value !== 'string') return form
  if (SRV_PREFIX.test(value) && parseSeed(value) === undefined) return 'must be "srv:" and a DNS name without a port, such as "srv:_shop._udp.example.com"'
  if (/^(?!udp:)\w+:\/\//i.test(value)) return `${form}: members use UDP, so the only scheme allowed is udp://`
  const seed = parseSeed(value)
  if (seed === undefined) return form
  return value.startsWith('[') ? undefined : hostAmbiguity(seed.host)
}

/** The addresses that a seed stands for now. Rejects with the resolver's error. */
export function resolveSeed(surroundings: Surroundings, { host, port, isSrv }: Seed, signal?: AbortSignal): Promise<readonly Address[]> {
  if (isSrv) return surroundings.resolveSrv(host, signal)
  return surroundings.resolve(host, signal).then((hosts) => hosts.map((each) => ({ host: each, port })))
}

/** `a:1:2` has only characters of an IPv6 address but is none; the URL parser knows the difference. */
function isIpv6(text: string): boolean {
  return /^[0-9a-fA-F:.]+$/.test(text) && URL.canParse(`http://[${text}]`)
}

/**
 * How many addresses of one name are greeted: the first ones of the answer. A few are enough to meet the others, and whoever
 * controls the name must not be able to make every member greet half the world.
 */
export const SEED_ADDRESSES_LIMIT = 256

/** Gives the seeds of each round anew: from a file or a cloud's API. */
export type SeedSource = () => readonly string[] | Promise<readonly string[]>

/** The most seeds that are taken from a function in one round. */
export const SEEDS_LIMIT = 256

/** A function that has not answered for so many rounds is asked anew: it may wait for ever for what did not exist when it was asked. */
export const SOURCE_PATIENCE = 4

/** Acting on an answer walks all seeds. So only the first few of a round are reported one by one, and the rest in batches. */
const UNBATCHED_ANSWERS = 8
const BATCH_MS = 50

interface LookUp {
  readonly seed: Seed
  pending: boolean
  /** The result of the last look-up; undefined before the first one and after a failure. */
  addresses: readonly Address[] | undefined
  /** How many addresses beyond the limit there were. */
  surplus: number
  failure: string | undefined
}

/**
 * Looks up the seeds, each on its own and each time anew: names move to other addresses, and a look-up that hangs or fails must
 * not hold up the others. A seed has only one look-up in progress, because the system runs only a few at a time. If the seeds come
 * from a function, each round begins with it; while it fails, those it gave last are used.
 */
export class SeedLookUps {
  readonly #surroundings: Surroundings
  readonly #source: SeedSource | undefined
  /** Rounds since the function was asked; undefined while it is not being asked. */
  #askedForRounds: number | undefined
  /** What was wrong with the last answer of the function. */
  #sourceFailure: string | undefined
  /** Bound: one per seed, {@link SEEDS_LIMIT} from a function, each with {@link SEED_ADDRESSES_LIMIT} addresses. */
  #lookUps: readonly LookUp[]
  readonly #answered: () => void
  readonly #signal: AbortSignal | undefined
  #answersInRound = 0
  #batchTimer: Timer | undefined

  /** `answered` is called after each look-up, or batch of them. `signal` cancels what is in progress. */
  constructor(surroundings: Surroundings, seeds: readonly Seed[] | SeedSource, answered: () => void, signal?: AbortSignal) {
    this.#surroundings = surroundings
    this.#source = typeof seeds === 'function' ? seeds : undefined
    this.#lookUps = typeof seeds === 'function' ? [] : seeds.map(newLookUp)
    this.#answered = answered
    this.#signal = signal
    signal?.addEventListener('abort', () => this.#batchTimer?.cancel())
  }

  /** All addresses known at present that a socket bound there can send to; if `isNew`, only of names that are not being looked up again. */
  addresses(bound: Bound, isNew: boolean = false): readonly Address[] {
    const known = isNew ? this.#lookUps.filter(({ pending }) => !pending) : this.#lookUps
    return known.flatMap(({ addresses }) => (addresses ?? []).filter(({ host }) => canSend(bound, host)))
  }

  /** True if the addresses of every seed are known, and none of them has only such as a socket bound there cannot send to. */
  complete(bound: Bound): boolean {
    if (this.#source !== undefined && (this.#askedForRounds !== undefined || this.#sourceFailure !== undefined || this.#lookUps.length === 0)) return false
    return this.#lookUps.every(({ addresses }) => addresses !== undefined && !isApart(addresses, bound))
  }

  /** Whether a seed stands for that address at present. */
  has(address: Address): boolean {
    return this.#lookUps.some(({ addresses }) => addresses?.some((each) => sameAddress(each, address)))
  }

  lookUpAll(): void {
    if (this.#source === undefined) return this.#lookUpEach()
    if (this.#askedForRounds !== undefined && ++this.#askedForRounds < SOURCE_PATIENCE) return
    void this.#ask(this.#source)
  }

  /** Never rejects. */
  async #ask(source: SeedSource): Promise<void> {
    this.#askedForRounds = 0
    this.#surroundings.handedOver()
    try {
      const seeds = seedsOf(await source())
      this.#lookUps = seeds.map((seed) => this.#lookUps.find((known) => known.seed.text === seed.text) ?? newLookUp(seed))
      this.#sourceFailure = undefined
    } catch (cause) {
      this.#sourceFailure = reasonOf(cause)
    }
    this.#askedForRounds = undefined
    this.#lookUpEach()
    this.#answered()
  }

  #lookUpEach(): void {
    this.#answersInRound = 0
    for (const lookUp of this.#lookUps) if (!lookUp.pending) void this.#lookUp(lookUp)
  }

  /** As they were written. */
  get texts(): string {
    return this.#lookUps.map(({ seed }) => seed.text).join(', ')
  }

  /** What is wrong with the seeds at present that an operator should know of, by kind. */
  *troubles(own: Address, bound: Bound): Generator<{ readonly kind: 'loopback' | 'seeds'; readonly warning: RollcallError }> {
    if (this.#sourceFailure !== undefined) yield { kind: 'seeds', warning: sourceWarning(this.#sourceFailure) }
    if (tellsLoopbackAbroad(own, this.addresses(bound))) yield { kind: 'loopback', warning: loopbackWarning(own) }
    // All members may have the same addresses of both families as seeds: then some are not meant for this one.
    const mayBeApart = this.addresses(bound).length > 0
    const apart = this.#lookUps.find(({ seed, addresses }) => {
      return addresses !== undefined && isApart(addresses, bound) && !(mayBeApart && isLiteral(seed.host))
    })
    if (apart !== undefined) yield { kind: 'seeds', warning: apartWarning(apart.seed, bound) }
    const crowded = this.#lookUps.find(({ addresses, surplus }) => addresses !== undefined && surplus > 0)
    if (crowded !== undefined) yield { kind: 'seeds', warning: crowdedWarning(crowded.seed, crowded.surplus) }
  }

  /**
   * One line per seed: its addresses, and what came of greeting them. One more says what to look for if a seed did not answer; `shared` is
   * what this member must have in common with it.
   */
  report(outcome: (address: Address) => string, bound: Bound | undefined, shared: string): readonly string[] {
    let isSilent = false
    const came = (address: Address): string => {
      if (bound !== undefined && !canSend(bound, address.host)) return `not tried (${familyOf(address.host)})`
      const told = outcome(address)
      isSilent ||= told === SILENT
      return told
    }
    const lines = this.#lookUps.map(({ seed, addresses, failure }) => {
      if (failure !== undefined) return `${seed.text}: ${failure}`
      if (addresses === undefined) return `${seed.text}: the DNS lookup has not finished`
      if (addresses.length === 0) return `${seed.text}: has no address`
      if (bound !== undefined && isApart(addresses, bound)) return `${seed.text}: ${apartText(bound)}`
      const [only, ...more] = addresses
      if (more.length === 0 && only !== undefined && addressText(only) === seed.text) return `${seed.text}: ${came(only)}`
      return `${seed.text}: ${addresses.map((address) => `${addressText(address)} ${came(address)}`).join(', ')}`
    })
    if (this.#sourceFailure !== undefined) lines.unshift(`the seeds function failed: ${this.#sourceFailure}`)
    else if (lines.length === 0) lines.push('the seeds function has returned no seeds')
    if (bound !== undefined) lines.push(...familyHint(bound, this.#lookUps))
    return isSilent ? [...lines, silenceHint(shared), ...boundHint(bound, this.#lookUps)] : lines
  }

  /** Never rejects. */
  async #lookUp(lookUp: LookUp): Promise<void> {
    lookUp.pending = true
    try {
      const addresses = await resolveSeed(this.#surroundings, lookUp.seed, this.#signal)
      lookUp.surplus = Math.max(0, addresses.length - SEED_ADDRESSES_LIMIT)
      lookUp.addresses = addresses.slice(0, SEED_ADDRESSES_LIMIT)
      lookUp.failure = undefined
    } catch (cause) {
      lookUp.addresses = undefined
      lookUp.failure = `cannot be looked up (${reasonOf(cause)})`
    }
    lookUp.pending = false
    if (this.#signal?.aborted) return
    if (++this.#answersInRound <= UNBATCHED_ANSWERS || !this.#lookUps.some(({ pending }) => pending)) this.#reportAnswers()
    else this.#batchTimer ??= this.#surroundings.timer(BATCH_MS, () => this.#reportAnswers(), { unref: true })
  }

  #reportAnswers(): void {
    this.#batchTimer?.cancel()
    this.#batchTimer = undefined
    this.#answered()
  }
}

/** Reads what a {@link SeedSource} returned. Throws if it is no list of seeds. */
export function seedsOf(returned: unknown): readonly Seed[] {
  const texts = seedList(returned)
  if (!Array.isArray(texts)) throw new TypeError('it did not return an array or a string')
  return texts.slice(0, SEEDS_LIMIT).map((text: unknown) => {
    const fault = seedFault(text)
    if (fault !== undefined) throw new TypeError(`${printed(text)} ${fault}`)
    return parseSeed(text as string) as Seed
  })
}

function newLookUp(seed: Seed): LookUp {
  return { seed, pending: false, addresses: undefined, surplus: 0, failure: undefined }
}

function sourceWarning(failure: string): RollcallError {
  return new RollcallError('ROLLCALL_OPTIONS', `the seeds function failed: ${failure}; its previous seeds are still used`)
}

/** All seeds lead to this member itself, time and again. */
export function aloneWarning(seeds: string): RollcallError {
  const message = `all seeds (${seeds}) lead only to this member itself, and it knows no other: list other members, or a DNS name that resolves to all of them (in Kubernetes a headless service), not "localhost" or a load balancer`
  return new RollcallError('ROLLCALL_ADDRESS', message)
}

/** What the engine says of an address that was greeted in vain. */
const SILENT: ReturnType<Greetings['outcome']> = 'no answer'

/** Refusals after which nobody is there: a port may refuse once while its process starts. */
const REFUSALS_PROVE = 2

/** Why seeds do not answer, as far as that is found out while `start()` waits. */
export class SilentSeeds {
  /** Key: address text. Bound: the addresses of the seeds; {@link note} is called for no others. */
  readonly #findings = new Map<string, string>()
  /** Key: address text; how often it refused. Bound: the same. */
  readonly #refusals = new Map<string, number>()

  note(address: Address, finding: string): void {
    this.#findings.set(addressText(address), finding)
  }

  /** A connected socket was told that nothing listens there. */
  refused(address: Address): void {
    this.note(address, 'refuses: nothing listens at this port')
    this.#refusals.set(addressText(address), this.refusals(address) + 1)
  }

  refusals(address: Address): number {
    return this.#refusals.get(addressText(address)) ?? 0
  }

  /** Whether nobody is there. `told` is what the engine says of greeting it: somebody may have come since it refused. */
  isVacant(address: Address, told: string): boolean {
    return told === SILENT && this.refusals(address) >= REFUSALS_PROVE
  }

  /** What came of greeting an address: what the engine told, or more if there was no answer. */
  outcome(address: Address, told: string): string {
    return told === SILENT ? this.#findings.get(addressText(address)) ?? told : told
  }
}

/** What of this member must be the same at all others: `cluster "default", key 3f9a0b1c`. */
export function sharedText(cluster: string, fingerprints: readonly string[]): string {
  return `cluster ${JSON.stringify(cluster)}, ${fingerprints.length === 0 ? 'no key' : `key ${fingerprints.join(' and ')}`}`
}

/** A member drops what does not belong to its cluster without an answer, so only the seed can say why. */
function silenceHint(shared: string): string {
  return `where there is no answer, no member runs there yet (Windows does not report a closed port), the address is wrong, UDP is blocked, or the seed refuses this member (${shared}): check the seed's own warnings`
}

/** For seeds with both families, of which this member has tried one. */
function familyHint(bound: Bound, lookUps: readonly LookUp[]): readonly string[] {
  const isPartlyTried = lookUps.some(({ addresses = [] }) => !isApart(addresses, bound) && addresses.some(({ host }) => !canSend(bound, host)))
  if (!isPartlyTried) return []
  return [`this member is bound to an ${familyOf(bound.host)} address, so it cannot reach a seed that listens on ${otherFamily(bound)} only: ${familyRemedy(bound)}`]
}

/** Not where all is on one machine. */
function boundHint(bound: Bound | undefined, lookUps: readonly LookUp[]): readonly string[] {
  if (bound === undefined || bound.host === '0.0.0.0' || bound.host === '::') return []
  const isAbroad = lookUps.some(({ addresses }) => addresses?.some(({ host }) => host !== bound.host && !isLoopback(host)))
  return isAbroad ? [`this member is bound to ${bound.host} only: if the seeds cannot reply to that address, leave out the option host`] : []
}

/** True if this member advertises a loopback address while a seed is on another machine, which would find itself at it. */
export function tellsLoopbackAbroad(own: Address, seeds: readonly Address[]): boolean {
  return isLoopback(own.host) && seeds.some((seed) => !isLoopback(seed.host))
}

function crowdedWarning({ text }: Seed, surplus: number): RollcallError {
  const message = `the seed ${text} has ${SEED_ADDRESSES_LIMIT + surplus} addresses; only the first ${SEED_ADDRESSES_LIMIT} are contacted`
  return new RollcallError('ROLLCALL_LIMIT', message)
}

/** Whether there are addresses, and none that a socket bound there can send to. */
function isApart(addresses: readonly Address[], bound: Bound): boolean {
  return addresses.length > 0 && !addresses.some(({ host }) => canSend(bound, host))
}

function otherFamily(bound: Bound): Family {
  return familyOf(bound.host) === 'IPv4' ? 'IPv6' : 'IPv4'
}

function apartText(bound: Bound): string {
  return `has ${otherFamily(bound)} addresses only, and this member is bound to an ${familyOf(bound.host)} address`
}

/** A member on loopback is not told to listen on every interface. */
function familyRemedy(bound: Bound): string {
  return isLoopback(bound.host) ? 'give all members on this machine the same host, "127.0.0.1" or "::1"' : 'set host to "::" for both'
}

function apartWarning({ text }: Seed, bound: Bound): RollcallError {
  return new RollcallError('ROLLCALL_ADDRESS', `the seed ${text} ${apartText(bound)}, ${addressText(bound)}; ${familyRemedy(bound)}`)
}

function loopbackWarning(own: Address): RollcallError {
  const message = `this member advertises the loopback address ${addressText(own)}, which other machines cannot reach; set advertise.host`
  return new RollcallError('ROLLCALL_ADDRESS', message)
}
