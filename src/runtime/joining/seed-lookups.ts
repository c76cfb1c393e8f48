/** Resolves the option `seeds` in each seed round. */
import { reasonOf, type RollcallError } from '../../errors.ts'
import { type Address, sameAddress } from '../../protocol/types.ts'
import type { Surroundings, Timer, Transport } from '../surroundings.ts'
import { canSend, firstOfBoth } from '../families.ts'
import { type MemberAddresses, reusable, SrvTargets } from './member-names.ts'
import { familyOf, isLiteral } from '../own-address.ts'
import {
  apartWarning,
  crowdedWarning,
  HANGING_REMEDY,
  hangingText,
  isApart,
  lostNamesWarning,
  loopbackWarning,
  mistakeWarnings,
  type OutcomeOf,
  seedReport,
  type SeedResult,
  skippedEntryWarning,
  skippedTargetWarning,
  sourceWarning,
  tellsLoopbackAbroad,
} from './seed-report.ts'
import { SEEDS_LIMIT, type SeedSample } from '../seed-sample.ts'
import { lacksPort, parseSeed, resolveSeed, type Seed, SEED_ADDRESSES_LIMIT } from '../seeds.ts'
import type { WarningCause, Warnings } from '../warnings.ts'

type Bound = Transport['bound']

/** Calls the `seeds` function. */
export type Sampler = () => Promise<SeedSample>

/** A function that has not answered for so many rounds is asked anew: it may wait for ever for what did not exist when it was asked. */
const SOURCE_PATIENCE = 4

/** One that has been silent for so long counts as failing. */
const HANGING_MS = 30_000

/** Acting on an answer walks all seeds. So only the first few of a round are reported one by one, and the rest in batches. */
const UNBATCHED_ANSWERS = 8
const BATCH_MS = 50

interface LookUp extends SeedResult {
  pending: boolean
  /** When the last lookup began. */
  askedAt: number
  /** The first and the latest of the failed lookups of a name that has resolved before. */
  lost?: { readonly since: number; readonly until: number } | undefined
  /** A warning has covered it since it last resolved. */
  isLossReported?: boolean
  /** For an SRV seed. */
  targets?: SrvTargets
  /** An SRV target that did not resolve in the last lookup. */
  skippedTarget?: string | undefined
  /** The lookup of some target has failed, so a member may be there. */
  hasUnknownTarget?: boolean
}

/**
 * Looks up the seeds, each on its own and again in each round (but see member-names.ts): names move to other addresses, and a look-up that hangs or fails must
 * not hold up the others. A seed has only one look-up in progress, because the system runs only a few at a time. If the seeds come
 * from a function, each round begins with it; while it fails, those it gave last are used.
 */
export class SeedLookUps {
  /** Seeds without a port also stand for their hosts at this one. */
  fallbackPort: number | undefined
  /** Once it is known, a name with too many addresses keeps those that this socket can send to. */
  bound: Bound | undefined
  readonly #surroundings: Surroundings
  readonly #source: Sampler | undefined
  /** Rounds since the function was asked; undefined while it is not being asked. */
  #askedForRounds: number | undefined
  #askedAt = -Infinity
  #unansweredSince = Infinity
  /** What was wrong with the last answer of the function. */
  #sourceFailure: string | undefined
  /** How many of the function's seeds are left for other rounds. */
  #omitted = 0
  /** What was wrong with the entries of its last list that were skipped. */
  #skipped: string | undefined
  /** Its last list without such entries. Bound: {@link SEEDS_LIMIT}. */
  #lastIntact: readonly string[] = []
  /** Bound: one per seed, three times {@link SEEDS_LIMIT} from a function, each with {@link SEED_ADDRESSES_LIMIT} addresses. */
  #lookUps: readonly LookUp[]
  readonly #answered: () => void
  readonly #signal: AbortSignal | undefined
  /** As of the present round. */
  #members: MemberAddresses = new Set()
  #answersInRound = 0
  /** Numbers the warnings of new losses, so that each is a cause of its own. */
  #lastLoss = 0
  #batchTimer: Timer | undefined

