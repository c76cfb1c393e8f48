/**
 * This member's own join, from `start()` to the event `joined`.
 *
 * | Phase         | What happens                                         | Until                                        |
 * |---------------|------------------------------------------------------|----------------------------------------------|
 * | seeking       | ../lists/greetings.ts requests a seed's list (R1)    | one arrives, or all seeds are this member    |
 * | settling-name | the name's holder is probed, and no peer listed (N3) | there is none, as is usual, or it is silent  |
 * | introducing   | it pings each peer on the list with its claim (G7)   | peers have reached it at its address (V5)    |
 * | joined        | silent peers are still retried                       |                                              |
 *
 * A peer lists this member once it has validated its address: see `AckRouter` in ../receive/acks.ts. Members that join at
 * the same time are not on the list, and newcomers.ts finds those.
 */
import type { Detector } from '../detection/detector.ts'
import type { ProofOfLife } from '../detection/proof-of-life.ts'
import type { Reach } from '../detection/reach.ts'
import type { Introductions } from '../gossip/introductions.ts'
import type { GossipQueue } from '../gossip/queue.ts'
import type { Layers } from '../layers.ts'
import type { Greetings } from '../lists/greetings.ts'
import { bytesOf, type Source } from '../lists/session.ts'
import type { Roster } from '../members/roster.ts'
import type { MemberRules } from '../members/rules.ts'
import type { MemberTable } from '../members/table.ts'
import type { Outbox } from '../outbox.ts'
import type { Settings } from '../settings/settings.ts'
import { BoundedMap } from '../tools/bounded-map.ts'
import {
  type Address,
  AMPLIFICATION,
  type Claim,
  type Codec,
  type Instance,
  type Instant,
  later,
  type Life,
  type Update,
} from '../types.ts'
import type { Newcomers, NewList } from './newcomers.ts'

/**
 * After the first ack, `start()` waits for the others for so many times `gossipSpacingMs`, which is about the profile's round
 * trip. A job that ends at once is then listed by distant peers too.
 */
const ACK_WAIT = 1.5

/** Any further peers that find this member early are listed once it has announced itself. */
const KNOWN_TO_LIMIT = 256

export type JoinPhase = 'seeking' | 'settling-name' | 'introducing' | 'joined'

export interface JoinParts {
  readonly settings: Settings
  readonly codec: Codec
  readonly members: MemberTable
  readonly memberRules: MemberRules
  readonly roster: Pick<Roster, 'trust' | 'awaitsAck'>
  readonly detector: Pick<Detector, 'conflict'>
  readonly proofs: Pick<ProofOfLife, 'size'>
  readonly greetings: Pick<Greetings, 'seeds' | 'onlySelf' | 'isAlone' | 'markSettled' | 'askForList' | 'awaitsList'>
  readonly layers: Pick<Layers, 'reportChanges'>
  readonly introductions: Introductions
  readonly newcomers: Newcomers
  readonly reach: Reach
  readonly queue: GossipQueue
  readonly outbox: Outbox
}

/** The first list, while the name is being settled. */
interface HeldList extends NewList {
  readonly claims: readonly Claim[]
  readonly arrivedAt: Instant
}

export class Join {
  readonly #parts: JoinParts
  #phase: JoinPhase = 'seeking'
  /** No lookup of a seed has failed. */
  #areAllSeedsKnown = false
  /** The wait for a list has timed out, and this member announces itself once its name is settled. */
  #announcesWithoutList = false
  /** `start()` has stopped waiting for a list. */
  #hasTimedOut = false
  /** When it last announced itself through a load balancer. It then takes its list from whoever responds (H4). */
  #searchedAt: Instant | undefined
  /** Each search pays for one handshake with an unverified address, so forged pings cannot multiply those (A1). */
  #mayAskForList = false
  /** The instances that have pinged this one before its announcement. */
  readonly #knownTo = new BoundedMap<Instance, true>(KNOWN_TO_LIMIT)
  #list: HeldList | undefined
  /** Who sent the list, and until when `joined` waits for it to be listed. */
  #seed: { readonly claim: Claim; readonly awaitedUntil: Instant } | undefined
  /** Until when `joined` waits for further acks, once the first has arrived, and at the latest. */
  #acksAwaitedUntil: Instant | undefined
  #ackDeadline = -Infinity

  constructor(parts: JoinParts) {
    this.#parts = parts
  }

  get phase(): JoinPhase {
    return this.#phase
  }

  /** Whether this member has its name and its first list, which is empty for the first member of a cluster. */
  get isSettled(): boolean {
    return this.#phase === 'introducing' || this.#phase === 'joined'
  }

