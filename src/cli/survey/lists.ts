/** The part of a survey that all commands share: it downloads member lists, and keeps each one. */
import { realSurroundings } from '../../net/surroundings.ts'
import { saysLiving } from '../../protocol/members/precedence.ts'
import {
  type Address,
  addressText,
  type Claim,
  type Instance,
  isLoopback,
  sameAddress,
  startOf,
} from '../../protocol/types.ts'
import { type ListOptions, ListRequest, type Role } from './list-request.ts'
import { unreachedBy } from './reach.ts'
import { compareLists, type MemberList, type Membership } from './sides.ts'

/** Once one seed has replied, the network works, and a member that takes longer than this is stalled or unreachable. */
export const STRAGGLER_MS = 1500

/** One reply is enough to reveal a side. */
const MOST_FAILED_ASKED = 16

/** How many of the oldest members are asked for the removals that younger seeds have missed. */
export const OLDEST_ASKED = 3

/** How many members ping their peers, and how many each. Health checks must not load a large cluster. */
const MOST_PINGING = 16
const MOST_PINGED = 32

export type Outcome = MemberList | 'vacant' | 'silent'

/** A removed member that may still run: it has sent no list, and its port is not known to be closed. */
export interface Unconfirmed {
  readonly claim: Claim
  /** Whether the handshake at its address got a reply. */
  readonly hasReplied: boolean
}

export class ListSurvey {
  /** Key: address. Bound: the addresses that were asked. */
  readonly outcomes: Map<string, Outcome> = new Map()
  readonly #options: ListOptions
  /** Of the handshakes that got a reply. Key and bound: as for {@link outcomes}. */
  readonly #roundTripsMs = new Map<string, number>()
  readonly #ofSeeds: MemberList[] = []
  readonly #ofRemoved: MemberList[] = []
  /** Key: instance. Bound: {@link MOST_PINGING}. */
  readonly #silences = new Map<Instance, readonly Claim[]>()

  constructor(options: ListOptions) {
    this.#options = options
  }

  membership(): Membership {
    const { surroundings = realSurroundings() } = this.#options
    return compareLists(this.#ofSeeds, this.#ofRemoved, surroundings.wallClock(), this.#silences)
  }

  /** Waits for each seed as long as the patience allows. */
  async askSeeds(seeds: readonly Address[]): Promise<readonly MemberList[]> {
    return this.#download(this.#requests(seeds, 'seed'), this.#ofSeeds)
  }

  /** After the first list, the other seeds have {@link STRAGGLER_MS} for their first reply, and the `peers` have `graceMs`. */
  async askSeedsAndPeers(
    seeds: readonly Address[],
    peers: readonly Address[],
    graceMs: number,
  ): Promise<readonly MemberList[]> {
    const others = peers.filter((peer) => !seeds.some((seed) => sameAddress(seed, peer)))
    const [toSeeds, toPeers] = [this.#requests(seeds, 'seed'), this.#requests(others, 'peer')]
    return this.#download([...toPeers, ...toSeeds], this.#ofSeeds, () => {
      for (const request of toSeeds) request.giveUpUnlessAnswered(STRAGGLER_MS)
      for (const request of toPeers) request.giveUpUnlessAnswered(graceMs)
    })
  }

  /** A list has only the removals since its owner joined. So this asks members that are older than every seed, like seeds. */
  async askOldest(withinMs: number): Promise<void> {
    const oldestSeed = Math.min(...this.#ofSeeds.map(({ owner }) => startOf(owner)))
    const older = this.membership().claims.filter((claim) => saysLiving(claim) && startOf(claim) < oldestSeed)
    const oldest = older.sort((one, other) => startOf(one) - startOf(other)).slice(0, OLDEST_ASKED)
    await this.#askBriefly(
      oldest.map(({ address }) => address),
      withinMs,
      this.#ofSeeds,
    )
  }

  /**
   * Members that the seeds hold as failed may run on another side. So may those at the `further` addresses. Only their first
   * reply must come within `withinMs`.
   */
  async askRemoved(further: readonly Address[] = [], withinMs: number = STRAGGLER_MS): Promise<readonly MemberList[]> {
    const { claims } = this.membership()
    const failed = failedAmong(claims).slice(0, MOST_FAILED_ASKED)
    const addresses = [...further.filter(isFreeAmong(claims)), ...failed.map(({ address }) => address)]
    return this.#askBriefly(addresses, withinMs, this.#ofRemoved)
  }

