/**
 * What a packet does: who sent it, what it may be answered with, and which rule handles it.
 *
 * | sender                                 | its claims count             | answered with                                             |
 * |----------------------------------------|------------------------------|-----------------------------------------------------------|
 * | a member, from the address held for it | all but new lives            | gossip as well                                            |
 * | anybody else                           | all but new lives            | at most three times its bytes, all answers taken together |
 * | a life held as gone                    | about itself and this member | that it is held as gone, so that it can refute            |
 * | this member                            | none                         | nothing                                                   |
 *
 * A new life counts once it has answered (proof-of-life.ts), unless it is on a list that this member has asked for, or is back
 * from a partition on a member's word: members/admission.ts decides.
 */
import { areCopies, claimOfCopy } from './copies.ts'
import type { Counters } from './counters.ts'
import type { Detector } from './detection/detector.ts'
import type { Allowance, Proof, ProofOfLife } from './detection/proof-of-life.ts'
import type { Reach } from './detection/reach.ts'
import type { Relays } from './detection/relays.ts'
import { withSample } from './detection/round-trip.ts'
import { isWitness } from './detection/targets.ts'
import type { Departure } from './gossip/departure.ts'
import type { Gossip } from './gossip/gossip.ts'
import type { Layers } from './layers.ts'
import type { Greetings } from './lists/greetings.ts'
import type { ListServer, Service } from './lists/list-server.ts'
import type { Findings, Source } from './lists/session.ts'
import { Admission, type ListOrigin } from './members/admission.ts'
import { saysLiving } from './members/precedence.ts'
import { type Ack, onDirectAck } from './members/reachability.ts'
import { asksForPlainAck, type Roster } from './members/roster.ts'
import { lacksOnlyAnswer, type MemberRules, type Reception } from './members/rules.ts'
import type { Entry, MemberTable, StateWatch } from './members/table.ts'
import type { Outbox } from './outbox.ts'
import type { PacketWriter } from './packet-writer.ts'
import { lingerMs } from './settings/formulas.ts'
import type { Settings } from './settings/settings.ts'
import { fraction, type Random } from './tools/random.ts'
import {
  type Address, type Claim, type Codec, type Instant, type Life, type Message, type Nonce, type Packet, sameAddress, saysEnded, type Sequence, type Update,
} from './types.ts'

/** If one list brings more records than this, they are not gossiped on: the others have lists too. */
export const PASSED_ON_LIMIT = 32

/** Milliseconds for which a member that has exited is still heard, from its notice or its latest datagram. One that leaves may linger. */
export const LAST_WORDS_MS = 1000

/** A stranger is sent at most this many times the bytes that it sent. */
export const AMPLIFICATION = 3

export interface IncomingParts {
  readonly settings: Settings
  readonly codec: Codec
  readonly members: MemberTable
  readonly memberRules: MemberRules
  readonly roster: Roster
  readonly detector: Detector
  readonly proofs: ProofOfLife
  readonly reach: Reach
  readonly relays: Relays
  readonly gossip: Gossip
  readonly writer: PacketWriter
  readonly listServer: ListServer
  readonly greetings: Greetings
  readonly layers: Layers
  readonly counters: Counters
  readonly outbox: Outbox
  readonly random: Random
  /** See `EngineOptions`. */
  readonly accepts?: ((claim: Claim) => boolean) | undefined
  readonly watch?: StateWatch | undefined
}

export class Incoming {
  /** Defined once this member is leaving. */
  departure: Departure | undefined
  readonly #parts: IncomingParts
  /** The latest hello that was sent to another address than the advertised one. */
  #helloElsewhere: Nonce | undefined
  readonly #admission: Admission
  /** Of members that have left: when their latest datagram for a layer arrived. */
  readonly #lastWordsAt = new WeakMap<Claim, Instant>()

  constructor(parts: IncomingParts, now: Instant) {
    this.#parts = parts
    this.#admission = new Admission(parts, now)
  }

