/**
 * The table of all known names, self included: the claim that holds for each, and this member's own verdict.
 *
 * The *claim* is the highest heard (precedence.ts) and is what members exchange. The *verdict* is local: it has the timers
 * and is what users see. They differ on purpose: a member claimed `failed` by others is still `alive` here until it has been
 * asked and has stayed silent for as long as the suspicion lasts.
 *
 * {@link MemberTable} owns an {@link Entry} for each name, the list of the living in the order in which members exchange it
 * ({@link OrderedList}), and the tombstones of those that are gone ({@link Gone}).
 */
import type { RoundTrip } from '../detection/round-trip.ts'
import type { SuspicionSpan } from '../settings/formulas.ts'
import { hashText } from '../tools/hash.ts'
import { firstWhere } from '../tools/lists.ts'
import { type Address, type Claim, type Digest, type Instant, type Life, QUIET_LIMIT_MS, saysEnded, type Update } from '../types.ts'
import { saysLiving } from './precedence.ts'
import { type Reachability, REACHABLE } from './reachability.ts'

/**
 * More than this many changes of the list within {@link MANY_WITHIN_MS} are more than gossip can be trusted to carry to
 * everybody.
 */
export const MANY_CHANGES = 16
export const MANY_WITHIN_MS = 2000

export class MemberTable {
  readonly self: string
  /** Key: name. Bound: the living plus the gone that are remembered ({@link Gone}). */
  readonly #entries = new Map<string, Entry>()
  /** All that are not gone, self excluded, in no particular order. Bound: the living. */
  readonly #peers: Entry[] = []
  readonly #gone = new Gone()
  #peak = 1
  /** The names that the digest sums, in the order of the list. */
  readonly list: OrderedList = new OrderedList(() => this.#living())
  #sum = 0
  #count = 0
  #changedAt: Instant
  /** When each of the last changes of the list happened: a ring, the oldest at `#nextChange`. Bound: {@link MANY_CHANGES} + 1. */
  readonly #changes: Instant[] = []
  #nextChange = 0
  readonly #forgotten: (name: string) => void
  readonly #watch: StateWatch | undefined

  /** `forgotten` is called with each name that is no longer held. */
  constructor(self: string, now: Instant, forgotten: (name: string) => void, watch?: StateWatch) {
    this.self = self
    this.#forgotten = forgotten
    this.#watch = watch
    this.#changedAt = now
  }

  get(name: string): Entry | undefined {
    return this.#entries.get(name)
  }

  /** What is held of that very life, if it is a member. */
  member({ name, instance }: Pick<Life, 'name' | 'instance'>): Entry | undefined {
    const entry = this.#entries.get(name)
    return entry !== undefined && entry.verdict !== 'gone' && entry.shown?.instance === instance ? entry : undefined
  }

  /** Those that are at one of these hosts, self included, or were there before they went. */
  at(hosts: ReadonlySet<string>): readonly Entry[] {
    const found: Entry[] = []
    for (const entry of this.#entries.values()) {
      const claim = entry.name === this.self ? entry.claim : entry.shown
      if (claim !== undefined && hosts.has(claim.address.host)) found.push(entry)
    }
    return found
  }

  /** All that are not gone, self excluded. Do not change. */
  get peers(): readonly Entry[] {
    return this.#peers
  }

  /** Members found failed and still remembered, the longest gone first. Key: name. */
  get failed(): ReadonlyMap<string, Entry> {
    return this.#gone.failed
  }

  /** Those that said they left, and those that were never members here, likewise. */
  get left(): ReadonlyMap<string, Entry> {
    return this.#gone.left
  }

  /** Members not gone, self included. */
  get size(): number {
    return this.#peers.length + 1
  }

  /** Stores a claim in place of the one held for its name, if any. The caller gives a new entry its verdict. */
  hold({ claim, accuser, refused }: Update, now: Instant): Entry {
    const known = this.#entries.get(claim.name)
    const entry = known ?? this.#enter(claim, now)
    const before = known?.claim
    this.#recount(entry, claim, now)
    entry.claim = claim
    entry.accuser = accuser
    entry.refused = refused
    entry.heldSince = now
    this.#watch?.claimed(entry, before)
    this.#forget(this.#gone.takeOutdated(now))
    return entry
  }

  /** The claim held stays, and is told as this accuser's own from now on. */
  accuse(entry: Entry, { accuser, refused }: Pick<Update, 'accuser' | 'refused'>): void {
    entry.accuser = accuser
    entry.refused = refused
  }

  /**
   * Holds all of these as alive, each name once; before, it holds nobody but itself. This way a thousand simulated members start in
   * 3.5 s of CPU time, checks included, and one by one in 18 s.
   */
  fill(claims: readonly Claim[], now: Instant): void {
    for (const claim of claims) {
      if (claim.name === this.self) continue
      const entry = this.#enter(claim, now)
      entry.shown = claim
      entry.verdict = 'alive'
      entry.peerIndex = this.#peers.push(entry) - 1
      this.#enlist(entry, printOf(claim))
    }
    this.#peak = this.size
    this.#changedAt = now
    this.#watch?.filled(claims)
  }

  setVerdict(entry: Entry, verdict: Verdict): void {
    const before = entry.verdict
    entry.verdict = verdict
    this.#watch?.judged(entry, before)
    if (entry.name === this.self) return
    if (before === 'gone') this.#gone.delete(entry.name)
    if (verdict !== 'gone') {
      if (entry.peerIndex === -1) entry.peerIndex = this.#peers.push(entry) - 1
      this.#peak = Math.max(this.#peak, this.size)
      return
    }
    this.#unseat(entry)
    // Before it is added: what was just heard of it is still to be passed on.
    this.#forget(this.#gone.takeSurplus(this.#peak))
    this.#gone.add(entry)
  }

  /** Forgets one that has been gone for too long, if there is one. */
  forgetOutdated(now: Instant): void {
    this.#forget(this.#gone.takeOutdated(now))
  }

  /** The members that failed in the last `withinMs`, found so or by their own word, the last one first. */
  *failedWithin(withinMs: number, now: Instant): Generator<Entry> {
    for (const entry of this.#gone.ended) {
      if (now - entry.heldSince >= withinMs) return
      yield entry
    }
  }

  /** Forgets a member that failed, found so or by its own word. False if there is none of that name. */
  forgetFailed(name: string): boolean {
    const entry = this.#gone.failed.get(name) ?? this.#gone.left.get(name)
    if (entry === undefined || (entry.claim.state === 'left' && !saysEnded(entry.claim))) return false
    this.forgetGone(entry)
    return true
  }

  forgetGone(entry: Entry): void {
    this.#gone.delete(entry.name)
    this.#forget(entry)
  }

  digest(now: Instant): Digest {
    const quietMs = Math.min(QUIET_LIMIT_MS, Math.floor(now - this.#changedAt))
    return { sum: this.#sum, count: this.#count, quietMs }
  }

  /** Whether a list with that digest is like this one. */
  agrees({ sum, count }: Digest): boolean {
    return sum === this.#sum && count === this.#count
  }

  /** Whether so much has just changed ({@link MANY_CHANGES}) that some of it may have been missed. */
  changesFast(now: Instant): boolean {
    const oldest = this.#changes[this.#nextChange]
    return oldest !== undefined && now - oldest < MANY_WITHIN_MS
  }

  *#living(): Generator<Entry> {
    for (const entry of this.#entries.values()) if (entry.print !== 0) yield entry
  }

  #enter(claim: Claim, now: Instant): Entry {
    const { name } = claim
    const entry = new Entry(name, hashText(name), claim, now)
    this.#entries.set(name, entry)
    return entry
  }

  #unseat(entry: Entry): void {
    if (entry.peerIndex === -1) return
    const last = this.#peers.pop() as Entry
    if (last !== entry) {
      this.#peers[entry.peerIndex] = last
      last.peerIndex = entry.peerIndex
    }
    entry.peerIndex = -1
  }

  #forget(entry: Entry | undefined): void {
    if (entry === undefined) return
    this.#entries.delete(entry.name)
    // An observer announces nothing, so it may hold a member as gone whose claim still says that it lives.
    if (entry.print !== 0) this.#enlist(entry, 0)
    this.#watch?.forgotten(entry)
    this.#forgotten(entry.name)
  }

  /** Suspicions and tombstones are not in the digest: a difference in them is not worth mending. */
  #recount(entry: Entry, after: Claim, now: Instant): void {
    const print = saysLiving(after) ? printOf(after) : 0
    if (entry.print === print) return
    this.#changedAt = now
    this.#changes[this.#nextChange] = now
    this.#nextChange = (this.#nextChange + 1) % (MANY_CHANGES + 1)
    this.#enlist(entry, print)
  }

