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
import { type Allowance, promptMs, type Proof } from './detection/proof-of-life.ts'
import type { Relays } from './detection/relays.ts'
import { withSample } from './detection/round-trip.ts'
import { isWitness } from './detection/targets.ts'
import type { Departure } from './gossip/departure.ts'
import type { Recipient } from './gossip/introduction-run.ts'
import { isIntroduction, peersMissed } from './gossip/introduction.ts'
import type { Layers } from './layers.ts'
import type { ListServer, Service } from './lists/list-server.ts'
import { bytesOf, type Findings, type Source } from './lists/session.ts'
import { Admission, type ListOrigin } from './members/admission.ts'
import { saysLiving } from './members/precedence.ts'
import { type Ack, onDirectAck } from './members/reachability.ts'
import type { Roster } from './members/roster.ts'
import { type Forwarding, isRoutine, lacksOnlyAnswer, type Reception } from './members/rules.ts'
import type { Entry, StateWatch } from './members/table.ts'
import type { Outbox } from './outbox.ts'
import { type AckMessage, Responder, type ResponderParts, type Standing } from './responder.ts'
import { lingerMs } from './settings/formulas.ts'
import type { Settings } from './settings/settings.ts'
import { fraction, type Random } from './tools/random.ts'
import {
  type Address, AMPLIFICATION, type Claim, type Instant, type Life, type Message, type Nonce, type Packet, sameAddress, saysEnded, type Update,
} from './types.ts'

/** If one list brings more records than this, they are not gossiped on: the others have lists too. */
export const PASSED_ON_LIMIT = 32

/** Milliseconds for which a member that has exited is still heard, from its notice or its latest datagram. One that leaves may linger. */
export const LAST_WORDS_MS = 1000

export interface IncomingParts extends ResponderParts {
  readonly settings: Settings
  readonly roster: Roster
  readonly relays: Relays
  readonly listServer: ListServer
  readonly layers: Layers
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
  readonly #responder: Responder
  /** Of members that have left: when their latest datagram for a layer arrived. */
  readonly #lastWordsAt = new WeakMap<Claim, Instant>()

  constructor(parts: IncomingParts, now: Instant) {
    this.#parts = parts
    this.#responder = new Responder(parts)
    this.#admission = new Admission(parts, now)
  }