  /** `answered` is called after each look-up, or batch of them. `signal` cancels what is in progress. */
  constructor(
    surroundings: Surroundings,
    seeds: readonly Seed[] | Sampler,
    answered: () => void,
    signal?: AbortSignal,
  ) {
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
    return sendable(
      known.map((lookUp) => this.#withFallback(lookUp)),
      bound,
    )
  }

  /** Those that a registry lists as running: from the function, or of a name with several. A static list may have spare hosts. */
  registered(bound: Bound): readonly Address[] {
    return sendable(this.#source === undefined ? this.#lookUps.filter(isService) : this.#lookUps, bound)
  }

  /** The last addresses of the seeds that are being looked up again. */
  pending(bound: Bound): readonly Address[] {
    return sendable(
      this.#lookUps.filter(({ pending }) => pending).map((lookUp) => this.#withFallback(lookUp)),
      bound,
    )
  }

  /** Those of the seeds without a port, at the default port. */
  defaults(bound: Bound): readonly Address[] {
    return sendable(
      this.#lookUps.filter(({ seed }) => lacksPort(seed)),
      bound,
    )
  }

  #withFallback(result: SeedResult): SeedResult {
    const port = this.fallbackPort
    if (port === undefined || !lacksPort(result.seed)) return result
    return { ...result, addresses: result.addresses?.flatMap((address) => [address, { host: address.host, port }]) }
  }

  /** True if the addresses of every seed are known, and none of them has only such as a socket bound there cannot send to. */
  complete(bound: Bound): boolean {
    if (
      this.#source !== undefined &&
      (this.#askedForRounds !== undefined || this.#sourceFailure !== undefined || this.#lookUps.length === 0)
    )
      return false
    return (
      this.#omitted === 0 &&
      this.#skipped === undefined &&
      this.#lookUps.every(
        ({ addresses, hasUnknownTarget }) => addresses !== undefined && !hasUnknownTarget && !isApart(addresses, bound),
      )
    )
  }

  /** The function has been called, and has not answered yet. */
  get isAsking(): boolean {
    return this.#askedForRounds !== undefined
  }

  /** The function or a lookup has not answered yet. */
  get isPending(): boolean {
    return this.isAsking || this.#lookUps.some(({ pending }) => pending)
  }

  /** Its last call has failed, or has not answered for a long time. */
  get isFunctionFailing(): boolean {
    return this.#sourceFailure !== undefined
  }

  /** Whether a seed stands for that address at present. */
  has(address: Address): boolean {
    return this.#lookUps.some((lookUp) =>
      this.#withFallback(lookUp).addresses?.some((each) => sameAddress(each, address)),
    )
  }

  /** Whether only the fallback port makes a seed of that address. */
  isGuess(address: Address): boolean {
    if (address.port !== this.fallbackPort) return false
    const isGiven = this.#lookUps.some(({ addresses }) => addresses?.some((each) => sameAddress(each, address)))
    return !isGiven && this.has(address)
  }

