/**
 * Decides who is a member: every claim comes in here, and every event about others goes from here to the roster (roster.ts).
 *
 * What a claim does if it overrules the one held (precedence.ts):
 *
 * | verdict here | alive                | suspect                                   | failed                | left         |
 * |--------------|----------------------|-------------------------------------------|-----------------------|--------------|
 * | unknown      | join                 | join, suspect                             | stored                | stored       |
 * | gone         | join                 | join, suspect                             | stored                | stored       |
 * | alive        | update if it differs | suspect                                   | asked next            | leave `left` |
 * | suspect      | recover              | suspicion begins anew (newer incarnation) | deadline: the minimum | leave `left` |
 *
 * A `left` that says that the process ended without leaving (departure.ts) is leave `failed`.
 *
 * A life that came back because others said so, and failed again without ever having answered this member, stays gone until it does.
 * Otherwise a member that has no way to it would see it join and fail for ever. The first time others are believed, as partitions
 * heal sooner so: three parts of 24 members, at 5 % loss, in 1.5 s instead of 1.8.
 *
 * Another life of a name that is a member is leave `replaced`, then join unless that life has ended already. It is an update if the
 * process is the same, and has only drawn a new instance.
 */
import type { Counters } from '../counters.ts'
import type { LocalHealth } from '../detection/local-health.ts'
import type { Reach } from '../detection/reach.ts'
import type { Rotation } from '../detection/targets.ts'
import type { GossipQueue } from '../gossip/queue.ts'
import type { LeaveReason, Outbox, PeerEvent } from '../outbox.ts'
import type { Budget } from '../overload/budget.ts'
import { updateSends } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import { TokenBucket } from '../tools/bucket.ts'
import {
  type Address, type Claim, type ClaimState, type Incarnation, INCARNATION_LIMIT, type Instance, type Instant, later, LEAVING_BIT, type Life, sameAddress, saysBusy, saysEnded, saysLeaving, startOf, type Update,
} from '../types.ts'
import { compareClaims, namesakeRule, sameContents, saysLiving } from './precedence.ts'
import { onAck, onLivingClaim, onProbeFailed, onRemoved, resetBackoff } from './reachability.ts'
import type { Accusation, Suspicions } from './suspicion.ts'
import type { Entry, MemberTable, Suspicion } from './table.ts'

/** What became of a claim that was heard, and what the caller should do about it. */
export type Reception =
  /** It overrules what was held, or confirms a suspicion. */
  | 'news'
  /** News, and a member is said to be elsewhere than it was: tell it there, in case that is not so. */
  | 'moved'
  /** It changed nothing. */
  | 'known'
  /** What is held overrules it: tell its sender. */
  | 'stale'
  /** `failed` about a member that is alive here: ask that member. */
  | 'ask'
  /** It accused this member, which has refuted it: tell its sender. */
  | 'refuted'
  /** News, and the first suspicion of that incarnation. */
  | 'suspicion'
  /** News, and it stays gone until it has answered: ask it. */
  | 'unanswered'
  /** Another living process claims this member's own name from another address: ask that process. */
  | 'namesake'
  /** News, and a member is said to have left: tell that member, in case it runs. */
  | 'ended'

/** Whether news is gossiped, kept to this member, or only piggybacked because its subject delivers it (G7). */
export type Forwarding = boolean | 'piggyback'

/** A suspected member to ask before anybody declares it failed. */
export interface Question {
  readonly entry: Entry
  readonly cause: 'last' | 'witness'
}

/**
 * The most members there can be. Far more than is sensible for one list, and fewer than the made-up names (about half a kilobyte
 * each) that would exhaust the memory of a process.
 */
export const MOST_MEMBERS = 50_000

/**
 * Probe intervals after which a member is no newcomer any more. One that took the name of another has heard of it by then: the other
 * learns of the loss by its next probe, and the newcomer of the answer by its own.
 */
export const KNOWN_AFTER = 3

/**
 * A member that hears of a clone of itself draws a new instance at most so often at once, and then once in so many probe intervals:
 * each must be asked by all others, and anybody can make up clones. Of real ones, each has to do so once.
 */