  /** What the digest and the list have of this entry from now on; nothing if it is 0. */
  #enlist(entry: Entry, is: number): void {
    const was = entry.print
    entry.print = is
    this.#sum = (this.#sum - was + is) >>> 0
    this.list.changed(entry.place, is - was, this.#count)
    if ((was === 0) === (is === 0)) return
    this.#count += is === 0 ? -1 : 1
    if (is === 0) this.list.remove(entry)
    else this.list.add(entry)
  }
}

/** By claim: its print, computed once. Simulated members of one process share their claims. */
const prints = new WeakMap<Claim, number>()

/** Never 0, which stands for no living claim. The name comes last, so that names whose hashes are equal get different prints. */
function printOf(claim: Claim): number {
  const known = prints.get(claim)
  if (known !== undefined) return known
  const print = hashText(`${claim.instance}\n${claim.incarnation}\n${claim.name}`) || 1
  prints.set(claim, print)
  return print
}

/** This member's own judgement of another. */
export type Verdict = 'alive' | 'suspect' | 'gone'

/** A running suspicion of one life. */
export interface Suspicion {
  /** When this member began to suspect that life, moved on by the length of each stall since. */
  since: Instant
  readonly span: SuspicionSpan
  /** The names of its independent accusers. Bound: the confirmations that count, and the first accuser. */
  readonly accusers: string[]
  /** The accusers that the address refused, or where another life answered. Bound: two, as no more count. */
  refusedBy: ReadonlySet<string>
  /** Any member was refused, even one whose testimony came too late to count. It only explains the verdict. */
  wasRefused: boolean
  /** This member's own probe has failed. */
  ownProbeFailed: boolean
  /** The last question has been asked, and not answered yet. */
  asked: boolean
  /** And it was asked anew after a stall, which happens once: a member that stalls all the time would never be done. */
  askedAnew: boolean
  deadline: Instant
  /** Its deadline has passed once, and nobody had declared it failed. */
  overdue: boolean
}