  /** Lengthens a wait that suits a LAN. If the members that have replied are far away, their peers probably are too. */
  allowForDistance(waitMs: number): number {
    const slowestMs = Math.max(0, ...this.#roundTripsMs.values())
    return Math.min(waitMs + 2 * slowestMs, this.#options.patienceMs, STRAGGLER_MS)
  }

  get unconfirmed(): readonly Unconfirmed[] {
    return failedAmong(this.membership().claims).flatMap((claim) => {
      const address = addressText(claim.address)
      const isSilent = (this.outcomes.get(address) ?? 'silent') === 'silent'
      return isSilent ? { claim, hasReplied: this.#roundTripsMs.has(address) } : []
    })
  }

  /** The members that have replied at another address than they advertise, as behind published ports. */
  get elsewhere(): readonly string[] {
    const isElsewhere = ({ owner, address }: MemberList): boolean =>
      !isLoopback(address.host) && !sameAddress(owner.address, address)
    return [...new Set(this.#ofSeeds.filter(isElsewhere).map(({ owner }) => owner.name))]
  }

  /**
   * Has the members that have replied ping their peers, if an advertised address is in doubt. Members can exchange lists for
   * ever without reaching each other, and then serve lists that have all of them.
   */
  async checkReach(hasSilentMember: boolean): Promise<void> {
    if (!hasSilentMember && this.elsewhere.length === 0) return
    const lists = [...this.#ofSeeds, ...this.#ofRemoved]
    const byOwner = new Map(lists.map((list) => [list.owner.instance, list]))
    const hasReplied = ({ instance }: Claim): number => Number(byOwner.has(instance))
    const options = { ...this.#options, surroundings: this.#options.surroundings ?? realSurroundings() }
    const ask = async (list: MemberList): Promise<void> => {
      const peers = list.claims.filter((claim) => claim !== list.owner && saysLiving(claim))
      const targets = peers.sort((one, other) => hasReplied(other) - hasReplied(one)).slice(0, MOST_PINGED)
      if (targets.length > 0) this.#silences.set(list.owner.instance, await unreachedBy(list, targets, options))
    }
    await Promise.all([...byOwner.values()].slice(0, MOST_PINGING).map(ask))
  }

  #askBriefly(peers: readonly Address[], withinMs: number, into: MemberList[]): Promise<MemberList[]> {
    const requests = this.#requests(peers, 'peer', Math.min(this.#options.patienceMs, STRAGGLER_MS))
    for (const request of requests) request.giveUpUnlessAnswered(withinMs)
    return this.#download(requests, into)
  }

  /** One for each address that has not been asked yet. */
  #requests(addresses: readonly Address[], role: Role, patienceMs = this.#options.patienceMs): readonly ListRequest[] {
    return [...new Map(addresses.map((address) => [addressText(address), address]))]
      .filter(([text]) => !this.outcomes.has(text))
      .map(([, address]) => new ListRequest(address, role, { ...this.#options, patienceMs }))
  }

  async #download(requests: readonly ListRequest[], into: MemberList[], onList?: () => void): Promise<MemberList[]> {
    const lists = await Promise.all(
      requests.map(async (request) => {
        const outcome = await outcomeOf(request)
        this.outcomes.set(addressText(request.to), outcome)
        if (request.roundTripMs !== undefined) this.#roundTripsMs.set(addressText(request.to), request.roundTripMs)
        if (typeof outcome === 'string') return []
        onList?.()
        return [outcome]
      }),
    )
    into.push(...lists.flat())
    return lists.flat()
  }
}

/** Whether no living member has that address. */
function isFreeAmong(claims: readonly Claim[]): (address: Address) => boolean {
  const taken = new Set(claims.filter(saysLiving).map(({ address }) => addressText(address)))
  return (address) => !taken.has(addressText(address))
}

/** Without those whose address a living member has taken. */
function failedAmong(claims: readonly Claim[]): readonly Claim[] {
  const isFree = isFreeAmong(claims)
  return claims.filter(({ state, address }) => state === 'failed' && isFree(address))
}

async function outcomeOf(request: ListRequest): Promise<Outcome> {
  const claims = await request.run()
  if (typeof claims === 'string') return claims
  const owner = claims.find(({ name }) => name === request.responder)
  return owner === undefined ? 'silent' : { owner, address: request.to, claims }
}