export const RENEWALS_AT_ONCE = 2
export const RENEWED_AGAIN_AFTER = 100

/**
 * So often in a row a member may leave this one's questions unanswered, helpers included, and still end a suspicion by its word. One whose
 * address has stopped working can still send: without this it was suspected and refuted that 25 times a minute, for ever.
 */
export const BELIEVED_UNHEARD = 10

/**
 * A member that takes its name from a life elsewhere goes at least so far above that one. The other may run, and each refutation and all
 * new metadata bring it one higher. When one more was enough, two processes of one name that told new metadata each second replaced each
 * other 200 times in ten minutes. Incarnations begin as clock times in milliseconds, so a process that starts a second later is above it.
 */
const ABOVE_ANOTHER = 1000

/** Layers repair what a member missed in a shorter partition. After a longer one it is warned. */
export const LONG_PARTITION_MS = 120_000

/** Probe intervals for which the suspicion of a peer can explain that this peer has removed this member. */
const SUSPICION_EXPLAINS_FOR = 20

export interface MemberRulesParts {
  readonly members: MemberTable
  readonly rotation: Rotation<Entry>
  readonly suspicions: Suspicions
  readonly heal: { onReturn(entry: Entry, lostAt: Instant, now: Instant): void }
  readonly budget: Budget
  readonly queue: GossipQueue
  readonly outbox: Outbox
  readonly roster: { tell(event: PeerEvent, now: Instant, suspicion?: Suspicion): void; fill(now: Instant): void }
  readonly counters: Counters
  readonly settings: Settings
  readonly health: LocalHealth
  readonly reach: Reach
  readonly absences: { suspendBeforeRemovalMs(now: Instant): number }
  /** This member sees the list without being on it, and tells others nothing. */
  readonly observes: boolean
  /** Draws a new instance for this member. */
  readonly newInstance: () => Instance
}

export class MemberRules {
  readonly #parts: MemberRulesParts
  #self: Claim
  /** When others were first told of this member, which is once its name is settled. */
  #announcedAt: Instant | undefined
  readonly #renewals: TokenBucket
  /** The instances that this process had before. Bound: {@link RENEWALS_AT_ONCE}, the latest ones, as nobody speaks to older ones any more. */
  #former: readonly Instance[] = []
  /** As which incarnation this life was last found failed. */
  #removedAs = -1
  /** The latest such incarnation that the user was warned of. */
  #warnedAs = -1
  /** When the latest suspicion of a peer began. */
  #suspectedAt = -Infinity
  /** See {@link MemberRules.onUnknownToPeers}. */
  readonly #unknownToPeers = new WeakSet<Entry>()

  constructor(parts: MemberRulesParts, self: Claim, now: Instant) {
    this.#parts = parts
    this.#renewals = new TokenBucket(1000 / (RENEWED_AGAIN_AFTER * parts.settings.probeIntervalMs), RENEWALS_AT_ONCE, now)
    this.#self = self
    if (!parts.observes) parts.members.setVerdict(parts.members.hold(firstHand(self), now), 'alive')
  }

  get self(): Claim {
    return this.#self
  }

  get observes(): boolean {
    return this.#parts.observes
  }

  /** Whether this process speaks as that instance, or did before a renewal: what was asked then can still be answered. */
  isOwn(instance: Instance): boolean {
    return instance === this.#self.instance || this.#former.includes(instance)
  }

  /** Whether the claim is that of another running process with this member's name. */
  isRival(claim: Claim): boolean {
    return claim.name === this.#parts.members.self && namesakeRule(this.#self, claim) === 'ask'
  }

  get announced(): boolean {
    return this.#announcedAt !== undefined
  }

  /** False before the join, after a leave, and for an observer. */
  get isMember(): boolean {
    return this.announced && !this.observes && this.#self.state !== 'left'
  }

  /** The highest incarnation at which this member is known to have been removed. */
  get removedAs(): number {
    return this.#removedAs
  }

