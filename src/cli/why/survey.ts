/** Collects evidence from the seeds, from a few other members, and from the member in question if it runs. */
import { hostOf } from '../../layers/evidence/codec.ts'
import { FEATURES } from '../../layers/features.ts'
import { compareClaims, saysLiving } from '../../protocol/members/precedence.ts'
import { type Address, addressText, type Claim, hasFeature, saysBusy, startOf } from '../../protocol/types.ts'
import { parseSeed } from '../../runtime/seeds.ts'
import { addressOf } from '../../wire/fields.ts'
import { ListRequest } from '../keys/list-request.ts'
import { type Account, type AccountOptions, AccountRequest, type Selection } from './account.ts'
import { isAbout, type Subject } from './subject.ts'

interface Place {
  readonly name: string
  readonly address: string
}

export interface Survey {
  /** Of the members that replied. */
  readonly accounts: readonly Account[]
  /** The members that the seeds list. Empty if no seed replied. */
  readonly listed: readonly (Place & { readonly isBusy?: boolean; readonly isSuspect?: boolean })[]
  /** The members that the seeds remember as failed. */
  readonly failed: readonly Place[]
  /** Members whose release keeps no history. */
  readonly older: readonly string[]
  /** Members and seeds that did not reply. */
  readonly silent: readonly string[]
  /** The subject's addresses at which nothing listens now. */
  readonly vacant: readonly string[]
}

/** Every member sees every removal, so a few are enough. */
const WITNESSES = 4
const MOST_SEEDS = 16

/** A host may run many members. */
const MOST_SUBJECTS = 4

/** Once one seed has replied, the network works, and a member that takes longer than this is stalled or unreachable. */
const STRAGGLER_MS = 1500

/** A member, and where it is reached. A seed's address can differ from the one that it advertises. */
interface Contact {
  readonly claim: Claim
  readonly address: Address
}

/** Without a subject, the accounts cover all members. */
export function survey(seeds: readonly Address[], options: AccountOptions, subject?: Subject): Promise<Survey> {
  return new Surveyor(options, subject).run(seeds.slice(0, MOST_SEEDS))
}

class Surveyor {
  readonly #options: AccountOptions
  readonly #briefly: AccountOptions
  readonly #subject: Subject | undefined
  readonly #selection: Selection
  /** The newest claim of each name on the seeds' lists. */
  readonly #claims = new Map<string, Claim>()
  /** Key: name. */
  readonly #answered = new Map<string, AccountRequest>()
  readonly #pending = new Set<AccountRequest>()
  /** Addresses. */
  readonly #contacted = new Set<string>()
  readonly #older = new Set<string>()
  readonly #silent = new Set<string>()
  readonly #vacant = new Set<string>()

  constructor(options: AccountOptions, subject: Subject | undefined) {
    this.#options = { ...options, onlyActiveKey: true }
    this.#briefly = { ...this.#options, patienceMs: Math.min(options.patienceMs, STRAGGLER_MS) }
    this.#subject = subject
    this.#selection = { name: subject?.name ?? '', host: subject?.host ?? '' }
  }

