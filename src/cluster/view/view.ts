/**
 * What the user sees of the members. {@link View} holds it, {@link Admission} decides who gets in, {@link SortedList} keeps it in
 * order.
 */
import { atOnce, isThenable, printed } from '../../input/checks.ts'
import { messageOf, RollcallError } from '../../errors.ts'
import type { LeaveReason, PeerEvent } from '../../protocol/outbox.ts'
import { firstWhere } from '../../protocol/tools/lists.ts'
import { addressText, type Claim } from '../../protocol/types.ts'
import { claimedMetadata } from '../../wire/metadata.ts'
import { changed, forgetMember, type Member, memberOf, type MemberState } from './member.ts'
import type { Warnings } from '../../runtime/warnings.ts'

interface AdmissionOptions<M> {
  readonly readMetadata: ((raw: unknown) => M) | undefined
  readonly admit: ((member: Member<M>) => boolean) | undefined
}

/** The option that keeps a peer off the list. */
export type HidingOption = keyof AdmissionOptions<unknown>

/** What happened to another member. */
export type MemberEvent<M = unknown> =
  | { readonly type: 'join'; readonly member: Member<M> }
  | { readonly type: 'leave'; readonly member: Member<M>; readonly reason: LeaveReason }
  | { readonly type: 'update'; readonly member: Member<M>; readonly previous: Member<M> }
  | { readonly type: 'suspect'; readonly member: Member<M>; readonly accuser: string }
  | { readonly type: 'recover'; readonly member: Member<M> }

/** Beside the metadata, these make an `update`. */
const UPDATED_FIELDS = ['instance', 'address', 'busy', 'leaving', 'indirect'] as const

/**
 * Self plus the replay of all events so far, and nothing else. It changes one event at a time, before the handlers of that event
 * run, so a user who reads it and then listens misses nothing.
 *
 * A leave freezes that list, once it has drained. Messages and open calls still need to know who comes and goes: see {@link View.current}.
 */
export class View<M> {
  #self: Member<M>
  /** Key: name, self excluded. Bound: the members the engine holds. */
  readonly #peers = new Map<string, Member<M>>()
  /** The peers as the user sees them: the same map, until {@link View.freeze} copies it. */
  #listed: ReadonlyMap<string, Member<M>> = this.#peers
  /** Key: name. Bound: the members the engine holds. */
  readonly #hidden = new Map<string, HidingOption>()
  readonly #sortedPeers: SortedList<M> = new SortedList(() => [...this.#listed.values()])
  readonly #sortedMembers: SortedList<M>
  readonly #admission: Pick<Admission<M>, 'read' | 'admits'>
  readonly #observes: boolean

  /** An observer is not on its own list. */
  constructor(self: Member<M>, admission: Pick<Admission<M>, 'read' | 'admits'>, { observes }: { readonly observes: boolean }) {
    this.#self = self
    this.#admission = admission
    this.#observes = observes
    // An observer's members are its peers.
    this.#sortedMembers = observes ? this.#sortedPeers : new SortedList(() => [...this.#listed.values(), this.#self])
  }

  get self(): Member<M> {
    return this.#self
  }