/**
 * One name. Only `MemberRules` and its suspicions change an entry, but for what comes of questions, which whoever asks writes down:
 * `roundTrip` and `reachability`.
 *
 * It is a class so that all entries of all members have one shape. Its two hashes are kept as signed words, because the larger
 * half of the unsigned ones would each take a heap object of 16 bytes.
 */
export class Entry {
  readonly name: string
  readonly #place: number
  #print = 0
  /** The highest claim heard. */
  claim: Claim
  /** Since when the claim holds; of one that is gone, since when it is. */
  heldSince: Instant
  /** Who raised the suspicion, if the claim is one. */
  accuser: string | undefined
  /** Whether the accuser was refused at that address: see {@link Update}. */
  refused = false
  /**
   * The last living claim: what users are shown, even of a member that is gone. Undefined for self, and if only its end was
   * heard of.
   */
  shown: Claim | undefined
  verdict: Verdict = 'gone'
  /** Defined while the verdict is `suspect`. */
  suspicion: Suspicion | undefined
  /** How often it has come back from the verdict `gone`, or was replaced. */
  returns = 0
  /** It is not gone, but the user does not see it. This and the next three belong to the roster (roster.ts). */
  isWithheld = false
  /** How often the user has seen it join. */
  listings = 0
  /** When the user last saw it join, move or leave. */
  listingChangedAt: Instant
  /** Its claim when another process last displaced it from its address. */
  displacedAs: Claim | undefined
  /** Changed only by the transitions in reachability.ts. */
  reachability: Reachability = REACHABLE
  /** How long it takes to answer; undefined until it has. */
  roundTrip: RoundTrip | undefined
  /** Where it was before it moved, or another life took its name. */
  wasAt: Address | undefined
  /** Index in `MemberTable.peers`, -1 outside it. */
  peerIndex = -1
  /** Index in the rotation, -1 outside it. */
  rotationIndex = -1

  constructor(name: string, place: number, claim: Claim, now: Instant) {
    this.name = name
    this.#place = place | 0
    this.claim = claim
    this.heldSince = now
    this.accuser = undefined
    this.shown = undefined
    this.suspicion = undefined
    this.roundTrip = undefined
    this.wasAt = undefined
    this.listingChangedAt = now
    this.displacedAs = undefined
  }

  /** Whether it is a member for the user and the layers. */
  get isListed(): boolean {
    return this.verdict !== 'gone' && !this.isWithheld
  }

  get silentAt(): Address | undefined {
    return this.reachability.silentAt
  }

  /** Position in the list: the hash of the name. */
  get place(): number {
    return this.#place >>> 0
  }

