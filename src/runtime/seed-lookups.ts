/** Resolves the option `seeds` in each seed round. */
import { reasonOf, type RollcallError } from '../errors.ts'
import { type Address, sameAddress } from '../protocol/types.ts'
import type { Surroundings, Timer, Transport } from '../surroundings.ts'
import { canSend } from './families.ts'
import { isLiteral } from './own-address.ts'
import {
  apartWarning,
  crowdedWarning,
  isApart,
  loopbackWarning,
  mistakeWarnings,
  seedReport,
  type SeedResult,
  sourceWarning,
  tellsLoopbackAbroad,
} from './seed-report.ts'
import { SEEDS_LIMIT, type SeedSample } from './seed-sample.ts'
import { parseSeed, resolveSeed, type Seed, SEED_ADDRESSES_LIMIT } from './seeds.ts'
import type { WarningCause } from './warnings.ts'

type Bound = Transport['bound']

/** Calls the `seeds` function. */
type Sampler = () => Promise<SeedSample>

/** A function that has not answered for so many rounds is asked anew: it may wait for ever for what did not exist when it was asked. */
const SOURCE_PATIENCE = 4

/** Acting on an answer walks all seeds. So only the first few of a round are reported one by one, and the rest in batches. */
const UNBATCHED_ANSWERS = 8
const BATCH_MS = 50

interface LookUp extends SeedResult {
  pending: boolean
}

/**
 * Looks up the seeds, each on its own and each time anew: names move to other addresses, and a look-up that hangs or fails must
 * not hold up the others. A seed has only one look-up in progress, because the system runs only a few at a time. If the seeds come
 * from a function, each round begins with it; while it fails, those it gave last are used.
 */
export class SeedLookUps {
  readonly #surroundings: Surroundings
  readonly #source: Sampler | undefined
  /** Rounds since the function was asked; undefined while it is not being asked. */
  #askedForRounds: number | undefined
  /** What was wrong with the last answer of the function. */
  #sourceFailure: string | undefined
  /** How many of the function's seeds are left for other rounds. */
  #omitted = 0
  /** Bound: one per seed, three times {@link SEEDS_LIMIT} from a function, each with {@link SEED_ADDRESSES_LIMIT} addresses. */
  #lookUps: readonly LookUp[]
  readonly #answered: () => void
  readonly #signal: AbortSignal | undefined
  #answersInRound = 0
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
    return known.flatMap(({ addresses }) => (addresses ?? []).filter(({ host }) => canSend(bound, host)))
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
      this.#lookUps.every(({ addresses }) => addresses !== undefined && !isApart(addresses, bound))
    )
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
  async #ask(source: Sampler): Promise<void> {
    this.#askedForRounds = 0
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

  #adopt({ seeds, omitted }: SeedSample): void {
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
    this.#answersInRound = 0
    for (const lookUp of this.#lookUps) if (!lookUp.pending) void this.#lookUp(lookUp)
  }

  /** The seeds, and what they stand for at present. */
  get results(): readonly SeedResult[] {
    return this.#lookUps
  }

  /** What is wrong with the seeds at present that an operator should know of, by kind. */
  *troubles(own: Address, bound: Bound): Generator<WarningCause & { readonly warning: RollcallError }> {
    for (const warning of mistakeWarnings(this.#lookUps.map(({ seed }) => seed)))
      yield { kind: 'seed-mistake', about: warning.message, once: true, warning }
    if (this.#sourceFailure !== undefined) yield { kind: 'seeds', warning: sourceWarning(this.#sourceFailure) }
    if (tellsLoopbackAbroad(own, this.addresses(bound))) yield { kind: 'loopback', warning: loopbackWarning(own) }
    // All members may have the same addresses of both families as seeds: then some are not meant for this one.
    const mayBeApart = this.addresses(bound).length > 0
    const apart = this.#lookUps.find(({ seed, addresses }) => {
      return addresses !== undefined && isApart(addresses, bound) && !(mayBeApart && isLiteral(seed.host))
    })
    if (apart !== undefined) yield { kind: 'seeds', warning: apartWarning(apart, bound) }
    const crowded = this.#lookUps.find(({ addresses, surplus }) => addresses !== undefined && surplus > 0)
    if (crowded !== undefined) yield { kind: 'seeds', warning: crowdedWarning(crowded.seed, crowded.surplus) }
  }

  /** See {@link seedReport}. */
  report(outcome: (address: Address) => string, bound: Bound | undefined, shared: string): readonly string[] {
    const lines = seedReport(this.#lookUps, outcome, bound, shared)
    if (this.#sourceFailure !== undefined) return [`the seeds function failed: ${this.#sourceFailure}`, ...lines]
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

function newLookUp(seed: Seed): LookUp {
  return { seed, pending: false, addresses: undefined, surplus: 0, failure: undefined }
}