  /** What this member tells newcomers (R1). One that no seed has answered in time has joined once it lists a peer. */
  get hasJoined(): boolean {
    if (this.#phase === 'joined') return true
    return this.#hasTimedOut && this.isReached && this.#parts.members.peers.some(({ isListed }) => isListed)
  }

  /** Whether another process may still hold this member's name, so that it cannot announce itself yet. */
  get awaitsName(): boolean {
    return !this.#parts.memberRules.announced && this.#parts.detector.conflict.isOpen
  }

  /**
   * Peers would not accept this member's messages yet. One that has found it on a list can inform the others, but not while
   * they list another instance under its name.
   */
  get withholdsPeers(): boolean {
    return !this.#parts.memberRules.announced && (this.#knownTo.size === 0 || this.awaitsName)
  }

  withholds({ instance }: Life): boolean {
    return this.withholdsPeers && !this.#knownTo.has(instance)
  }

  /** The other process, while {@link Join.awaitsName} holds. */
  get nameHolder(): Claim | undefined {
    return this.awaitsName ? this.#parts.detector.conflict.rival : undefined
  }

  /** Whether peers have reached this member at its address, or need not: it observes them, or knows of none. */
  get isReached(): boolean {
    const { members, proofs } = this.#parts
    return members.peers.length > 0 ? this.#isAddressAccepted : proofs.size === 0
  }

  /** True while there is nobody to join: this member has seeds, and all are itself. */
  get isAlone(): boolean {
    return this.#areAllSeedsKnown && this.#parts.greetings.isAlone
  }

  /** The seed whose advertised address is all that keeps this member from joining. */
  get unreachableSeed(): Claim | undefined {
    return this.#parts.members.peers.length === 0 && this.#isAddressAccepted ? this.#unvalidatedSeed : undefined
  }

  /** A seed round emits `seek-seeds`. The runtime resolves them and calls `Engine.greet`, which leads to {@link onList}. */
  start(hasSeeds: boolean, now: Instant): void {
    if (hasSeeds) this.#parts.greetings.seeds.start(now)
    else this.#settleName(now)
  }

  /** For a simulated member whose peers list it from the beginning. */
  skip(now: Instant): void {
    const { greetings, layers, reach } = this.#parts
    this.#onAnnounced(now)
    reach.asked(now)
    greetings.markSettled(now)
    layers.reportChanges(now)
    this.#finish()
  }

  /** `areAllKnown` is false if a lookup has failed, since that seed may be another member. */
  onSeedsResolved(areAllKnown: boolean, now: Instant): void {
    this.#areAllSeedsKnown = areAllKnown
    this.checkSeeds(now)
  }

  /** A seed's list has been merged into the member table. `living` is that list without its departed members. */
  onList(living: readonly Update[], source: Source, now: Instant): void {
    const { members, memberRules, settings, codec, roster, newcomers, queue } = this.#parts
    const seed = living.find(({ claim }) => claim.name === source.name)
    if (seed !== undefined && this.#phase !== 'joined')
      this.#seed = { claim: seed.claim, awaitedUntil: later(now, settings.requestTimeoutMs) }
    if (this.isSettled && !this.#hasMissedMost(now)) return
    // Introductions would replace the name's holder everywhere before it can object (N4).
    if (this.isSettled && living.some(({ claim }) => memberRules.isRival(claim))) return queue.gossipAll(now)
    // A seed that advertises another address is being validated there, which takes one share of the list's bytes.
    const unvalidated = seed !== undefined && members.get(source.name) === undefined ? [seed] : []
    const list = { source, unvalidated, credit: (AMPLIFICATION - unvalidated.length) * bytesOf(living, codec) }
    const claims = living.map(({ claim }) => claim)
    if (!this.isSettled) {
      this.#list = { ...list, claims, arrivedAt: this.#list?.arrivedAt ?? now }
      return this.#settleName(now)
    }
    roster.trust(claims, now)
    newcomers.introduceToList(list, now)
  }

  /** No list has arrived in time. The search goes on, but others can join this member meanwhile. */
  onTimeout(now: Instant): void {
    this.#hasTimedOut = true
    this.#announceWithoutList(now)
  }

  /** A seed that has answered as this member may lead to others too. */
  onBalancer(now: Instant): void {
    this.#searchedAt = now
    this.#mayAskForList = true
    this.#announceWithoutList(now)
  }

  /** Until when peers may list this member although it knows none of them, so that it could not notify them of a leave. */
  awaitsPeersUntil(now: Instant): number {
    if (this.#phase !== 'seeking' || this.#searchedAt === undefined) return now
    const { greetings, settings } = this.#parts
    return greetings.awaitsList ? Infinity : Math.max(now, this.#searchedAt + settings.requestTimeoutMs)
  }

  /** A peer knows this instance, as its ping shows. It may send requests at once, which only a listed peer gets a reply to. */
  onKnown(sender: Life, isIntroduction: boolean, now: Instant): void {
    // A newcomer has the same list as its own peers. An established member's peers must be told.
    if (!isIntroduction && !this.awaitsName) this.#announce(now, false)
    if (this.#parts.memberRules.announced || this.#knownTo.has(sender.instance)) return
    this.#knownTo.set(sender.instance, true)
    if (this.awaitsName) this.#parts.roster.trust([sender], now, this.#list?.arrivedAt)
  }

  /** A peer has pinged this instance from that address. */
  onPing(from: Address, now: Instant): void {
    const { greetings } = this.#parts
    if (!this.#mayAskForList || this.#phase !== 'seeking' || greetings.awaitsList) return
    this.#mayAskForList = false
    greetings.askForList(from, now)
  }

  /** An introduction has been acked. If that releases further pings, their acks are awaited too. */
  onAck(now: Instant): void {
    const { introductions, settings } = this.#parts
    if (this.#acksAwaitedUntil !== undefined && !introductions.hasUnsent) return
    this.#acksAwaitedUntil = Math.min(this.#ackDeadline, now + ACK_WAIT * settings.gossipSpacingMs) as Instant
  }

  /** Ends `seeking` if all seeds are this member. */
  checkSeeds(now: Instant): void {
    if (this.#phase !== 'seeking' || !this.#areAllSeedsKnown) return
    if (this.#parts.greetings.onlySelf && !this.#parts.greetings.awaitsList) this.#settleName(now)
  }

  /** Ends `settling-name` if the name's holder has turned out to be gone. */
  checkName(now: Instant): void {
    if (this.#phase === 'settling-name') {
      this.#settleName(now)
      // That lists the peers, after the layers have seen this input's other changes.
      this.#parts.layers.reportChanges(now)
    }
    if (this.#announcesWithoutList) this.#announceWithoutList(now)
  }

  /**
   * Ends `introducing` if peers have reached this member. It waits briefly for two kinds of peer that are not listed yet:
   * a seed that advertises another address than it replied at, and a restarted peer at its predecessor's address.
   */
  checkPeers(now: Instant): void {
    if (this.#phase !== 'introducing' || !this.isReached || this.awaitsAcksUntil(now) !== undefined) return
    const isIncomplete = this.#unvalidatedSeed !== undefined || this.#parts.roster.awaitsAck
    if (!isIncomplete || now >= (this.#seed?.awaitedUntil ?? now)) this.#finish()
  }

  /** Undefined unless acks are missing and still awaited. */
  awaitsAcksUntil(now: Instant): Instant | undefined {
    const until = this.#acksAwaitedUntil
    return until !== undefined && now < until && this.#parts.introductions.isActive ? until : undefined
  }

  /** Whether most peers came from a later list, because the first was that of a seed which was starting itself. */
  #hasMissedMost(now: Instant): boolean {
    const { members, newcomers } = this.#parts
    const unmet = members.peers.filter(({ isWithheld }) => isWithheld)
    return 2 * unmet.length > members.size && newcomers.takesReferrals(now)
  }

  get #isAddressAccepted(): boolean {
    return this.#parts.reach.isProven || this.#parts.memberRules.observes
  }

  /** The seed that sent the list, while it has not replied at the address that it advertises. */
  get #unvalidatedSeed(): Claim | undefined {
    const claim = this.#seed?.claim
    return claim !== undefined && this.#parts.members.get(claim.name) === undefined ? claim : undefined
  }

  #settleName(now: Instant): void {
    this.#phase = 'settling-name'
    if (!this.#parts.detector.conflict.isOpen) this.#introduce(now)
  }

  #introduce(now: Instant): void {
    const { memberRules, greetings, newcomers, introductions, queue, settings, roster } = this.#parts
    if (this.#list !== undefined) roster.trust(this.#list.claims, now, this.#list.arrivedAt)
    const list = memberRules.observes || memberRules.self.state === 'left' ? undefined : this.#list
    this.#phase = 'introducing'
    this.#list = undefined
    this.#announce(now, list !== undefined)
    greetings.markSettled(now)
    if (list !== undefined) {
      this.#ackDeadline = now + settings.requestTimeoutMs
      newcomers.introduceToList(list, now)
      if (!introductions.isActive) queue.gossipAll(now)
    }
    this.checkPeers(now)
  }

  #announceWithoutList(now: Instant): void {
    this.#announcesWithoutList = this.#parts.detector.conflict.isOpen
    if (!this.#announcesWithoutList) this.#announce(now, false)
  }

  /** From now on this member's claim may be sent (N4): in introductions, or else by gossip. */
  #announce(now: Instant, isIntroduced: boolean): void {
    if (this.#parts.memberRules.announced) return
    this.#parts.memberRules.announceSelf(now, isIntroduced)
    this.#onAnnounced(now)
  }

  #onAnnounced(now: Instant): void {
    const { reach, outbox } = this.#parts
    reach.told(now)
    outbox.tell({ type: 'announced' })
  }

  #finish(): void {
    this.#phase = 'joined'
    this.#seed = undefined
    this.#parts.outbox.tell({ type: 'joined' })
  }
}