  get #self(): Claim {
    return this.#parts.memberRules.self
  }

  /** Takes a packet of `size` bytes that came from an address, which its sender may have made up. */
  packet(packet: Packet, from: Address, size: number, now: Instant): void {
    const { members, memberRules, proofs } = this.#parts
    const { sender, message } = packet
    if (sender.instance === this.#self.instance) return this.#withOwnInstance(packet, from, now)
    const entry = members.get(sender.name)
    const member = members.member(sender)
    const isProven = member !== undefined && packet.isLate !== true && sameAddress((member.shown as Claim).address, from)
    // The ack to a stranger's ping, or the challenge to its hello, comes on top: at most as many bytes as the packet has.
    const answered = message.kind === 'ping' || message.kind === 'hello' ? 1 : 0
    const allowance: Allowance = { bytes: isProven ? Infinity : (AMPLIFICATION - answered) * size, questions: size }
    const gone = entry !== undefined && holdsAsGone(entry, sender) ? entry : undefined
    if (gone !== undefined && lacksOnlyAnswer(gone)) this.#askBack(gone, message, allowance, now)
    else if (gone !== undefined) this.#answer(gone, from, allowance, now)
    // The claims of a page wait until the list is whole. Those of a sender held as gone count only about itself and about this
    // member: otherwise two that hold each other as gone would accuse each other for ever, and neither would refute.
    const heard = message.kind === 'page' || message.kind === 'compared' || this.#isMeantForAnother(message, isProven) ? [] : packet.updates
    const unproven: Update[] = []
    for (const update of heard) {
      // A copy of a listed member renews its instance ID once it sees the listed claim (N6).
      if (!isProven && member !== undefined && areCopies(update.claim, member.claim)) this.#answer(member, from, allowance, now)
      if (memberRules.isRepeated(update)) continue
      const { name } = update.claim
      if (gone !== undefined && name !== sender.name && name !== this.#self.name) continue
      const decision = this.#admission.decide(update.claim, isProven ? member : undefined, now)
      if (decision === 'reject') continue
      const isAhead = decision === 'validate-ahead'
      if (decision === 'accept') this.#hear(update, from, allowance, now)
      else if (name === sender.name) {
        // Before it is asked again where it has not answered: what it has sent pays for only one of the two.
        this.#greetWhereSeen(update.claim, from, allowance, now)
        proofs.ask(update, allowance, now, { isAhead, isItsWord: true })
      } else if (isProven) proofs.ask(update, this.#worthOf(update), now, { isAhead, isPaidAlone: true })
      else if (!isAhead) unproven.push(update)
    }
    // Whom a stranger speaks of need not be asked if the stranger itself is: once it has answered, it is a member.
    if (!isProven && !proofs.heardFrom(sender, unproven, allowance, now)) for (const update of unproven) proofs.ask(update, allowance, now)
    this.#act(packet, from, { isProven, allowance, size }, now)
    if (member === undefined || packet.isLate === true) return
    if (!member.isWithheld) this.#parts.layers.onPacket(sender.name, now, packet.message)
    if (packet.message.kind === 'stream') this.#parts.detector.onData(sender, now)
  }

  /** A copy makes this member renew its instance ID, after which the two meet as in any other name conflict. */
  #withOwnInstance(packet: Packet, from: Address, now: Instant): void {
    const { memberRules, counters, greetings } = this.#parts
    counters.ignored.self++
    const claim = memberRules.observes ? undefined : claimOfCopy(packet, from, this.#self)
    if (claim !== undefined) this.#hear({ claim, accuser: undefined, refused: false }, from, { bytes: 0, questions: 0 }, now)
    else if (packet.message.kind === 'hello') greetings.metSelf(packet.message.nonce)
  }

  /**
   * Two members that are alone and heard of each other through a balancer, and each says that it is where the other cannot send: neither
   * could ever tell the other where it sees it.
   */
  #greetWhereSeen(claim: Claim, from: Address, allowance: Allowance, now: Instant): void {
    const { members, memberRules, proofs, greetings } = this.#parts
    if (!memberRules.announced || members.peers.length > 0 || from.host === claim.address.host || !proofs.isSilent(claim, now)) return
    allowance.bytes -= greetings.greetOnce({ host: from.host, port: claim.address.port }, allowance.bytes, now)
  }

  /** It has nothing to refute. But where its ping comes through, one to it may again. */
  #askBack({ claim }: Entry, { kind }: Message, allowance: Allowance, now: Instant): void {
    if (kind === 'ping') this.#parts.proofs.ask({ claim, accuser: undefined, refused: false }, allowance, now, { isItsWord: true })
  }

  /** What a member's word about another pays for: one question or two. */
  #worthOf(update: Update): Allowance {
    const bytes = AMPLIFICATION * this.#parts.codec.encodeUpdate(update).length
    return { bytes, questions: bytes }
  }

  /**
   * A stranger means somebody of another name, who was at this address before. That may have been a member of another service, and
   * the two must stay apart.
   */
  #isMeantForAnother(message: Message, isProven: boolean): boolean {
    if (isProven) return false
    // A helper is not named, but members know whom they are asked about.
    if (message.kind === 'ping-req') return this.#parts.members.get(message.target) === undefined
    const target = message.kind === 'ping' || message.kind === 'gossip' ? message.target : undefined
    return target !== undefined && target !== this.#self.name
  }

  #act(packet: Packet, from: Address, standing: Standing, now: Instant): void {
    const { message, sender } = packet
    switch (message.kind) {
      case 'ping':
        return this.#onPing(sender, message, from, standing, now)
      case 'ack':
        return this.#onAck(packet, message, from, standing, now)
      case 'nack':
        return this.#expected(this.#parts.detector.results.onNack(message.sequence, now))
      case 'ping-req':
        return this.#parts.relays.onPingReq(message, from, standing.allowance.bytes, now)
      case 'not-me':
        if (this.#parts.detector.results.onNotMe(message.sequence, sender, from, now)) return
        if (sender.name !== this.#parts.members.self || packet.isLate === true) return this.#expected(false)
        return this.#parts.outbox.tell({ type: 'duplicate', address: from })
      case 'gossip':
        return
      case 'hello':
        if (this.#parts.greetings.isBack(now)) return void this.#parts.counters.ignored.absent++
        this.#helloAt(message, now)
        if (message.purpose === 'join') {
          this.#parts.greetings.seeds.onNewcomer(now)
          this.#parts.layers.onHandshake(sender, from, now)
        }
        return this.#parts.listServer.hello(message, from, now)
      case 'challenge':
        return this.#challenged(message, sender.name, now)
      case 'want':
        return this.#served(this.#parts.listServer.want(message, sender, from, now))
      case 'compare':
        return this.#served(this.#parts.listServer.compare(message, from, now))
      case 'page':
      case 'compared':
        return this.#expected(this.#parts.greetings.page(message, packet.updates, sender.name, now))
      default: {
        const replyBytes = Math.min(AMPLIFICATION * standing.size, standing.allowance.bytes)
        return this.#parts.layers.receive(message, { sender, from, home: this.#homeOf(packet, now), replyBytes }, now)
      }
    }
  }

  /**
   * The address held for the sender, if it is a member: services listen to members alone, wherever one behind address translation seems to
   * send from. Its good-bye may overtake what it said last.
   */
  #homeOf({ sender, isLate }: Packet, now: Instant): Address | undefined {
    const entry = this.#parts.members.get(sender.name)
    if (isLate === true || entry?.shown?.instance !== sender.instance || entry.isWithheld) return undefined
    if (entry.verdict !== 'gone') return entry.shown.address
    const { claim, heldSince } = entry
    const heardForMs = saysEnded(claim) ? LAST_WORDS_MS : lingerMs(this.#parts)
    if (claim.state !== 'left' || now - (this.#lastWordsAt.get(claim) ?? heldSince) >= heardForMs) return undefined
    this.#lastWordsAt.set(claim, now)
    return entry.shown.address
  }

  /** A hello may make this member try the address it was sent to. Its duplicate must not then confirm that address, which may be a floating one. */
  #helloAt({ to, nonce }: Extract<Message, { kind: 'hello' }>, now: Instant): void {
    if (to === undefined) return
    if (!sameAddress(to, this.#self.address)) {
      this.#helloElsewhere = nonce
      this.#seenAt(to, now)
    } else if (nonce !== this.#helloElsewhere) this.#parts.reach.asked(now)
  }

  #challenged(message: Extract<Message, { kind: 'challenge' }>, sender: string, now: Instant): void {
    const isExpected = this.#parts.greetings.challenged(message, sender, now)
    this.#expected(isExpected)
    if (!isExpected) return
    this.#seenAt(message.seen, now)
    if (this.#parts.memberRules.announced) this.#heard(message.seen, now)
  }

  /** Somebody has answered this member. */
  #heard(seen: Address | undefined, now: Instant): void {
    const { reach, memberRules, detector, outbox } = this.#parts
    reach.heard(now)
    if (!memberRules.observes && reach.fails(now) && detector.conflict.hasName) outbox.tell({ type: 'unreached', seen })
  }

  /** Somebody sees this member there, or has reached it there. `unreachedFrom`: where that one is, if it has asked in vain where this member says it is. */
  #seenAt(address: Address | undefined, now: Instant, unreachedFrom?: Address): void {
    if (address === undefined || address.host === this.#self.address.host || this.#parts.memberRules.observes) return
    const { outbox, reach, detector } = this.#parts
    // Nobody asks a member whose name an older process has. Where it looked for a better address, it would take the name back.
    if (!detector.conflict.hasName) return
    const works = unreachedFrom !== undefined || reach.fails(now) ? reach.worksForMost(now) && 'for most' : reach.works(now) || undefined
    outbox.tell({ type: 'seen', address, works, unreachedFrom })
  }

  #expected(expected: boolean): void {
    if (!expected) this.#parts.counters.ignored.unexpected++
  }

  #served(service: Service): void {
    if (service !== 'given') this.#parts.counters.ignored[service]++
  }

  #onPing(sender: Life, message: Extract<Message, { kind: 'ping' }>, from: Address, standing: Standing, now: Instant): void {
    if (message.target !== this.#self.name || message.targetInstance !== this.#self.instance) {
      this.#parts.counters.ignored.misdirected++
      // After a renewal the same process is still here, and `not-me` would count as evidence of its end.
      if (!this.#parts.memberRules.isOwn(message.targetInstance) || message.target !== this.#self.name) this.#deny(message.sequence, from, standing)
      // A member that asks for a former life of this name has not heard of this one.
      const self = message.target === this.#self.name ? this.#parts.members.get(this.#self.name) : undefined
      if (self !== undefined) this.#answer(self, from, standing.allowance, now)
      return
    }
    this.#parts.reach.asked(now)
    const ack: Message = { kind: 'ack', sequence: message.sequence, relayed: undefined, digest: this.#parts.members.digest(now) }
    this.#parts.detector.onPing(sender.name, now)
    const held = this.#parts.members.member(sender)
    // A suspect that asks is told so: where its port refuses, the answer may be all that reaches it.
    const accused = held?.verdict === 'suspect' && held.claim.state === 'suspect' ? held : undefined
    const isSilent = this.#parts.proofs.isSilent(sender, now)
    const counterPing = asksForPlainAck(message.digest) ? this.#parts.roster.counterPings.begin(sender, from, now) : undefined
    if (counterPing !== undefined) return this.#parts.writer.bare(from, { ...ack, counterPing })
    if (standing.isProven && asksForPlainAck(message.digest)) return this.#parts.writer.bare(from, ack)
    if (standing.isProven && !isSilent) return this.#parts.writer.withGossip(from, ack, now, accused)
    // Its address has changed, or was never right: this is how it learns where others see it.
    const unreached = isSilent || this.#parts.detector.conflict.isSilentRival(sender) || hasNeverAnswered(this.#parts.members.get(sender.name), sender)
    const longer = { ...ack, seen: from, ...(unreached && { unreached }) }
    const bytes = this.#parts.writer.weigh(longer) - this.#parts.writer.weigh(ack)
    const answer = spend(standing.allowance, bytes) ? longer : ack
    if (accused === undefined || !spend(standing.allowance, this.#parts.codec.encodeUpdate(accused).length)) return this.#parts.writer.bare(from, answer)
    this.#parts.writer.entries(from, answer, [accused], 1)
  }

  /** A `not-me` is small, but so is a ping between short names: a stranger gets it only within its allowance. */
  #deny(sequence: Sequence, from: Address, { isProven, allowance }: Standing): void {
    const notMe: Message = { kind: 'not-me', sequence }
    if (isProven || this.#parts.writer.weigh(notMe) <= allowance.bytes) this.#parts.writer.bare(from, notMe)
  }

  #onAck(packet: Packet, message: Extract<Message, { kind: 'ack' }>, from: Address, standing: Standing, now: Instant): void {
    const answerer = message.relayed ?? packet.sender
    if (this.#parts.relays.onAck(message.sequence, answerer, now)) return
    const { departure } = this
    if (departure?.answered(message.sequence, answerer)) return departure.duties(now)
    const { members, memberRules, detector, greetings, proofs, roster } = this.#parts
    if (message.relayed === undefined && roster.counterPings.onAck(message.sequence, answerer)) return
    if (message.relayed === undefined && roster.answered(message.sequence, answerer, now)) {
      if (message.counterPing !== undefined) this.#parts.writer.bare(from, { kind: 'ack', sequence: message.counterPing, relayed: undefined, digest: members.digest(now) })
      return
    }
    const proof = message.relayed === undefined ? proofs.answered(message.sequence, answerer, now) : undefined
    if (proof !== undefined) this.#proven(answerer, proof, from, standing.allowance, now)
    const isAnswer = proof !== undefined || detector.results.onAck(message.sequence, answerer, message.relayed === undefined ? undefined : packet.sender.name, now)
    this.#expected(isAnswer)
    if (!memberRules.announced || departure !== undefined) return
    if (isAnswer && message.relayed === undefined) {
      this.#parts.reach.acknowledged(message.unreached === true, now)
      this.#seenAt(message.seen, now, message.unreached ? members.member(packet.sender)?.shown?.address ?? from : undefined)
      this.#heard(message.seen, now)
    }
    // Behind address translation, or with several addresses, a member sends from another than its own. Its ack proves who it is.
    const member = isAnswer && message.relayed === undefined ? members.member(packet.sender) : undefined
    // One that nobody waits for can be made up, its digest too.
    if (isAnswer && (standing.isProven || member !== undefined)) greetings.compare(message.digest, member?.shown?.address ?? from, now)
  }

  #proven(life: Life, { updates: [own, ...others], askedAt, isKnownToOthers, tookMs }: Proof, from: Address, allowance: Allowance, now: Instant): void {
    const { members, memberRules, roster } = this.#parts
    const known = members.get(life.name)
    if (known !== undefined) onDirectAck(known)
    const ack: Ack = { address: own.claim.address, askedAt }
    roster.makeRoom(life, ack, now)
    this.#hear(own, from, allowance, now, !isKnownToOthers)
    const entry = members.get(life.name)
    if (entry?.shown?.instance === life.instance) {
      // Others may have said as much meanwhile, and then only its answer was missing.
      memberRules.answered(entry, now)
      roster.onAck(entry, ack, now)
      if (tookMs !== undefined) entry.roundTrip ??= withSample(undefined, tookMs)
    }
    for (const update of others) this.#hear(update, from, allowance, now, !isKnownToOthers)
  }

  #hear(update: Update, from: Address, allowance: Allowance, now: Instant, passOn = true): void {
    const { claim } = update
    this.#parts.watch?.heard(claim, allowance.bytes === Infinity)
    // What lay in the buffer during an absence is not passed on.
    const reception = this.#parts.memberRules.take(update, now, passOn && !this.#parts.greetings.isBack(now))
    if (reception === 'stale') {
      const held = this.#parts.members.get(claim.name)
      if (held !== undefined && isWorthAnswering(claim, held.claim)) this.#answer(held, from, allowance, now)
    } else if (reception === 'refuted') {
      this.#parts.gossip.onRefuted()
      const self = this.#parts.members.get(claim.name)
      if (self !== undefined) this.#answer(self, from, allowance, now)
    } else if (reception === 'moved') this.#tellItself(claim, this.#parts.members.get(claim.name)?.wasAt, now)
    else this.#follow(reception, claim, now)
    if (update.refused && claim.state === 'suspect') this.#parts.detector.results.onReportedRefusal(claim.name, now)
  }

  /** Whom this member asks because of a claim. */
  #follow(reception: Reception, claim: Claim, now: Instant): void {
    if (reception === 'ask') this.#parts.detector.doubt(claim.name)
    else if (reception === 'namesake') this.#parts.detector.conflict.onClaim(claim, now)
    else if (reception === 'ended') this.#tellItself(claim, this.#parts.members.get(claim.name)?.shown?.address, now)
    else if (reception === 'suspicion' || reception === 'unanswered') {
      const { members, memberRules, detector, settings } = this.#parts
      const entry = members.get(claim.name)
      if (entry === undefined) return
      // After a partition there may be too many to ask them all at once. Then the others are believed, and the roster paces the probes.
      if (reception === 'unanswered') return detector.probeAsWitness(entry, now) ? undefined : memberRules.answered(entry, now)
      detector.search.onSuspicion(now)
      if (memberRules.observes || !isWitness(members, claim, settings.rules.witnesses)) return
      detector.probeAsWitness(entry, now)
    }
  }

  /**
   * A few tell a member, where it was, that it is said to have left or to be elsewhere. If its process runs there after all, it refutes that at
   * once. Nobody else would ask it: those that left are not asked, and others only where they are said to be. An observer always does, as
   * nobody else may have heard the same. Chance chooses the few: whoever makes a claim up chooses its incarnation, and so its witnesses.
   */
  #tellItself(claim: Claim, address: Address | undefined, now: Instant): void {
    const { members, settings, gossip, memberRules, random } = this.#parts
    const isChosen = fraction(random) * members.size < settings.rules.witnesses
    if (address === undefined || !(memberRules.observes || isChosen)) return
    gossip.tellItself(claim.name, address, now)
  }

  #answer(entry: Entry, to: Address, allowance: Allowance, now: Instant): void {
    const isSelf = entry.name === this.#self.name
    if (isSelf ? !this.#parts.memberRules.announced : this.#parts.greetings.isBack(now)) return
    if (allowance.bytes < Infinity) {
      const bytes = this.#parts.writer.weigh({ kind: 'gossip' }) + this.#parts.codec.encodeUpdate(entry).length
      if (!spend(allowance, bytes)) return
    }
    this.#parts.gossip.answer(to, entry.name)
  }

  /** Takes what an exchange about lists brought, as one batch. With `teaches`, its source is told what it lacks. */
  list({ updates, lacking }: Findings, source: Source, options: { readonly passOn: boolean; readonly teaches: boolean }, now: Instant): void {
    const { memberRules, gossip, proofs, codec } = this.#parts
    const from = source.address
    const named = this.#parts.members.get(source.name)
    const teller = named?.shown !== undefined && named.verdict !== 'gone' && sameAddress(named.shown.address, from) ? named : undefined
    const origin: ListOrigin = { name: source.name, address: from, isTrusted: !options.passOn }
    for (const update of updates) {
      const { claim } = update
      const decision = this.#admission.decide(claim, teller, now, origin)
      if (decision === 'reject') continue
      if (decision === 'validate-source') {
        // The whole list counts towards the amplification limit.
        const bytes = updates.reduce((sum, each) => sum + codec.encodeUpdate(each).length, 0)
        const allowance = { bytes, questions: bytes }
        proofs.ask(update, allowance, now)
        proofs.heardFrom(claim, [], allowance, now)
        continue
      }
      const isAhead = decision === 'validate-ahead'
      const isKnownToOthers = decision === 'accept-unreached' || !options.passOn || updates.length > PASSED_ON_LIMIT
      if (decision === 'validate' || isAhead) {
        proofs.ask(update, this.#worthOf(update), now, { isAhead, isKnownToOthers, isPaidAlone: true })
        continue
      }
      const reception = memberRules.take(update, now, !isKnownToOthers)
      if (reception !== 'stale') this.#follow(reception, claim, now)
      else if (options.teaches) gossip.answer(from, claim.name)
    }
    // A member does not tell of members that it suspects. An observer does: the source's answer shows it how they ended.
    if (options.teaches) for (const { name, verdict } of lacking) if (verdict === 'alive' || memberRules.observes) gossip.answer(from, name)
  }
}

/** What is known of a packet's sender. */
interface Standing {
  /** The sender claims to be a life that is a member here, and sends from that member's address. */
  readonly isProven: boolean
  readonly allowance: Allowance
  /** The bytes of its packet. */
  readonly size: number
}

/** Takes so many bytes from what may still be sent in answer; false if there are not that many left. */
function spend(allowance: Allowance, bytes: number): boolean {
  if (bytes > allowance.bytes) return false
  allowance.bytes -= bytes
  return true
}

/** Whether that life was asked in vain where it says it is, though it is not said to have failed: that would explain it. */
function hasNeverAnswered(entry: Entry | undefined, { instance }: Life): boolean {
  if (entry?.silentAt === undefined || entry.shown?.instance !== instance) return false
  return (entry.verdict !== 'gone' || lacksOnlyAnswer(entry)) && sameAddress(entry.silentAt, entry.shown.address)
}

function holdsAsGone(entry: Entry, life: Life): boolean {
  return entry.verdict === 'gone' && entry.claim.instance === life.instance && entry.claim.incarnation >= life.incarnation
}

/**
 * Within one incarnation, `suspect` overtakes `alive` all the time: a sender that is behind by that alone catches up by itself.
 */
function isWorthAnswering(heard: Claim, held: Claim): boolean {
  if (heard.incarnation !== held.incarnation || heard.instance !== held.instance) return true
  return saysLiving(heard) && !saysLiving(held)
}