  /** The hash of the life if the claim is a living one, otherwise 0. The digest is the sum of these. */
  get print(): number {
    return this.#print >>> 0
  }

  set print(print: number) {
    this.#print = print | 0
  }
}

/** Lists are compared by the sums of at most 2 to the power of this many buckets: the longest one needs no more. */
export const FINEST_BITS = 12

/** From this many members on the sums of the finest buckets are kept, as adding them up anew would take too long for one datagram. */
const SUMS_KEPT_FROM = 4096

/** The most newcomers that wait to be inserted in one pass. */
const WAITING = 64

/**
 * The list: all entries that the digest sums, ordered by place (the hash of the name; equal ones by name). So names that begin
 * alike do not stand together, a page of it means the same whoever asks, and each bucket of places is contiguous.
 *
 * It is sorted when it is first read, and kept in order from then on. Newcomers are inserted many at a time, and those that are gone are
 * taken out many at a time: in a list of 5,000, making room for each alone takes longer than everything else about a join.
 */
export class OrderedList {
  readonly #all: () => Iterable<Entry>
  /** Bound: the living. */
  #sorted: Entry[] | undefined
  /** Entries still to be inserted. Bound: `WAITING`. */
  readonly #newcomers: Entry[] = []
  /** How many of the sorted are no longer on the list: their print is 0. Bound: one of eight. */
  #gaps = 0
  /** Of the finest buckets, once there were {@link SUMS_KEPT_FROM}. */
  #sums: Uint32Array | undefined

  /** `all` gives the entries on the list, in any order. */
  constructor(all: () => Iterable<Entry>) {
    this.#all = all
  }