  async run(seeds: readonly Address[]): Promise<Survey> {
    const contacts = await this.#contactSeeds(seeds)
    const claims = [...this.#claims.values()]
    const listed = claims.filter(saysLiving)
    await Promise.all([...contacts, ...this.#others(listed, contacts)].map((contact) => this.#ask(contact)))
    await Promise.all(this.#formerAddresses(listed).map((address) => this.#askFormer(address)))
    return {
      accounts: this.#accounts(),
      listed: listed.map(standingOf),
      failed: claims.filter((claim) => !saysLiving(claim)).map(placeOf),
      older: [...this.#older],
      silent: [...this.#silent],
      vacant: [...this.#vacant],
    }
  }

  #accounts(): readonly Account[] {
    const now = this.#options.surroundings.now()
    return [...this.#answered.values()].map((request) => request.account(now))
  }

  async #contactSeeds(seeds: readonly Address[]): Promise<readonly Contact[]> {
    const requests = seeds.map((address) => new ListRequest(address, this.#options))
    const results = await Promise.all(
      requests.map(async (request) => {
        const { contact, claims } = await this.#contact(request)
        if (contact !== undefined)
          for (const other of requests) other.giveUpUnlessAnswered(this.#options.graceMs ?? STRAGGLER_MS)
        for (const claim of claims) {
          const held = this.#claims.get(claim.name)
          if (held === undefined || compareClaims(claim, held) > 0) this.#claims.set(claim.name, claim)
        }
        if (contact === undefined) this.#silent.add(addressText(request.to))
        return contact === undefined ? [] : [[contact.claim.name, contact] as const]
      }),
    )
    return [...new Map(results.flat()).values()]
  }

  /** A member's list has its own claim, which tells whether it can be asked. */
  async #contact(request: ListRequest): Promise<{ readonly contact?: Contact; readonly claims: readonly Claim[] }> {
    const address = request.to
    this.#contacted.add(addressText(address))
    const claims = await request.run()
    if (claims === 'vacant') this.#vacant.add(addressText(address))
    if (typeof claims === 'string') return { claims: [] }
    const claim = claims.find(({ name }) => name === request.responder)
    return claim === undefined ? { claims } : { contact: { claim, address }, claims }
  }

  /** The subject if it is listed, and the oldest other members, whose history is the longest. */
  #others(listed: readonly Claim[], seeds: readonly Contact[]): readonly Contact[] {
    const isSubject = (claim: Claim): boolean => this.#isSubject(placeOf(claim))
    const rest = listed
      .filter(({ name }) => !seeds.some(({ claim }) => claim.name === name))
      .toSorted((one, other) => startOf(one) - startOf(other))
    const wanted = Math.max(0, WITNESSES - seeds.filter(({ claim }) => keepsHistory(claim) && !isSubject(claim)).length)
    const peers = rest.filter((claim) => !isSubject(claim))
    const witnesses = peers.filter((claim) => keepsHistory(claim) && claim.state === 'alive').slice(0, wanted)
    const skipped = witnesses.length < wanted ? peers.filter((claim) => !keepsHistory(claim)) : []
    const chosen = [...rest.filter(isSubject).slice(0, MOST_SUBJECTS), ...witnesses, ...skipped]
    return chosen.map((claim) => ({ claim, address: claim.address }))
  }

  /** Where the subject was before its removal. It may still run there. */
  #formerAddresses(listed: readonly Claim[]): readonly Address[] {
    const observations = this.#accounts().flatMap((account) => account.observations)
    const removals = observations.filter(({ instance }) => instance !== undefined).sort((a, b) => a.ageMs - b.ageMs)
    const addresses = new Map<string, string>()
    for (const { name, address } of [...removals, ...[...this.#claims.values()].map(placeOf)]) {
      if (address === undefined || addresses.has(name) || !this.#isSubject({ name, address })) continue
      const isListed = listed.some((claim) => claim.name === name || addressText(claim.address) === address)
      if (!isListed && !this.#contacted.has(address)) addresses.set(name, address)
    }
    return [...new Set(addresses.values())].slice(0, MOST_SUBJECTS).flatMap((text) => {
      const address = addressOf(hostOf(text), parseSeed(text)?.port)
      return address === undefined ? [] : [address]
    })
  }

  async #askFormer(address: Address): Promise<void> {
    const { contact } = await this.#contact(new ListRequest(address, this.#briefly))
    if (contact !== undefined && this.#isSubject(placeOf(contact.claim))) await this.#ask(contact)
  }

  async #ask({ claim, address }: Contact): Promise<void> {
    if (!keepsHistory(claim)) return void this.#older.add(claim.name)
    const request = new AccountRequest(claim, address, this.#selection, this.#briefly)
    this.#pending.add(request)
    const hasReplied = await request.run()
    this.#pending.delete(request)
    if (!hasReplied) return void this.#silent.add(claim.name)
    this.#answered.set(claim.name, request)
    // As a seed, it may have lost the handshake.
    this.#silent.delete(addressText(address))
    const { graceMs } = this.#options
    if (graceMs !== undefined) for (const other of this.#pending) other.giveUpUnlessAnswered(graceMs)
  }

  #isSubject(place: Place): boolean {
    return this.#subject !== undefined && isAbout(this.#subject, place)
  }
}

function keepsHistory(claim: Claim): boolean {
  return hasFeature(claim, FEATURES.evidence)
}

function standingOf(claim: Claim): Survey['listed'][number] {
  return { ...placeOf(claim), isBusy: saysBusy(claim), isSuspect: claim.state === 'suspect' }
}

function placeOf({ name, address }: Claim): Place {
  return { name, address: addressText(address) }
}