  /** If the function was called within `reuseMs`, its last result stands. So do most names that lead to `members`. */
  lookUpAll(reuseMs: number = 0, members: MemberAddresses = new Set()): void {
    this.#members = members
    const now = this.#surroundings.now()
    if (this.#source === undefined || now - this.#askedAt < reuseMs) return this.#lookUpEach()
    if (this.#askedForRounds === undefined) this.#unansweredSince = now
    else if (++this.#askedForRounds < SOURCE_PATIENCE) return this.#lookUpEach()
    else if (now - this.#unansweredSince >= HANGING_MS) {
      this.#sourceFailure = hangingText(now - this.#unansweredSince)
      this.#answered()
    }
    void this.#ask(this.#source)
  }

  /** Repeats the call of the function if that has failed, and otherwise the lookups that have. False if there is nothing to repeat. */
  retryFailed(): boolean {
    if (this.#source !== undefined && this.isFunctionFailing && !this.isAsking) {
      void this.#ask(this.#source)
      return true
    }
    const failed = this.#lookUps.filter(
      ({ seed, failure, pending }) => failure !== undefined && !pending && !seed.mistake,
    )
    this.#start(failed)
    return failed.length > 0
  }

  /** Never rejects. */
  async #ask(source: Sampler): Promise<void> {
    this.#askedForRounds = 0
    this.#askedAt = this.#surroundings.now()
    this.#surroundings.handedOver()
    try {
      this.#adopt(await source())
      this.#sourceFailure = undefined
    } catch (cause) {
      this.#sourceFailure = reasonOf(cause)
    }
    this.#askedForRounds = undefined
    this.#lookUpEach()
    this.#answered()
  }

  #adopt({ seeds: valid, omitted, skipped }: SeedSample): void {
    this.#skipped = skipped
    if (skipped === undefined) this.#lastIntact = valid
    // A skipped entry may stand for a seed that is still there.
    const seeds = skipped === undefined ? valid : [...new Set([...valid, ...this.#lastIntact])].slice(0, SEEDS_LIMIT)
    const known = new Map(this.#lookUps.map((lookUp) => [lookUp.seed.text, lookUp]))
    const sampled = seeds.map((text) => known.get(text) ?? newLookUp(parseSeed(text) as Seed))
    // Samples change in every round. A slow resolver must get to answer, and must not be handed ever more names.
    const unfinished =
      omitted === 0 ? [] : this.#lookUps.filter((lookUp) => lookUp.pending && !sampled.includes(lookUp))
    const hasRoom = unfinished.length < SEEDS_LIMIT
    this.#lookUps = [
      ...sampled.filter(({ seed }) => hasRoom || known.has(seed.text) || isLiteral(seed.host)),
      ...unfinished,
    ]
    this.#omitted = omitted
  }

  #lookUpEach(): void {
    const idle = this.#lookUps.filter(({ pending }) => !pending)
    const names = this.#members.size === 0 ? [] : idle.filter(({ seed }) => !seed.isSrv && !isLiteral(seed.host))
    const oldestFirst = names.toSorted((one, other) => one.askedAt - other.askedAt)
    const spared = reusable(oldestFirst, (lookUp) => this.#withFallback(lookUp).addresses ?? [], this.#members)
    this.#start(idle.filter((lookUp) => !spared.has(lookUp)))
  }

  #start(lookUps: readonly LookUp[]): void {
    this.#answersInRound = 0
    for (const lookUp of lookUps) void this.#lookUp(lookUp)
  }

  /** The seeds, and what they stand for at present. */
  get results(): readonly SeedResult[] {
    return this.#lookUps.map((lookUp) => this.#withFallback(lookUp))
  }

  /**
   * Warns once when a name stops resolving, and repeats that only while no seed has a usable address. A name may fail for
   * `graceMs`, as in a restart.
   */
  warnOfLostNames(warnings: Pick<Warnings, 'warn'>, bound: Bound, graceMs: number): void {
    const all = this.#lookUps.filter(({ lost }) => lost !== undefined && lost.until - lost.since >= graceMs)
    // Names that fail together share one warning.
    if (all.length === 0 || this.#lookUps.some(({ pending, lost }) => pending && lost !== undefined)) return
    const fresh = all.filter(({ isLossReported }) => !isLossReported)
    const hasOtherSeeds = this.addresses(bound).length > 0
    const isRepeat = fresh.length === 0
    if (isRepeat && hasOtherSeeds) return
    const loss = isRepeat ? this.#lastLoss : this.#lastLoss + 1
    warnings.warn({ kind: 'seed-lost', about: String(loss) }, () => {
      this.#lastLoss = loss
      for (const lookUp of fresh) lookUp.isLossReported = true
      return lostNamesWarning(isRepeat ? all : fresh, hasOtherSeeds)
    })
  }

  /** What else is wrong with the seeds at present that an operator should know of, by kind. */
  *troubles(own: Address, bound: Bound): Generator<WarningCause & { readonly warning: RollcallError }> {
    for (const warning of mistakeWarnings(this.#lookUps.map(({ seed }) => seed)))
      yield { kind: 'seed-mistake', about: warning.message, once: true, warning }
    if (this.#sourceFailure !== undefined) yield { kind: 'seeds', warning: sourceWarning(this.#sourceFailure) }
    for (const warning of this.#skipWarnings()) yield { kind: 'seed-skipped', about: warning.code, warning }
    const usable = this.addresses(bound)
    if (tellsLoopbackAbroad(own, usable)) yield { kind: 'loopback', warning: loopbackWarning(own) }
    // All members may have the same addresses of both families as seeds: then some are not meant for this one.
    const mayBeApart = usable.length > 0
    const apart = this.#lookUps.find(({ seed, addresses }) => {
      return addresses !== undefined && isApart(addresses, bound) && !(mayBeApart && isLiteral(seed.host))
    })
    if (apart !== undefined) yield { kind: 'seeds', warning: apartWarning(apart, bound) }
    const crowded = this.#lookUps.find(({ addresses, surplus }) => addresses !== undefined && surplus > 0)
    if (crowded !== undefined) yield { kind: 'seeds', warning: crowdedWarning(crowded.seed, crowded.surplus) }
  }

  *#skipWarnings(): Generator<RollcallError> {
    if (this.#skipped !== undefined) yield skippedEntryWarning(this.#skipped)
    const partial = this.#lookUps.find(({ skippedTarget }) => skippedTarget !== undefined)
    if (partial?.skippedTarget !== undefined) yield skippedTargetWarning(partial.seed, partial.skippedTarget)
  }

  /** See {@link seedReport}. */
  report(outcome: OutcomeOf, bound: Bound | undefined, shared: string): readonly string[] {
    const lines = [
      ...[...this.#skipWarnings()].map(({ message }) => message),
      ...seedReport(this.results, outcome, bound, shared, this.#surroundings),
    ]
    if (this.#sourceFailure !== undefined) return [`the seeds function failed: ${this.#sourceFailure}`, ...lines]
    if (this.isAsking && lines.length === 0) return [`the seeds function has not answered yet; ${HANGING_REMEDY}`]
    if (this.#omitted > 0)
      return [
        `each round tries another sample of the seeds function's list; the latest left out ${this.#omitted}`,
        ...lines,
      ]
    return lines.length === 0 ? ['the seeds function has returned no seeds'] : lines
  }

  /** Never rejects. */
  async #lookUp(lookUp: LookUp): Promise<void> {
    lookUp.pending = true
    lookUp.askedAt = this.#surroundings.now()
    let skippedTarget: string | undefined
    let hasUnknownTarget = false
    try {
      const onSkipped = (target: string, isAbsent: boolean): void => {
        skippedTarget ??= target
        hasUnknownTarget ||= !isAbsent
      }
      const { seed } = lookUp
      const known = seed.isSrv && (lookUp.targets ??= new SrvTargets(seed, () => this.#members))
      const addresses = await resolveSeed(this.#surroundings, seed, this.#signal, onSkipped, known)
      const candidates = addresses.length > SEED_ADDRESSES_LIMIT ? preferSendable(addresses, this.bound) : addresses
      lookUp.surplus = Math.max(0, candidates.length - SEED_ADDRESSES_LIMIT)
      lookUp.addresses = firstOfBoth(candidates, SEED_ADDRESSES_LIMIT)
      lookUp.failure = undefined
      lookUp.lost = undefined
      lookUp.isLossReported = false
    } catch (cause) {
      const since = lookUp.addresses === undefined ? lookUp.lost?.since : lookUp.askedAt
      lookUp.lost = since === undefined ? undefined : { since, until: lookUp.askedAt }
      lookUp.addresses = undefined
      lookUp.failure = `cannot be looked up (${reasonOf(cause)})`
    }
    lookUp.skippedTarget = skippedTarget
    lookUp.hasUnknownTarget = hasUnknownTarget
    lookUp.pending = false
    if (this.#signal?.aborted) return
    if (++this.#answersInRound <= UNBATCHED_ANSWERS || !this.#lookUps.some(({ pending }) => pending))
      this.#reportAnswers()
    else this.#batchTimer ??= this.#surroundings.timer(BATCH_MS, () => this.#reportAnswers(), { unref: true })
  }

  #reportAnswers(): void {
    this.#batchTimer?.cancel()
    this.#batchTimer = undefined
    this.#answered()
  }
}

function sendable(results: readonly SeedResult[], bound: Bound): readonly Address[] {
  const found: Address[] = []
  for (const { addresses = [] } of results) found.push(...addresses.filter(({ host }) => canSend(bound, host)))
  return found
}

/** The name of one host has at most one address in each family. */
function isService({ addresses = [] }: SeedResult): boolean {
  return addresses.length > new Set(addresses.map(({ host }) => familyOf(host))).size
}

/** If the socket can send to none, all are kept, so that a warning can name their family. */
function preferSendable(addresses: readonly Address[], bound: Bound | undefined): readonly Address[] {
  const usable = addresses.filter(({ host }) => bound === undefined || canSend(bound, host))
  return usable.length > 0 ? usable : addresses
}

function newLookUp(seed: Seed): LookUp {
  return { seed, pending: false, askedAt: -Infinity, addresses: undefined, surplus: 0, failure: undefined }
}