  add(entry: Entry): void {
    if (this.#sorted === undefined) return
    if (this.#gaps > 0 && this.#hasKept(this.#sorted, entry)) {
      this.#gaps--
      return
    }
    this.#newcomers.push(entry)
    if (this.#newcomers.length === WAITING) this.#merge(this.#sorted)
  }

  /** Its print must be 0 by now. */
  remove(entry: Entry): void {
    const waiting = this.#newcomers.indexOf(entry)
    if (waiting !== -1) {
      this.#newcomers.splice(waiting, 1)
      return
    }
    if (this.#sorted === undefined || 8 * ++this.#gaps <= this.#sorted.length) return
    this.#sorted = this.#sorted.filter(isListed)
    this.#gaps = 0
  }

  /** Whether an entry that is back on the list was not taken out yet. There may be an older one of its name before it. */
  #hasKept(sorted: readonly Entry[], entry: Entry): boolean {
    let index = firstWhere(sorted, (other) => compareEntries(other, entry) >= 0)
    for (let other = sorted[index]; other !== undefined && compareEntries(other, entry) === 0; other = sorted[++index]) if (other === entry) return true
    return false
  }

  /** The entries that follow the name `after`; all of them for ''. */
  *after(after: string): Generator<Entry> {
    const sorted = this.#inOrder()
    const isBehind = ({ name }: Entry): boolean => compareNames(name, after) > 0
    for (let index = after === '' ? 0 : firstWhere(sorted, isBehind); index < sorted.length; index++) {
      const entry = sorted[index] as Entry
      if (isListed(entry)) yield entry
    }
  }

  /** All entries once, beginning with the first one at or behind this place. */
  *around(place: number): Generator<Entry> {
    const sorted = this.#inOrder()
    const first = firstWhere(sorted, (entry) => entry.place >= place)
    for (let index = 0; index < sorted.length; index++) {
      const entry = sorted[(first + index) % sorted.length] as Entry
      if (isListed(entry)) yield entry
    }
  }

  /** All entries once, backwards, beginning with the last one before this place. */
  *back(place: number): Generator<Entry> {
    const sorted = this.#inOrder()
    const first = firstWhere(sorted, (entry) => entry.place >= place)
    for (let index = 1; index <= sorted.length; index++) {
      const entry = sorted[(first - index + sorted.length) % sorted.length] as Entry
      if (isListed(entry)) yield entry
    }
  }

  /** The entries whose places begin with the `bits` bits of `bucket`. */
  *inBucket(bits: number, bucket: number): Generator<Entry> {
    const sorted = this.#inOrder()
    for (let index = firstWhere(sorted, ({ place }) => bucketOf(place, bits) >= bucket); index < sorted.length; index++) {
      const entry = sorted[index] as Entry
      if (bucketOf(entry.place, bits) !== bucket) return
      if (isListed(entry)) yield entry
    }
  }

  /** The entries at one place: at most one, unless hashes of names are equal. */
  *at(place: number): Generator<Entry> {
    const sorted = this.#inOrder()
    for (let index = firstWhere(sorted, (entry) => entry.place >= place); sorted[index]?.place === place; index++) {
      const entry = sorted[index] as Entry
      if (isListed(entry)) yield entry
    }
  }

  /** The digest's sum, split into one sum for each bucket; `bits` is at most {@link FINEST_BITS}. */
  bucketSums(bits: number): Uint32Array {
    if (this.#sums === undefined) return this.#addUp(bits)
    const sums = new Uint32Array(bucketCount(bits))
    for (const [finest, sum] of this.#sums.entries()) {
      const bucket = finest >>> (FINEST_BITS - bits)
      sums[bucket] = (sums[bucket] as number) + sum
    }
    return sums
  }

  /** The print at a place has become larger by `by`, in a list of so many. */
  changed(place: number, by: number, count: number): void {
    if (this.#sums === undefined) {
      if (count >= SUMS_KEPT_FROM) this.#sums = this.#addUp(FINEST_BITS)
      return
    }
    const bucket = bucketOf(place, FINEST_BITS)
    this.#sums[bucket] = (this.#sums[bucket] as number) + by
  }

  #addUp(bits: number): Uint32Array {
    const sums = new Uint32Array(bucketCount(bits))
    for (const { place, print } of this.#all()) {
      const bucket = bucketOf(place, bits)
      sums[bucket] = (sums[bucket] as number) + print
    }
    return sums
  }

  #inOrder(): readonly Entry[] {
    this.#sorted ??= [...this.#all()].sort(compareEntries)
    if (this.#newcomers.length > 0) this.#merge(this.#sorted)
    return this.#sorted
  }

  /** Merges from the end, where there is room. */
  #merge(sorted: Entry[]): void {
    const newcomers = this.#newcomers.sort(compareEntries)
    let left = sorted.length - 1
    sorted.push(...newcomers)
    for (let newcomer = newcomers.pop(); newcomer !== undefined; newcomer = newcomers.pop()) {
      for (; left >= 0 && compareEntries(sorted[left] as Entry, newcomer) > 0; left--) {
        sorted[left + newcomers.length + 1] = sorted[left] as Entry
      }
      sorted[left + newcomers.length + 1] = newcomer
    }
  }
}

function isListed({ print }: Entry): boolean {
  return print !== 0
}

/** The first `bits` bits of a place. */
export function bucketOf(place: number, bits: number): number {
  return bits === 0 ? 0 : place >>> (32 - bits)
}

export function bucketCount(bits: number): number {
  return 1 << bits
}

/** Compares two names by the order of the list; they need not be on it. */
export function compareNames(a: string, b: string): number {
  return hashText(a) - hashText(b) || compareTexts(a, b)
}

function compareEntries(a: Entry, b: Entry): number {
  return a.place - b.place || compareTexts(a.name, b.name)
}

function compareTexts(a: string, b: string): number {
  return a < b ? -1 : a === b ? 0 : 1
}

/** How many can be remembered even in a small cluster. */
export const GONE_ROOM = 1024

/**
 * So many of the latest that left are remembered even if failed members fill that room. A newcomer's list may still name them, and
 * without a tombstone they would join again and fail.
 */
export const LEFT_ROOM = 128

/** How long a member that left is remembered, in milliseconds. */
export const LEFT_REMEMBERED_MS: number = 24 * 60 * 60 * 1000

/**
 * How long a member that failed is remembered and asked whether it is back, in milliseconds. Partitions that last longer heal
 * through seeds. Without this, killed processes with random names would be asked for ever.
 */
export const FAILED_REMEMBERED_MS: number = 3 * 24 * 60 * 60 * 1000

/**
 * Members that are gone and still remembered, as tombstones. Once one is forgotten, a late packet can bring it back to life here,
 * and nobody asks whether it is back.
 *
 * | member               | is forgotten                                                                |
 * |----------------------|-----------------------------------------------------------------------------|
 * | left, and said so    | after a day, when no packet of that life is on its way any more; earlier if there is no room, longest gone first |
 * | was never shown here, but is said to have failed | the same: anybody can make up names |
 * | failed               | after three days; earlier if failed ones alone fill the room, if somebody else answers at its address, or when the user says so: it is asked now and then, and may be back |
 */
export class Gone {
  /** Key: name, longest gone first. Bound, both together: see {@link Gone.takeSurplus}. */
  readonly #failed = new Map<string, Entry>()
  /** Key, order and bound: the same. */
  readonly #left = new Map<string, Entry>()
  /** Of both, those that failed, found so or by their own word. Key, order and bound: the same. */
  readonly #ended = new Map<string, Entry>()
  /** {@link Gone.ended}, until one is added or taken out: anybody can ask for it, and after a night of crashes there are thousands. */
  #endedLastFirst: readonly Entry[] | undefined