  set self(member: Member<M>) {
    this.#self = member
    if (!this.#observes) this.#sortedMembers.put(member)
  }

  get size(): number {
    return this.#listed.size + (this.#observes ? 0 : 1)
  }

  /** The running peers that are not listed, by name. */
  get hidden(): ReadonlyMap<string, HidingOption> {
    return this.#hidden
  }

  /** Like {@link View.peers}, but in no order, and without a copy. */
  listedPeers(): Iterable<Member<M>> {
    return this.#listed.values()
  }

  get isFrozen(): boolean {
    return this.#listed !== this.#peers
  }

  /** From now on, events no longer change the listed peers. */
  freeze(): void {
    if (!this.isFrozen) this.#listed = new Map(this.#listed)
  }

  /** Like {@link View.get}, but never this member itself. */
  peer(name: string): Member<M> | undefined {
    return this.#listed.get(name)
  }

  /** Like {@link View.get}, but with the events since the list was frozen. */
  current(name: string): Member<M> | undefined {
    return name === this.#self.name && !this.#observes ? this.#self : this.#peers.get(name)
  }

  /** By name, with the events since the list was frozen. */
  currentPeers(): ReadonlyMap<string, Member<M>> {
    return this.#peers
  }

  get(name: string): Member<M> | undefined {
    return name === this.#self.name && !this.#observes ? this.#self : this.#listed.get(name)
  }

  /** Frozen; the same array until something changes. */
  members(): readonly Member<M>[] {
    return this.#sortedMembers.members
  }

  peers(): readonly Member<M>[] {
    return this.#sortedPeers.members
  }

  /**
   * Applies an event and returns it as the user sees it; undefined if the user sees nothing. A member whose metadata cannot be
   * read, or that is not admitted, is hidden until it changes. One that is already shown keeps the metadata that was read last.
   */
  take(event: PeerEvent): MemberEvent<M> | undefined {
    const shown = this.#peers.get(event.claim.name)
    switch (event.type) {
      case 'join':
        return this.#join(event, 'alive')
      case 'leave': {
        forgetMember(event.claim)
        this.#hidden.delete(event.claim.name)
        if (shown === undefined) return undefined
        const member = changed(shown, { state: event.reason })
        this.#remove(shown.name)
        return { type: 'leave', member, reason: event.reason }
      }
      case 'update': {
        if (shown === undefined) return this.#join(event, event.claim.state, event.isIndirect)
        const read = this.#admission.read(event.claim)
        const member = marked(memberOf(event.claim, shown.state, read === undefined ? shown.metadata : read.metadata, shown.returns), event.isIndirect)
        if (read === undefined && UPDATED_FIELDS.every((field) => member[field] === shown[field])) return undefined
        return { type: 'update', member: this.#put(member), previous: shown }
      }
      case 'suspect':
      case 'recover': {
        const state = event.type === 'suspect' ? 'suspect' : 'alive'
        // A member that was hidden until just now has joined in this state already.
        if (shown === undefined || shown.state === state) return undefined
        const member = this.#put(marked(memberOf(event.claim, state, shown.metadata, shown.returns), shown.indirect))
        return event.type === 'suspect' ? { type: event.type, member, accuser: event.accuser } : { type: event.type, member }
      }
      default:
        return event satisfies never
    }
  }

  /** The member as the user would see it, without listing it; undefined if `readMetadata` or `admit` refuses it. */
  admitted(claim: Claim, state: MemberState, returns: number = 0): Member<M> | undefined {
    const member = this.#judge(claim, state, returns)
    return typeof member === 'string' ? undefined : member
  }

  /** Like {@link View.admitted}, for a sender that has had no `join`. It gets no `leave` either, so it is shown as gone. */
  unlisted(claim: Claim): Member<M> | undefined {
    const member = this.admitted(claim, 'alive')
    return member && changed(member, { state: 'left' })
  }

  /** The sender of a message, in a state that agrees with the list. Either may have changed without the other. */
  sender(member: Member<M>): Member<M> {
    const listed = this.get(member.name)
    if (this.isFrozen && listed?.instance === member.instance) return listed
    const isStale = (member.state === 'alive' || member.state === 'suspect') && listed === undefined
    return isStale ? changed(member, { state: 'left' }) : member
  }

  #join({ claim, returns }: Extract<PeerEvent, { returns: number }>, state: MemberState, isIndirect = false): MemberEvent<M> | undefined {
    const member = this.#judge(claim, state, returns)
    if (typeof member === 'string') return void this.#hidden.set(claim.name, member)
    this.#hidden.delete(claim.name)
    return { type: 'join', member: this.#put(marked(member, isIndirect)) }
  }

  #judge(claim: Claim, state: MemberState, returns: number): Member<M> | HidingOption {
    const read = this.#admission.read(claim)
    if (read === undefined) return 'readMetadata'
    const member = memberOf(claim, state, read.metadata, returns)
    return this.#admission.admits(member) ? member : 'admit'
  }

  #put(member: Member<M>): Member<M> {
    this.#peers.set(member.name, member)
    if (this.isFrozen) return member
    this.#sortedPeers.put(member)
    if (!this.#observes) this.#sortedMembers.put(member)
    return member
  }

  #remove(name: string): void {
    this.#peers.delete(name)
    if (this.isFrozen) return
    this.#sortedPeers.remove(name)
    if (!this.#observes) this.#sortedMembers.remove(name)
  }
}

/**
 * Decides who gets into the view. What others say of themselves is untrusted, so the user has a say: a member stays hidden if
 * `readMetadata` throws at its metadata, or if `admit` does not admit it. Both are counted and warned about.
 */
export class Admission<M> {
  readonly #options: AdmissionOptions<M>
  readonly #refused: { metadata: number; members: number }
  readonly #warnings: Pick<Warnings, 'warn'>

