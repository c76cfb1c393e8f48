/** The part of a survey that all commands share: it downloads member lists, and keeps each one. */
import { realSurroundings } from '../../net/surroundings.ts'
import { saysLiving } from '../../protocol/members/precedence.ts'
import { type Address, addressText, type Claim, type Instance, isLoopback, sameAddress } from '../../protocol/types.ts'
import { type ListOptions, ListRequest } from './list-request.ts'
import { unreachedBy } from './reach.ts'
import { compareLists, type MemberList, type Membership } from './sides.ts'

/** Once one seed has replied, the network works, and a member that takes longer than this is stalled or unreachable. */
export const STRAGGLER_MS = 1500

/** One reply is enough to reveal a side. */
const MOST_FAILED_ASKED = 16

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

  /** After the first reply, the other seeds have `graceMs` for theirs. */
  async askSeeds(seeds: readonly Address[], graceMs?: number): Promise<readonly MemberList[]> {
    const lists = await this.#download(this.#requests(seeds, this.#options), graceMs)
    this.#ofSeeds.push(...lists)
    return lists
  }

  /**
   * Members that the seeds hold as failed may run on another side. So may those at the `further` addresses. Only their first
   * reply must come within `withinMs`.
   */
  async askRemoved(further: readonly Address[] = [], withinMs: number = STRAGGLER_MS): Promise<readonly MemberList[]> {
    const { claims } = this.membership()
    const failed = failedAmong(claims).slice(0, MOST_FAILED_ASKED)
    const addresses = [...further.filter(isFreeAmong(claims)), ...failed.map(({ address }) => address)]
    const patienceMs = Math.min(this.#options.patienceMs, STRAGGLER_MS)
    const requests = this.#requests(addresses, { ...this.#options, patienceMs })
    for (const request of requests) request.giveUpUnlessAnswered(withinMs)
    const lists = await this.#download(requests)
    this.#ofRemoved.push(...lists)
    return lists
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

  /** One for each address that has not been asked yet. */
  #requests(addresses: readonly Address[], options: ListOptions): readonly ListRequest[] {
    return [...new Map(addresses.map((address) => [addressText(address), address]))]
      .filter(([text]) => !this.outcomes.has(text))
      .map(([, address]) => new ListRequest(address, options))
  }

  async #download(requests: readonly ListRequest[], graceMs?: number): Promise<MemberList[]> {
    const lists = await Promise.all(
      requests.map(async (request) => {
        const outcome = await outcomeOf(request)
        this.outcomes.set(addressText(request.to), outcome)
        if (request.roundTripMs !== undefined) this.#roundTripsMs.set(addressText(request.to), request.roundTripMs)
        if (typeof outcome === 'string') return []
        if (graceMs !== undefined) for (const other of requests) other.giveUpUnlessAnswered(graceMs)
        return [outcome]
      }),
    )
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