  get size(): number {
    return this.#failed.size + this.#left.size
  }

  /** Those found failed, which are asked whether they are back. */
  get failed(): ReadonlyMap<string, Entry> {
    return this.#failed
  }

  /** Those that said themselves that they left, and those of whom only the end was heard. */
  get left(): ReadonlyMap<string, Entry> {
    return this.#left
  }

  /** Those that failed, found so or by their own word, the last one first. */
  get ended(): readonly Entry[] {
    return (this.#endedLastFirst ??= [...this.#ended.values()].reverse())
  }

  /** Adds one that has just gone, or whose claim has changed. */
  add(entry: Entry): void {
    this.delete(entry.name)
    const { name, claim, shown } = entry
    const gone = claim.state === 'left' || shown === undefined ? this.#left : this.#failed
    gone.set(name, entry)
    if (gone === this.#left && (shown === undefined || !saysEnded(claim))) return
    this.#ended.set(name, entry)
    this.#endedLastFirst = undefined
  }

  delete(name: string): void {
    if (!this.#failed.delete(name)) this.#left.delete(name)
    if (this.#ended.delete(name)) this.#endedLastFirst = undefined
  }

  /** Takes out the one to forget, if a cluster that once had `peak` members has no room for another. */
  takeSurplus(peak: number): Entry | undefined {
    const room = Math.max(GONE_ROOM, 2 * peak)
    if (this.size >= room && this.#left.size >= Math.max(LEFT_ROOM, peak)) return this.#takeFirst(this.#left)
    return this.#failed.size >= room ? this.#takeFirst(this.#failed) : undefined
  }

  /** Takes out one that left more than {@link LEFT_REMEMBERED_MS} ago, or failed more than {@link FAILED_REMEMBERED_MS} ago. */
  takeOutdated(now: Instant): Entry | undefined {
    const left: Entry | undefined = this.#left.values().next().value
    const failed: Entry | undefined = this.#failed.values().next().value
    if (left !== undefined && now - left.heldSince >= LEFT_REMEMBERED_MS) return this.#takeFirst(this.#left)
    return failed !== undefined && now - failed.heldSince >= FAILED_REMEMBERED_MS ? this.#takeFirst(this.#failed) : undefined
  }

  #takeFirst(gone: Map<string, Entry>): Entry | undefined {
    const first: Entry | undefined = gone.values().next().value
    if (first !== undefined) this.delete(first.name)
    return first
  }
}

/**
 * Observes what a member holds, as it changes: for checkers outside that verify the rules. Nothing waits for it or depends on it.
 * Entries are the table's own: they may be read during the call, but not kept or changed.
 */
export interface StateWatch {
  /** A claim has replaced `before`, which is undefined if the name was not held. This member's own claims are reported too. */
  claimed(entry: Readonly<Entry>, before: Claim | undefined): void
  /** Besides itself it held nobody, and now it holds all of these as alive; its own claim may be among them. */
  filled(claims: readonly Claim[]): void
  /** A verdict was given. It may equal `before`: a suspicion can begin anew. */
  judged(entry: Readonly<Entry>, before: Verdict): void
  /**
   * A claim arrived as gossip, and has had no effect yet. `proven`: its sender is a member at its own address (../receive/classify.ts).
   */
  heard(claim: Claim, proven: boolean): void
  /** The name is no longer held. */
  forgotten(entry: Readonly<Entry>): void
  /** This member has begun to tell all others something: its broadcast of that number. */
  said(number: number): void
  /** The service of this member is told a broadcast of that life. */
  told(instance: string, number: number): void
  /** Local health has changed. */
  localHealthChanged(score: number): void
  /** This member's drain is over, if it had one, and the last flush of its leave begins. */
  onFlush?(): void
  /** Called once, with the engine's live counters. */
  counts?(counters: { readonly probes: number }): void
  /** Called once, with the live state of this member's join. */
  joins?(join: { readonly awaitsName: boolean }): void
}