  /** What is refused is counted in `refused`. */
  constructor(
    options: AdmissionOptions<M>,
    refused: { metadata: number; members: number },
    warnings: Pick<Warnings, 'warn'>,
  ) {
    this.#options = options
    this.#refused = refused
    this.#warnings = warnings
  }

  /** A claim's metadata as the user's type; undefined if it is refused. */
  read(claim: Claim): { readonly metadata: M } | undefined {
    const { readMetadata } = this.#options
    try {
      const decoded = claimedMetadata(claim)
      if (!decoded.ok) throw new RollcallError('ROLLCALL_METADATA_TYPE', 'the bytes are not valid metadata')
      return { metadata: readMetadata === undefined ? (decoded.value as M) : atOnce(readMetadata(decoded.value), 'readMetadata') }
    } catch (cause) {
      this.#refused.metadata++
      this.#warnings.warn({ kind: 'metadata', about: claim.name }, () => {
        const whose = `${JSON.stringify(claim.name)} at ${addressText(claim.address)}`
        return new RollcallError('ROLLCALL_METADATA_TYPE', `the metadata of ${whose} cannot be read (${messageOf(cause)}); the member stays hidden or keeps its previous metadata. Correct it there, or change readMetadata`, { cause })
      })
      return undefined
    }
  }

  /** Whether a member may join the view. Only `true` admits, not any truthy value: a promise would always be one. */
  admits(member: Member<M>): boolean {
    const { admit } = this.#options
    if (admit === undefined) return true
    try {
      const answer: unknown = admit(member)
      if (answer === true) return true
      // Its rejection must not end the process.
      if (isThenable(answer)) answer.then(undefined, () => {})
      this.#refuse(member, answer === false ? 'returned false' : `returned ${isThenable(answer) ? 'a promise' : printed(answer)} instead of true or false`)
    } catch (cause) {
      this.#refuse(member, 'threw (see cause)', { cause })
    }
    return false
  }

  #refuse({ name, address }: Member<M>, how: string, options?: { readonly cause: unknown }): void {
    this.#refused.members++
    const message = `${JSON.stringify(name)} at ${address} stays hidden: admit ${how}`
    this.#warnings.warn({ kind: 'admit', about: name }, () => new RollcallError('ROLLCALL_REFUSED', message, options))
  }
}

/**
 * Members sorted by name, kept sorted as they change. If they were sorted anew for each handler that reads them, a service that
 * joins 5,000 members would block for 4.5 s; this way it is 0.03 s.
 */
export class SortedList<M> {
  /** Sorted; undefined until somebody reads it, as many never do. Bound: the members that the view holds. */
  #inOrder: Member<M>[] | undefined
  /** What was handed out last; undefined once it is outdated. Bound: the same. */
  #given: readonly Member<M>[] | undefined
  readonly #all: () => readonly Member<M>[]

  /** `all` gives the members to begin with, in any order. */
  constructor(all: () => readonly Member<M>[]) {
    this.#all = all
  }

  /** Frozen; the same array until something changes. */
  get members(): readonly Member<M>[] {
    this.#inOrder ??= [...this.#all()].sort(byName)
    this.#given ??= Object.freeze([...this.#inOrder])
    return this.#given
  }

  /** Adds a member, or replaces the one of its name. */
  put(member: Member<M>): void {
    this.#given = undefined
    if (this.#inOrder === undefined) return
    const place = placeOf(member.name, this.#inOrder)
    this.#inOrder.splice(place, this.#inOrder[place]?.name === member.name ? 1 : 0, member)
  }

  /** Removes the member of that name, which must be there. */
  remove(name: string): void {
    this.#given = undefined
    if (this.#inOrder !== undefined) this.#inOrder.splice(placeOf(name, this.#inOrder), 1)
  }
}

function marked<M>(member: Member<M>, isIndirect: boolean | undefined): Member<M> {
  return isIndirect === true ? changed(member, { indirect: true }) : member
}

function placeOf<M>(name: string, inOrder: readonly Member<M>[]): number {
  return firstWhere(inOrder, (member) => member.name >= name)
}

/** By UTF-16 code units: the same order on every machine, whatever its locale. */
function byName<M>(a: Member<M>, b: Member<M>): number {
  return a.name < b.name ? -1 : a.name > b.name ? 1 : 0
}