  get #self(): Claim {
    return this.#parts.memberRules.self
  }

  /** Takes a packet of `size` bytes that came from an address, which its sender may have made up. */
  packet(packet: Packet, from: Address, size: number, now: Instant): void {
    const { members, memberRules, proofs, introductions } = this.#parts
    const { sender, message } = packet
    if (sender.instance === this.#self.instance) return this.#withOwnInstance(packet, from, now)
    const entry = members.get(sender.name)
    const member = members.member(sender)
    const isProven = member !== undefined && packet.isLate !== true && sameAddress((member.shown as Claim).address, from)
    // The ack to a stranger's ping, or the challenge to its hello, comes on top: at most as many bytes as the packet has.
    const answered = message.kind === 'ping' || message.kind === 'hello' ? 1 : 0
    const allowance: Allowance = { bytes: isProven ? Infinity : (AMPLIFICATION - answered) * size, questions: size }
    const isAccused = packet.updates.some(({ claim }) => this.#isOwnRemoval(claim))
    const standing: Standing = { isProven, allowance, size, isIntroduction: isIntroduction(packet), isAccused }
    const introduced = message.kind === 'ack' && packet.isLate !== true ? introductions.find(message.sequence, message.relayed ?? sender) : undefined
    // What the sender says of itself in an introduction, or in the ack to one, it tells the others too.
    const missed = standing.isIntroduction && member !== undefined ? peersMissed(packet, members.peers.length) : 0
    const isFirstHand = introduced !== undefined || (standing.isIntroduction && missed === 0)
    const isAtHome = packet.isLate !== true && entry?.shown?.instance === sender.instance && sameAddress(entry.shown.address, from)
    const gone = entry !== undefined && holdsAsGone(entry, sender) ? entry : undefined
    if (entry?.verdict === 'gone' && entry.claim.instance === sender.instance && entry.claim.state !== 'left') this.#parts.reach.heardFailedPeer(now)
    if (gone !== undefined && lacksOnlyAnswer(gone)) this.#askBack(gone, message, allowance, now)
    else if (gone !== undefined && !(isFirstHand && packet.updates[0]?.claim.state === 'left')) this.#responder.correct(gone, from, allowance, now)
    // The claims of a page wait until the list is whole. Those of a sender held as gone count only about itself and about this
    // member: otherwise two that hold each other as gone would accuse each other for ever, and neither would refute.
    const heard = message.kind === 'page' || message.kind === 'compared' || this.#isMeantForAnother(message, isProven) ? [] : packet.updates
    const unproven: Update[] = []
    for (const update of heard) {
      // A copy of a listed member renews its instance ID once it sees the listed claim (N6).
      if (!isProven && member !== undefined && areCopies(update.claim, member.claim)) this.#responder.correct(member, from, allowance, now)
      if (memberRules.isRepeated(update)) continue
      const { name } = update.claim
      if (gone !== undefined && name !== sender.name && name !== this.#self.name) continue
      const decision = this.#admission.decide(update.claim, isProven ? member : undefined, now)
      if (decision === 'reject') continue
      const isAhead = decision === 'validate-ahead'
      const isOwnWord = name === sender.name
      if (isAtHome && this.#isOwnRemoval(update.claim) && introductions.mayRefuteTo(entry, now)) this.#refuteRemoval(update, entry, standing, now)
      else if (decision === 'accept') this.#hear(update, from, allowance, now, isFirstHand && isOwnWord ? 'piggyback' : this.#forwardingOf(update, message))
      else if (isOwnWord) {
        // Before it is asked again where it has not answered: what it has sent pays for only one of the two.
        this.#greetWhereSeen(update.claim, from, allowance, now)
        const isPingedOtherwise = isFirstHand && sameAddress(update.claim.address, from)
        // Pings that go back to the packet's source count as replies (A1).
        if (isPingedOtherwise) allowance.questions = allowance.bytes
        proofs.ask(update, allowance, now, { isAhead, isItsWord: true, isIntroduced: isFirstHand, isPingedOtherwise })
      } else if (isProven && !isAhead && message.kind === 'gossip' && message.target === undefined && introductions.takesReferrals(now)) {
        introductions.onReferral(update, this.#worthOf(update).bytes, now)
      } else if (isProven) proofs.ask(update, this.#worthOf(update), now, { isAhead, isPaidAlone: true })
      else if (!isAhead) unproven.push(update)
    }
    // The ack to an introduction is paid for first.
    if (standing.isIntroduction) this.#act(packet, from, standing, now)
    // Whom a stranger speaks of need not be asked if the stranger itself is: once it has answered, it is a member.
    if (!isProven && !proofs.heardFrom(sender, unproven, allowance, now)) for (const update of unproven) proofs.ask(update, allowance, now)
    if (introduced !== undefined) this.#onIntroductionAck(introduced, packet, from, standing, now)
    else if (!standing.isIntroduction) this.#act(packet, from, standing, now)
    if (member === undefined || packet.isLate === true) return
    if (!member.isWithheld) this.#parts.layers.onPacket(sender.name, now, packet.message)
    if (packet.message.kind === 'stream') this.#parts.detector.onData(sender, now)
  }

  #isOwnRemoval({ state, name, instance }: Claim): boolean {
    return state === 'failed' && instance === this.#self.instance && name === this.#self.name
  }

  /** By introductions, since a member that has returned must be validated again (G7). */
  #refuteRemoval(update: Update, accuser: Entry, { allowance, isIntroduction: isAckedWithClaim }: Standing, now: Instant): void {
    const { members, memberRules, introductions } = this.#parts
    this.#parts.watch?.heard(update.claim, allowance.bytes === Infinity)
    const isRefuted = memberRules.take(update, now, 'piggyback') === 'refuted'
    if (isRefuted && accuser.verdict !== 'gone') introductions.onRefutedRemoval(accuser, now)
    if (isAckedWithClaim || (accuser.verdict === 'gone' && introductions.onMutualRemoval(accuser, allowance, now))) return
    this.#responder.correct(members.get(members.self) as Entry, (accuser.shown as Claim).address, allowance, now)
  }

  /** A new incarnation alone is gossiped on only if it came by gossip. After a partition, every member has one. */
  #forwardingOf({ claim }: Update, message: Message): Forwarding {
    const isGossipRound = message.kind === 'gossip' && message.target !== undefined
    return isGossipRound || !isRoutine(claim, this.#parts.members.get(claim.name)) || 'piggyback'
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
        return this.#responder.onPing(sender, message, from, standing, now)
      case 'ack':
        return this.#onAck(packet, message, from, standing, now)
      case 'nack':
        return this.#expected(this.#parts.detector.results.onNack(message.sequence, now))
      case 'ping-req':
        return this.#parts.relays.onPingReq(sender.name, message, from, standing.allowance.bytes, now)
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

  #onAck(packet: Packet, message: AckMessage, from: Address, standing: Standing, now: Instant): void {
    const answerer = message.relayed ?? packet.sender
    if (this.#parts.relays.onAck(message.sequence, answerer, now)) return
    const { departure } = this
    if (departure?.answered(message.sequence, answerer, now)) return departure.duties(now)
    const { members, memberRules, detector, greetings, proofs, roster } = this.#parts
    const isListed = message.relayed === undefined && roster.answered(message.sequence, answerer, now)
    // A distant or busy member acks an introduction after its run has ended.
    if (isListed || standing.isProven) this.#responder.ackCounterPing(message, from, now)
    if (isListed) return
    const proof = message.relayed === undefined ? proofs.answered(message.sequence, answerer, now) : undefined
    if (proof !== undefined) this.#proven(answerer, proof, from, standing.allowance, now)
    const isAnswer = proof !== undefined || detector.results.onAck(message.sequence, answerer, message.relayed === undefined ? undefined : packet.sender.name, now)
    this.#expected(isAnswer)
    if (!memberRules.announced || departure !== undefined) return
    if (isAnswer && message.relayed === undefined) this.#learnReach(message, packet.sender, from, now)
    // Behind address translation, or with several addresses, a member sends from another than its own. Its ack proves who it is.
    const member = isAnswer && message.relayed === undefined ? members.member(packet.sender) : undefined
    if (member !== undefined && proof?.isIntroduced) this.#parts.introductions.onNewcomer(member, message.digest, now)
    // One that nobody waits for can be made up, its digest too.
    // All members validate a newcomer, and must not all repair with it. It compares its list by itself.
    if (isAnswer && !proof?.isIntroduced && (standing.isProven || member !== undefined)) greetings.compare(message.digest, member?.shown?.address ?? from, now)
  }

  /** A direct ack shows how its sender sees this member. */
  #learnReach({ seen, unreached }: AckMessage, sender: Life, from: Address, now: Instant): void {
    this.#parts.reach.acknowledged(unreached === true, now)
    this.#seenAt(seen, now, unreached ? this.#parts.members.member(sender)?.shown?.address ?? from : undefined)
    this.#heard(seen, now)
  }

  /** It validates the address that was pinged. A counter-ping shows that the peer reaches this member's, as a ping would. */
  #onIntroductionAck(recipient: Recipient, { sender, message }: Packet, from: Address, { allowance, size }: Standing, now: Instant): void {
    const { introductions, proofs, reach, members, settings } = this.#parts
    const ack = message as AckMessage
    if (ack.relayed !== undefined) return introductions.onAck(recipient, ack.sequence, undefined, now)
    const { claim: { address }, unvalidated, firstSentAt: askedAt } = recipient
    const listed = unvalidated && { updates: [unvalidated] as const, askedAt, isKnownToOthers: true, isIntroduced: false, tookMs: undefined }
    const proof = proofs.confirm(sender, address, askedAt) ?? listed
    if (proof !== undefined) this.#proven(sender, proof, from, allowance, now)
    const entry = proof === undefined ? this.#confirmRunning(sender, { address, askedAt }, now) : members.member(sender)
    // A late ack shows a busy peer or socket rather than the path.
    const isPrompt = ack.sequence === recipient.sequence && now - askedAt <= promptMs(settings)
    if (entry !== undefined && isPrompt) entry.roundTrip ??= withSample(undefined, now - askedAt)
    this.#parts.detector.onIntroductionAck(sender.name)
    this.#responder.ackCounterPing(ack, from, now)
    if (ack.counterPing !== undefined) reach.asked(now)
    if (this.departure === undefined) this.#learnReach(ack, sender, from, now)
    introductions.onAck(recipient, ack.sequence, size, now)
  }

  /** Returns the entry, if it shows that instance. */
  #confirmRunning(life: Life, ack: Ack, now: Instant): Entry | undefined {
    const { members, memberRules, roster } = this.#parts
    const entry = members.get(life.name)
    if (entry?.shown?.instance !== life.instance) return undefined
    onDirectAck(entry)
    memberRules.answered(entry, now)
    roster.onAck(entry, ack, now)
    return entry
  }

  #proven(life: Life, { updates: [own, ...others], askedAt, isKnownToOthers, isIntroduced, isOwedClaim, tookMs }: Proof, from: Address, allowance: Allowance, now: Instant): void {
    const { members, roster } = this.#parts
    const known = members.get(life.name)
    if (known !== undefined) onDirectAck(known)
    const ack: Ack = { address: own.claim.address, askedAt }
    roster.makeRoom(life, ack, now)
    this.#hear(own, from, allowance, now, isIntroduced ? 'piggyback' : !isKnownToOthers)
    // Others may have said as much meanwhile, and then only its answer was missing.
    const entry = this.#confirmRunning(life, ack, now)
    if (entry !== undefined && tookMs !== undefined) entry.roundTrip ??= withSample(undefined, tookMs)
    if (entry !== undefined && isOwedClaim) this.#parts.introductions.onClaimOwed(entry, now)
    for (const update of others) this.#hear(update, from, allowance, now, !isKnownToOthers)
  }

  #hear(update: Update, from: Address, allowance: Allowance, now: Instant, passOn: Forwarding = true): void {
    const { claim } = update
    this.#parts.watch?.heard(claim, allowance.bytes === Infinity)
    // What lay in the buffer during an absence is not passed on.
    const reception = this.#parts.memberRules.take(update, now, !this.#parts.greetings.isBack(now) && passOn)
    if (reception === 'stale') {
      const held = this.#parts.members.get(claim.name)
      if (held !== undefined && isWorthAnswering(claim, held.claim)) this.#responder.correct(held, from, allowance, now)
    } else if (reception === 'refuted') {
      this.#parts.gossip.onRefuted()
      const self = this.#parts.members.get(claim.name)
      if (self !== undefined) this.#responder.correct(self, from, allowance, now)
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

  /** Takes what an exchange about lists brought, as one batch. With `teaches`, its source is told what it lacks. */
  list({ updates, lacking }: Findings, source: Source, options: { readonly passOn: boolean; readonly teaches: boolean }, now: Instant): void {
    const { memberRules, gossip, proofs, codec, introductions } = this.#parts
    const from = source.address
    const named = this.#parts.members.get(source.name)
    const teller = named?.shown !== undefined && named.verdict !== 'gone' && sameAddress(named.shown.address, from) ? named : undefined
    const isNewcomer = teller !== undefined && introductions.takesDiscoveriesFrom(from, now)
    const discovered: Update[] = []
    const origin: ListOrigin = { name: source.name, address: from, isTrusted: !options.passOn }
    for (const update of updates) {
      const { claim } = update
      const decision = this.#admission.decide(claim, teller, now, origin)
      if (decision === 'reject') continue
      if (decision === 'validate-source') {
        // The whole list counts towards the amplification limit.
        const bytes = bytesOf(updates, codec)
        const allowance = { bytes, questions: bytes }
        proofs.ask(update, allowance, now)
        proofs.heardFrom(claim, [], allowance, now)
        continue
      }
      const isAhead = decision === 'validate-ahead'
      const isKnownToOthers = decision === 'accept-unreached' || !options.passOn || updates.length > PASSED_ON_LIMIT
      if (decision === 'validate' && isNewcomer) {
        discovered.push(update)
        continue
      }
      if (decision === 'validate' || isAhead) {
        proofs.ask(update, this.#worthOf(update), now, { isAhead, isKnownToOthers, isPaidAlone: true })
        continue
      }
      const reception = memberRules.take(update, now, !isKnownToOthers && !isRoutine(claim, this.#parts.members.get(claim.name)))
      if (reception !== 'stale') this.#follow(reception, claim, now)
      else if (options.teaches) gossip.answer(from, claim.name)
    }
    const credit = AMPLIFICATION * bytesOf(discovered, codec)
    if (credit > 0) introductions.onDiscovered({ source: from, roundTripMs: source.roundTripMs, unvalidated: discovered, credit }, now)
    // A member does not tell of members that it suspects. An observer does: the source's answer shows it how they ended.
    // One that has not acked an introduction may have just left.
    const told = options.teaches ? lacking : lacking.filter(({ claim }) => introductions.awaits(claim))
    for (const { name, verdict } of told) if (verdict === 'alive' || memberRules.observes) gossip.answer(from, name)
  }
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