  /** Whether others have known it for {@link KNOWN_AFTER}. */
  isKnown(now: Instant): boolean {
    return this.#announcedAt !== undefined && now - this.#announcedAt >= KNOWN_AFTER * this.#parts.settings.probeIntervalMs
  }

  get #isFull(): boolean {
    return this.#parts.members.size >= MOST_MEMBERS
  }

  /** Whether it says of another member just what was taken in before. Nine of ten updates do, and no rule need look at those. */
  isRepeated({ claim, accuser, refused }: Update): boolean {
    const { members } = this.#parts
    const held = members.get(claim.name)
    if (held === undefined || refused || claim.name === members.self || compareClaims(claim, held.claim) !== 0) return false
    return accuser === held.accuser || accuser === undefined || held.suspicion?.accusers.includes(accuser) === true
  }

  /** Takes in a claim. With `passOn` false news is kept but not gossiped: it came from a list that others have too. */
  take(update: Update, now: Instant, passOn: Forwarding): Reception {
    const { claim } = update
    if (claim.name === this.#parts.members.self) return this.#takeAboutSelf(claim, now, passOn === 'piggyback')
    const held = this.#parts.members.get(claim.name)
    if (update.refused && held?.suspicion !== undefined && isSameIncarnation(claim, held.claim)) held.suspicion.wasRefused = true
    const order = held === undefined ? 1 : compareClaims(claim, held.claim)
    if (held !== undefined && order === 0) return this.#confirm(held, update, now)
    if (order < 0) return 'stale'
    if ((held === undefined || held.verdict === 'gone') && saysLiving(claim) && this.#isFull) {
      this.#parts.counters.surplusNames++
      this.#parts.outbox.tell({ type: 'limit', limit: 'members', most: MOST_MEMBERS })
      return 'known'
    }
    const refutes = held?.claim.state === 'suspect' && held.claim.instance === claim.instance
    const entry = this.#parts.members.hold(update, now)
    // The end of a member never shown here is kept but not passed on: otherwise made-up names would crowd out real news.
    if (!passOn || (held?.shown === undefined && !saysLiving(claim))) this.#parts.queue.remove(claim.name)
    else if (passOn === 'piggyback' && !(refutes && claim.state === 'alive')) this.#piggyback(update, now)
    else this.#pass(update, now, refutes)
    switch (claim.state) {
      case 'alive':
      case 'suspect':
        return this.#takeLiving(entry, update, now)
      case 'failed':
        return this.#takeFailed(entry, now)
      case 'left': {
        const wasMember = entry.verdict !== 'gone'
        this.#remove(entry, entry.shown?.instance !== claim.instance ? 'replaced' : saysEnded(claim) ? 'failed' : 'left', now)
        return wasMember ? 'ended' : 'news'
      }
      default:
        return claim.state satisfies never
    }
  }

  /** Takes in the claims of all members before any other. They have this one's, so nobody is left to tell. */
  takeAll(claims: readonly Claim[], now: Instant): void {
    const { members, rotation, roster } = this.#parts
    this.#announcedAt = now
    members.fill(claims, now)
    rotation.addAll(members.peers)
    roster.fill(now)
  }

  /**
   * This member's own probe failed, helpers included, or the address refused. Others are told, unless this member may be cut off. Returns
   * whether that began a suspicion or confirmed it; `confirmed` is left to the caller to tell those who may declare it.
   */
  suspect(entry: Entry, refused: boolean, now: Instant, { isTold = true }: { readonly isTold?: boolean } = {}): 'began' | 'confirmed' | 'known' {
    if (entry.verdict === 'gone') return 'known'
    const begins = entry.verdict === 'alive'
    const own: Accusation = { accuser: this.#self.name, refused }
    let confirms = false
    if (begins) {
      if (entry.claim.state === 'alive' && isTold) this.#announce({ claim: inState(entry.claim, 'suspect'), accuser: own.accuser, refused }, now)
      this.#beginSuspicion(entry, own, now)
      // Others have declared it failed already: nobody is left to confirm the suspicion.
      if (!saysLiving(entry.claim) || this.#unknownToPeers.has(entry)) this.#parts.suspicions.hurry(entry)
    } else if (entry.claim.state === 'suspect') {
      const confirmed = this.#parts.suspicions.confirm(entry, own)
      confirms = confirmed !== undefined && !this.#parts.observes
      if (confirms) this.#parts.members.accuse(entry, own)
      if (confirmed === 'to all') this.#passConfirmation({ claim: entry.claim, accuser: own.accuser, refused }, now)
    }
    if (entry.suspicion !== undefined) {
      entry.suspicion.ownProbeFailed = true
      entry.suspicion.wasRefused ||= refused
    }
    // Refusals can be forged, and a port may refuse for just a moment.
    if (!refused) onProbeFailed(entry)
    this.#parts.suspicions.settle(entry, now)
    if (begins) return 'began'
    return confirms ? 'confirmed' : 'known'
  }

  /**
   * The new list does not contain them, and after an absence it counts for more than this member's own. Each is suspected for the
   * minimum and asked. Others are not told: they may have forgotten it long ago.
   */
  suspectAllBut(listed: ReadonlySet<string>, now: Instant): void {
    for (const entry of this.#parts.members.peers) {
      if (listed.has(entry.name) || entry.verdict !== 'alive') continue
      this.#beginSuspicion(entry, { accuser: undefined, refused: false }, now)
      this.#parts.suspicions.hurry(entry)
      if (entry.suspicion !== undefined) entry.suspicion.ownProbeFailed = true
    }
  }

  /** A list lacks that member, so nobody may be left to confirm a suspicion. Until its next ack, one lasts only the minimum. */
  onUnknownToPeers(entry: Entry): void {
    this.#unknownToPeers.add(entry)
    this.#parts.suspicions.hurry(entry)
  }

  /**
   * That very life has answered. If nobody has been told of the suspicion, the answer ends it; otherwise only a refutation does,
   * but this member no longer declares it failed.
   */
  answered(entry: Entry, now: Instant): void {
    onAck(entry)
    this.#unknownToPeers.delete(entry)
    const isUnsaid = entry.claim.state === 'alive'
    if (lacksOnlyAnswer(entry) && !this.#isFull) {
      this.#showAgain(entry, 'join', now)
      // The way to others whose answer alone is missing may be open too.
      for (const other of this.#parts.members.failed.values()) if (lacksOnlyAnswer(other)) resetBackoff(other)
    }
    if (entry.suspicion === undefined) return
    if (isUnsaid) return this.#showAgain(entry, 'recover', now)
    entry.suspicion.ownProbeFailed = false
    entry.suspicion.wasRefused = false
    entry.suspicion.asked = false
    entry.suspicion.askedAnew = false
  }

  /** Nobody was told of the suspicion, so nobody will refute it: here an answer is enough. */
  #showAgain(entry: Entry, type: 'join' | 'recover', now: Instant): void {
    const { suspicions, members, rotation, roster } = this.#parts
    suspicions.end(entry)
    members.setVerdict(entry, 'alive')
    rotation.add(entry)
    if (type === 'join') roster.tell({ type, claim: entry.shown as Claim, returns: ++entry.returns }, now)
    else roster.tell({ type, claim: entry.shown as Claim }, now)
  }

  /** Declares failed the suspects whose deadline had passed at `due`. Returns those to ask instead. A last probe lasts `graceMs` longer. */
  judgeSuspects(due: Instant, now: Instant, graceMs = 0): readonly Question[] {
    const { suspicions, settings } = this.#parts
    const questions: Question[] = []
    for (let entry = suspicions.takeDue(due); entry !== undefined; entry = suspicions.takeDue(due)) {
      const { suspicion } = entry
      if (suspicion === undefined) continue
      // S7: nobody has declared it yet, so only a member whose own last question failed may.
      const mustAskItself = settings.rules.lastQuestion && saysLiving(entry.claim)
      if (mustAskItself && suspicion.ownProbeFailed && !suspicion.asked) {
        suspicions.ask(entry, later(now, settings.probeTimeoutMs + graceMs))
        questions.push({ entry, cause: 'last' })
      } else if (due < suspicion.deadline) {
        suspicions.goOn(entry)
      } else if (mustAskItself && !suspicion.ownProbeFailed) {
        if (suspicion.overdue) questions.push({ entry, cause: 'witness' })
        suspicions.wait(entry)
      } else {
        if (saysLiving(entry.claim)) this.#announce(firstHand(inState(entry.claim, 'failed')), now)
        this.#remove(entry, 'failed', now)
      }
    }
    return questions
  }

  /** The name is settled: from now on others are told of this member. */
  announceSelf(now: Instant, isIntroduced = false): void {
    if (this.announced) return
    this.#announcedAt = now
    if (isIntroduced) this.#piggyback(firstHand(this.#self), now)
    else this.#pass(firstHand(this.#self), now)
  }

  /**
   * Claims this member anew, with an incarnation above its own and above `overruled`. False if there is no higher incarnation,
   * which only a forged claim can cause: repeating the same one would convince nobody, and give it two contents.
   */
  raise(change: Partial<Pick<Claim, 'address' | 'metadata' | 'instance' | 'features' | 'keyReport'>>, overruled: Incarnation, now: Instant): boolean {
    const incarnation = (Math.max(this.#self.incarnation, overruled) + 1) as Incarnation
    if (incarnation > INCARNATION_LIMIT) return false
    const { name, instance, state, address, metadata, tail, features, keyReport } = { ...this.#self, ...change }
    this.#speak({ name, instance, incarnation, first: startOf(this.#self) as Incarnation, state, address, metadata, tail, features, keyReport }, now)
    return true
  }

  /** Claims this member anew, above what was said about its name. False as with {@link raise}. */
  overrule(claim: Claim, now: Instant): boolean {
    const isElsewhere = claim.instance !== this.#self.instance && !sameAddress(claim.address, this.#self.address)
    return this.raise({}, (claim.incarnation + (isElsewhere ? ABOVE_ANOTHER - 1 : 0)) as Incarnation, now)
  }

  /** This member has announced its own removal, so hearing of it from peers is no reason for a warning. */
  markRemoved(): void {
    this.#removedAs = this.#warnedAs = this.#self.incarnation
  }

  /** Claims that this member is leaving. False if no peer is to be told. It introduces that claim itself, so it is not gossiped. */
  markLeaving(now: Instant): boolean {
    const isToTell = this.raise({ features: (this.#self.features ?? 0) | LEAVING_BIT }, this.#self.incarnation, now) && this.announced && !this.observes
    if (isToTell) this.#piggyback(firstHand(this.#self), now)
    return isToTell
  }

  /** Claims that this member has left. No claim heard afterwards is refuted. */
  depart(now: Instant, leaveBits?: number): void {
    this.#speak({ ...inState(this.#self, 'left'), features: leaveBits }, now)
    if (this.announced) this.#piggyback(firstHand(this.#self), now)
  }

  #speak(claim: Claim, now: Instant): void {
    const update = firstHand(claim)
    this.#self = claim
    if (!this.#parts.observes) this.#parts.members.hold(update, now)
    if (this.announced) this.#pass(update, now)
    this.#parts.outbox.tell({ type: 'self', claim })
  }

  #takeAboutSelf(claim: Claim, now: Instant, isIntroduced: boolean): Reception {
    const order = compareClaims(claim, this.#self)
    if (this.#self.state === 'left') return 'known'
    this.#noticeRemoval(claim, now)
    const isClone = order >= 0 && namesakeRule(this.#self, claim) === 'renew'
    if (isClone && this.#renewals.take(now)) return this.#renewBeside(claim, now)
    if (order === 0 && !isClone) return 'known'
    // Before it is announced, a newcomer yields to any living holder, even one with a lower incarnation: that one was there
    // first.
    if ((order > 0 || !this.announced) && this.isRival(claim)) return 'namesake'
    if (order < 0) return 'stale'
    // An earlier change that is still being gossiped concerns all members.
    const isOnlyRefutation = !this.#parts.queue.has(claim.name)
    if (!this.overrule(claim, now)) return 'known'
    if (isIntroduced && isOnlyRefutation) this.#piggyback(firstHand(this.#self), now)
    this.#parts.counters.refutations++
    // A member that has to defend itself may well be too slow. A claim about another life does not suggest that.
    if (claim.instance === this.#self.instance && claim.state !== 'alive') this.#parts.health.refuted()
    return 'refuted'
  }

  /**
   * Told once for each time, also where this member has refuted the suspicion before it hears what came of it. Not if only a few others were away,
   * for a moment: they say so of all, and nobody has missed what is kept for him.
   */
  #noticeRemoval({ instance, incarnation, state }: Claim, now: Instant): void {
    if (saysLiving({ state }) || instance !== this.#self.instance || incarnation <= this.#removedAs) return
    this.#removedAs = incarnation
    if (!this.#mayHaveMissedMuch(now) && !this.#hasMissedNoPeer(now)) return
    this.warnOfRemoval(this.#parts.reach.silentMs(now) + this.#parts.absences.suspendBeforeRemovalMs(now))
  }

  /** Once for each removal. */
  warnOfRemoval(silentMs: number): void {
    if (this.#warnedAs !== this.#removedAs) this.#parts.outbox.tell({ type: 'removed', silentMs })
    this.#warnedAs = this.#removedAs
  }

  /** Then this member was the one that was away, even if both of its clocks stopped. */
  #hasMissedNoPeer(now: Instant): boolean {
    const { members, reach, settings } = this.#parts
    const hasSuspected = now - this.#suspectedAt < SUSPICION_EXPLAINS_FOR * settings.probeIntervalMs
    return members.failed.size === 0 && !hasSuspected && !reach.hasHeardFailedPeer(now)
  }

  /** Whether a removal of this member is worth a warning. */
  #mayHaveMissedMuch(now: Instant): boolean {
    const { members, reach } = this.#parts
    const [longestGone]: Iterable<Entry> = members.failed.values()
    const isApartForLong = longestGone !== undefined && now - longestGone.heldSince >= LONG_PARTITION_MS
    return reach.silentMs(now) > 0 || isApartForLong || members.failed.size >= members.size || !reach.wasAskedLately(now)
  }

  /** Two processes speak as one life: from now on a question reaches only the one it is for. */
  #renewBeside(clone: Claim, now: Instant): Reception {
    if (Math.max(this.#self.incarnation, clone.incarnation) >= INCARNATION_LIMIT) return 'known'
    this.#parts.counters.renewals++
    this.#parts.outbox.tell({ type: 'namesake', claim: clone })
    this.renew(clone.incarnation, now)
    return 'refuted'
  }

  /** This process draws a new instance, and speaks above `overruled`. */
  renew(overruled: Incarnation, now: Instant): void {
    const { instance } = this.#self
    this.#former = [instance, ...this.#former].slice(0, RENEWALS_AT_ONCE)
    this.raise({ instance: `${processOf(instance)}${this.#parts.newInstance().slice(PROCESS_DIGITS)}` as Instance }, overruled, now)
  }

  /** The same accusation by another accuser: if it counts, it is passed on as well. */
  #confirm(entry: Entry, update: Update, now: Instant): Reception {
    const confirmed = entry.verdict === 'suspect' ? this.#parts.suspicions.confirm(entry, update) : undefined
    if (confirmed === 'to all') this.#passConfirmation(update, now)
    return confirmed === undefined ? 'known' : 'news'
  }

  #takeLiving(entry: Entry, update: Update, now: Instant): Reception {
    const { roster, suspicions, members, rotation } = this.#parts
    const { claim } = update
    if (entry.verdict === 'gone' && entry.shown?.instance === claim.instance && isSilentAt(entry, claim.address)) {
      entry.shown = claim
      members.setVerdict(entry, 'gone')
      return 'unanswered'
    }
    const previous = entry.verdict === 'gone' ? undefined : entry.shown
    const wasSuspect = entry.verdict === 'suspect'
    const isRenewed = previous !== undefined && isSameProcess(previous, claim)
    const replaces = previous !== undefined && previous.instance !== claim.instance && !isRenewed
    const returns = entry.shown !== undefined && (previous === undefined || replaces)
    const isElsewhere = previous === undefined || !sameAddress(previous.address, claim.address)
    if (isElsewhere) entry.roundTrip = undefined
    onLivingClaim(entry, claim, isElsewhere || replaces)
    if (isElsewhere && previous !== undefined) entry.wasAt = previous.address
    entry.shown = claim
    if (wasSuspect && entry.reachability.missedProbes >= BELIEVED_UNHEARD) return this.#goOnSuspecting(entry, update, previous as Claim, now)
    if (returns) entry.returns++
    const { suspicion } = entry
    suspicions.end(entry)
    members.setVerdict(entry, 'alive')
    if (replaces) roster.tell({ type: 'leave', claim: previous, reason: 'replaced' }, now, suspicion)
    if (previous === undefined || replaces) {
      rotation.add(entry)
      // The roster withholds this event until the peer has acked, or is on this member's first list (V7).
      roster.tell({ type: 'join', claim, returns: entry.returns }, now)
    } else if (isRenewed || showsChange(previous, claim)) {
      roster.tell({ type: 'update', claim, returns: entry.returns }, now)
    }
    const { lostAt } = entry.reachability
    if (previous === undefined && lostAt !== undefined) this.#parts.heal.onReturn(entry, lostAt, now)
    const sameLifeSuspect = wasSuspect && !replaces
    if (sameLifeSuspect) suspicions.refutedAt = now
    if (claim.state === 'suspect') {
      this.#beginSuspicion(entry, update, now, sameLifeSuspect)
      return 'suspicion'
    }
    if (sameLifeSuspect) roster.tell({ type: 'recover', claim }, now)
    return isElsewhere && previous !== undefined ? 'moved' : 'news'
  }

  /** Only an answer ends this suspicion: see {@link BELIEVED_UNHEARD}. */
  #goOnSuspecting(entry: Entry, update: Update, previous: Claim, now: Instant): Reception {
    const { claim } = update
    if (claim.state === 'suspect') this.#parts.suspicions.confirm(entry, update)
    if (showsChange(previous, claim)) this.#parts.roster.tell({ type: 'update', claim, returns: entry.returns }, now)
    return 'news'
  }

  #takeFailed(entry: Entry, now: Instant): Reception {
    if (!this.#parts.settings.rules.ownSuspicion) this.#remove(entry, 'failed', now)
    else if (entry.verdict === 'alive') return 'ask'
    else if (entry.verdict === 'suspect') this.#parts.suspicions.hurry(entry)
    else this.#parts.members.setVerdict(entry, 'gone')
    return 'news'
  }

  #beginSuspicion(entry: Entry, accusation: Accusation, now: Instant, toldAlready = false): void {
    this.#parts.counters.suspicions++
    this.#suspectedAt = now
    this.#parts.suspicions.begin(entry, accusation, now)
    if (!toldAlready) this.#parts.roster.tell({ type: 'suspect', claim: entry.shown as Claim, accuser: accusation.accuser ?? this.#self.name }, now)
  }

  /** Tells others what this member found out. An observer keeps it to itself: the claims it holds are only what members say. */
  #announce(update: Update, now: Instant): void {
    if (this.#parts.observes) return
    this.#parts.members.hold(update, now)
    this.#pass(update, now)
  }

  /** `refutes`: another member has objected to its suspicion. */
  #pass(update: Update, now: Instant, refutes = false): void {
    const { observes, members, queue } = this.#parts
    if (observes) return
    const { claim } = update
    const isPatient = refutes || claim.state === 'suspect' || claim.state === 'failed'
    queue.add(update, now, { isPatient, isAwaited: claim.name === members.self })
  }

  /** By the time that it is first sent, the subject has delivered it itself (G7). */
  #piggyback(update: Update, now: Instant): void {
    const { observes, queue, settings, budget, members } = this.#parts
    queue.remove(update.claim.name)
    if (!observes) queue.piggyback.add(update, later(now, settings.requestTimeoutMs + budget.graceMs + members.size))
  }

  /** In a mass failure a second accusation only has to reach the few that missed the first, and half the sends do that. */
  #passConfirmation(update: Update, now: Instant): void {
    const { observes, members, suspicions, queue } = this.#parts
    const skippedSends = suspicions.areMany && !update.refused ? Math.ceil(updateSends(members.size) / 2) : 0
    if (!observes) queue.add(update, now, { isPatient: true, skippedSends })
  }

  #remove(entry: Entry, reason: LeaveReason, now: Instant): void {
    const { suspicions, members, rotation, roster } = this.#parts
    const wasMember = entry.verdict !== 'gone'
    // An observer that finds out by itself holds no claim about it.
    entry.heldSince = now
    if (wasMember) onRemoved(entry, now)
    const { suspicion } = entry
    suspicions.end(entry)
    members.setVerdict(entry, 'gone')
    rotation.remove(entry)
    if (wasMember && suspicion === undefined) suspicions.recount()
    if (wasMember) roster.tell({ type: 'leave', claim: entry.shown as Claim, reason }, now, suspicion)
  }
}

/**
 * How many digits of its instance a process keeps when it draws a new one. The start alone does not tell processes apart: where a clock is
 * set back, the next one can start in the same millisecond by it.
 */
const PROCESS_DIGITS = 4

function processOf(instance: Instance): string {
  return instance.slice(0, PROCESS_DIGITS)
}

/**
 * Another instance of the process that started at that moment at the same address, and has risen since: it has heard of a clone of
 * itself, or renewed its counters. What others know of it still holds.
 */
export function isSameProcess(previous: Claim, claim: Claim): boolean {
  const start = startOf(claim)
  const isRenewed = previous.instance !== claim.instance && processOf(previous.instance) === processOf(claim.instance)
  return isRenewed && startOf(previous) === start && claim.incarnation > start && sameAddress(previous.address, claim.address)
}

/** Whether a packet's sender is the process of that claim, before it renewed its instance. */
export function isFormerInstance(sender: Life, claim: Claim): boolean {
  const isEarlier = sender.incarnation >= startOf(claim) && sender.incarnation < claim.incarnation
  return isEarlier && sender.instance !== claim.instance && processOf(sender.instance) === processOf(claim.instance)
}

function isSameIncarnation(one: Life, other: Life): boolean {
  return one.instance === other.instance && one.incarnation === other.incarnation
}

/** Whether the user gets an `update`. `busy` and `leaving` stay out of `sameContents`, which also detects clones. */
function showsChange(previous: Claim, claim: Claim): boolean {
  return !sameContents(previous, claim) || saysBusy(previous) !== saysBusy(claim) || saysLeaving(previous) !== saysLeaving(claim)
}

/** Whether the claim only raises the incarnation of a peer that nobody here suspects. */
export function isRoutine(claim: Claim, held: Entry | undefined): boolean {
  return claim.state === 'alive' && held?.shown?.instance === claim.instance && held.verdict !== 'suspect' && !showsChange(held.shown, claim)
}

/** Whether a life that is gone has left so many questions there unanswered that only an answer counts. */
function isSilentAt({ shown, returns, reachability: { missedProbes, silentAt } }: Entry, address: Address): boolean {
  if (missedProbes >= BELIEVED_UNHEARD && shown !== undefined && sameAddress(shown.address, address)) return true
  return returns > 0 && silentAt !== undefined && sameAddress(silentAt, address)
}

/** Whether it is gone here although nobody says so. */
export function lacksOnlyAnswer({ verdict, claim }: Entry): boolean {
  return verdict === 'gone' && claim.state === 'alive'
}

/** A claim that accuses nobody. */
function firstHand(claim: Claim): Update {
  return { claim, accuser: undefined, refused: false }
}

/** The same life in another state, without metadata if it has ended. */
function inState({ name, instance, incarnation, first, address, metadata, tail, features, keyReport }: Claim, state: ClaimState): Claim {
  if (state === 'suspect') return { name, instance, incarnation, first, state, address, metadata, tail, features, keyReport }
  return { name, instance, incarnation, first: undefined, state, address, metadata: undefined, tail: undefined, features: undefined, keyReport: undefined }
}
