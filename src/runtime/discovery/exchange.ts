/** Multicast discovery without I/O: when to query, when to reply, and which senders serve as seeds. */
import { TokenBucket } from '../../protocol/tools/bucket.ts'
import { fraction, type Random } from '../../protocol/tools/random.ts'
import type { Address, Instant, Life } from '../../protocol/types.ts'
import type { Beacon, BeaconKind } from '../../wire/discovery.ts'

/** A search repeats its query, since multicast is lossy. It is over one gap after the last. */
const SEARCH_QUERIES = 4
const SEARCH_GAP_MS = 125

/** Replies are spread over this time, so that the first few can suppress the rest. */
const REPLY_SPREAD_MS = 100
const ENOUGH_REPLIES = 3

/** The rate and the burst of replies, and of contacts between seed rounds. */
export const REACTIONS_PER_SECOND = 5

/** For this long, a query stands for all members that list its sender. That keeps the traffic independent of the cluster's size. */
const QUERY_LIFETIME_MS = 1000

const CANDIDATES_LIMIT = 32
const SEEDS_PER_ROUND = 4

export interface ExchangeParts {
  readonly membership: {
    readonly join: { readonly isSettled: boolean }
    readonly hasPeers: boolean
    lists(member: Life): boolean
  }
  readonly random: Random
  readonly observes: boolean
  /** How long a sender remains a candidate. */
  readonly retentionMs: number
}

interface Candidate {
  readonly sender: Life
  readonly address: Address
  readonly heardAt: Instant
}

export class Exchange {
  readonly #parts: ExchangeParts
  readonly #replies: TokenBucket
  readonly #contacts: TokenBucket
  /** Newest first. Bound: {@link CANDIDATES_LIMIT}. */
  #candidates: readonly Candidate[] = []
  #search: { dueAt: number; queriesLeft: number } | undefined
  /** Bound of `repliers`: {@link ENOUGH_REPLIES}. */
  #reply: { readonly dueAt: number; readonly repliers: Set<string> } | undefined
  #queriedAt = -Infinity
  #peerQueriedAt = -Infinity

  constructor(parts: ExchangeParts, now: Instant) {
    this.#parts = parts
    this.#replies = new TokenBucket(REACTIONS_PER_SECOND, REACTIONS_PER_SECOND, now)
    this.#contacts = new TokenBucket(REACTIONS_PER_SECOND, REACTIONS_PER_SECOND, now)
  }

  get isSearching(): boolean {
    return this.#search !== undefined
  }

  /** When {@link Exchange.takeDue} has something to do, or Infinity. */
  get deadline(): number {
    return Math.min(this.#search?.dueAt ?? Infinity, this.#reply?.dueAt ?? Infinity)
  }

  /** The member is new on a network. */
  search(now: Instant): void {
    this.#search = { dueAt: now, queriesLeft: SEARCH_QUERIES }
  }

  onSeedRound(now: Instant): void {
    if (now - this.#peerQueriedAt >= QUERY_LIFETIME_MS) this.#search ??= { dueAt: now, queriesLeft: 1 }
  }

  /** Returns whether the seeds should be contacted ahead of the next round. */
  receive(beacon: Beacon, now: Instant): boolean {
    const { membership } = this.#parts
    // Only listed members suppress queries and replies. Otherwise a large group would silence a small one that formed apart.
    const isListed = membership.join.isSettled && membership.lists(beacon.sender)
    if (beacon.kind === 'query') this.#onQuery(isListed, now)
    else if (isListed) this.#onPeerReply(beacon.sender)
    if (!this.#remember(beacon, now) || isListed) return false
    const awaitsReplies = !membership.hasPeers || now - this.#queriedAt < QUERY_LIFETIME_MS
    return awaitsReplies && this.#contacts.take(now)
  }

  /** What to send now. */
  takeDue(now: Instant): readonly BeaconKind[] {
    const due: BeaconKind[] = []
    if (this.#reply !== undefined && now >= this.#reply.dueAt) {
      this.#reply = undefined
      if (this.#replies.take(now)) due.push('reply')
    }
    const search = this.#search
    if (search === undefined || now < search.dueAt) return due
    if (search.queriesLeft-- === 0) {
      this.#search = undefined
      return due
    }
    search.dueAt = now + SEARCH_GAP_MS
    this.#queriedAt = now
    return [...due, 'query']
  }

  /** The latest senders, with unlisted ones first because they may lead to another group. */
  seeds(now: Instant): readonly Address[] {
    const { membership, retentionMs } = this.#parts
    return this.#candidates
      .filter(({ heardAt }) => now - heardAt < retentionMs)
      .sort((one, other) => Number(membership.lists(one.sender)) - Number(membership.lists(other.sender)))
      .slice(0, SEEDS_PER_ROUND)
      .map(({ address }) => address)
  }

  #onQuery(isListed: boolean, now: Instant): void {
    const { observes, random } = this.#parts
    if (isListed) this.#peerQueriedAt = now
    if (observes) return
    this.#reply ??= { dueAt: this.#replies.readyAt(now) + REPLY_SPREAD_MS * fraction(random), repliers: new Set() }
  }

  #onPeerReply({ instance }: Life): void {
    if (this.#reply?.repliers.add(instance).size === ENOUGH_REPLIES) this.#reply = undefined
  }

  /** Returns false if there is nothing new. Of the copies from a sender's several interfaces, the first counts. */
  #remember({ sender, host, port }: Beacon, now: Instant): boolean {
    const known = this.#candidates.find((candidate) => candidate.sender.instance === sender.instance)
    if (port === 0 || (known !== undefined && now - known.heardAt < REPLY_SPREAD_MS)) return false
    const others = this.#candidates.filter((candidate) => candidate !== known).slice(0, CANDIDATES_LIMIT - 1)
    this.#candidates = [{ sender, address: { host, port }, heardAt: now }, ...others]
    return true
  }
}
