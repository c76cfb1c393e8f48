/**
 * The updates still to be told, and how often each was sent. They ride on every ping and ack and on gossip packets of their
 * own: those sent least often first, as many as fit.
 *
 * An update is given up after `updateSends` sends or at the end of its lifetime. A newer one about the same name replaces the
 * older, because only the newest can change anybody's mind. Accusations of one life by different members are kept side by side:
 * each of those that are told to all counts.
 */
import { compareClaims } from '../members/precedence.ts'
import type { Codec, Instant, Update } from '../types.ts'
import { PiggybackQueue } from './piggyback.ts'

interface Item extends Link<Item> {
  readonly name: string
  readonly update: Update
  /** Encoded when first sent, once. */
  bytes: Uint8Array | undefined
  sends: number
  readonly since: Instant
  readonly isPatient: boolean
  /**
   * The next accusation of the same life, by another member. A linked list instead of a table for each name: a thousand members
   * that start at once would have a million tables.
   */
  beside: Item | undefined
  /** The oldest awaited update that it has replaced. The sends of all successors count for that one too. */
  replaced: { readonly update: Update; sends: number } | undefined
}

/** How an update is gossiped. */
export interface Handling {
  /** It matters to the protocol alone, and can wait a moment for others to share a packet with. */
  readonly isPatient?: boolean
  /** It counts as sent this often already, so it is sent less and yields to fresh updates. */
  readonly skippedSends?: number
  /** A call may be waiting for the update that this one replaces; see {@link Item.replaced}. */
  readonly isAwaited?: boolean
}

const NONE: readonly Item[] = Object.freeze([])

/** A packet counts as full once this many updates did not fit: a long queue is not searched for one that fills the last bytes. */
const MISFITS = 8

/** More updates than fit two packets: gossip takes seconds for those, where it takes a tenth of one for a few. */
export const BACKLOG = 48

export class GossipQueue {
  /** A name has updates there or here, never both. */
  readonly piggyback: PiggybackQueue
  readonly #codec: Codec
  readonly #lifetimeMs: number
  /** Key: name. Bound: the members table; per name one update, or the accusations that count. */
  readonly #items = new Map<string, Item>()
  /** Index: number of sends; each chain oldest first. Bound: the items. */
  readonly #levels: Chain<Item>[] = []
  #size = 0
  #patient = 0
  #hasMore = false
  readonly #toldEnough: (update: Update) => void

  /** `toldEnough` is called for each update that has had all its sends or outlived its lifetime. A replaced one counts only if it is awaited. */
  constructor(options: { readonly codec: Codec; readonly lifetimeMs: number; readonly toldEnough: (update: Update) => void }) {
    this.piggyback = new PiggybackQueue(options.codec, options.lifetimeMs)
    this.#codec = options.codec
    this.#lifetimeMs = options.lifetimeMs
    this.#toldEnough = options.toldEnough
  }

  get size(): number {
    return this.#size
  }

  /** The latest packet was full, and something was left for the next. */
  get hasMore(): boolean {
    return this.#hasMore
  }

  /** Whether more than {@link BACKLOG} updates wait that users should hear of soon. */
  get hasBacklog(): boolean {
    return this.#size - this.#patient > BACKLOG
  }

  /** Whether all that waits can wait for more: see {@link Handling.isPatient}. */
  get isPatient(): boolean {
    return this.#patient === this.#size
  }

  add(update: Update, now: Instant, { isPatient = false, skippedSends = 0, isAwaited = false }: Handling = {}): void {
    const { name } = update.claim
    this.piggyback.remove(name)
    const item: Item = { name, update, bytes: undefined, sends: skippedSends, since: now, isPatient, beside: undefined, replaced: undefined, before: undefined, behind: undefined }
    for (const other of this.#allOf(name)) {
      if (standBesides(other.update, update)) {
        other.beside = item.beside
        item.beside = other
      } else {
        if (isAwaited) item.replaced = other.replaced ?? { update: other.update, sends: other.sends }
        this.#drop(other)
      }
    }
    this.#items.set(name, item)
    this.#count(item, 1)
    this.#level(skippedSends).add(item)
  }

  has(name: string): boolean {
    return this.#items.has(name)
  }

  /** The updates that were only to be piggybacked are gossiped after all. */
  gossipAll(now: Instant): void {
    for (const update of this.piggyback.drain()) this.add(update, now)
  }

  remove(name: string): void {
    for (const item of this.#allOf(name)) this.#drop(item)
    this.#items.delete(name)
    this.piggyback.remove(name)
  }

  /**
   * Takes the updates for one packet, at most `room` bytes. Each counts as sent once more, and is given up after `sends`. `except`
   * leaves out a name that the packet carries anyway.
   */
  take(room: number, sends: number, now: Instant, except?: string): Uint8Array[] {
    if (this.#size === 0) return [] // true for most pings of a cluster at rest: saves a walk over a dozen empty levels
    const taken: Item[] = []
    let left = room
    let misfits = 0
    for (const level of this.#levels) {
      for (let item = level.first; item !== undefined && misfits < MISFITS; item = item.behind) {
        if (item.name === except) continue
        item.bytes ??= this.#codec.encodeUpdate(item.update)
        if (item.bytes.length > left) {
          misfits++
          continue
        }
        left -= item.bytes.length
        taken.push(item)
      }
    }
    for (const item of taken) this.#countSend(item, sends, now)
    this.#hasMore = misfits > 0
    return taken.map((item) => item.bytes as Uint8Array)
  }

  /** Drops the updates about all other names: they are no longer news. */
  keepOnly(name: string): void {
    for (const other of [...this.#items.keys()]) if (other !== name) this.remove(other)
    this.piggyback.drain()
  }

  /** There is nobody to tell: all updates count as told often enough. */
  flush(): void {
    const all = [...this.#items.keys()].flatMap((name) => this.#allOf(name))
    for (const { name } of all) this.remove(name)
    for (const item of all) this.#toldEnough(item.update)
  }

  #countSend(item: Item, sends: number, now: Instant): void {
    this.#level(item.sends).remove(item)
    item.sends++
    if (item.replaced !== undefined && ++item.replaced.sends >= sends) {
      this.#toldEnough(item.replaced.update)
      item.replaced = undefined
    }
    if (item.sends < sends && now - item.since < this.#lifetimeMs) {
      this.#level(item.sends).add(item)
      return
    }
    this.#count(item, -1)
    this.#takeOut(item)
    this.#toldEnough(item.update)
  }

  /** All items about a name, newest first. */
  #allOf(name: string): readonly Item[] {
    let item = this.#items.get(name)
    if (item === undefined) return NONE
    const all: Item[] = []
    for (; item !== undefined; item = item.beside) all.push(item)
    return all
  }

  #takeOut(item: Item): void {
    const first = this.#items.get(item.name)
    if (first !== item) {
      for (let other = first; other !== undefined; other = other.beside) if (other.beside === item) other.beside = item.beside
    } else if (item.beside === undefined) this.#items.delete(item.name)
    else this.#items.set(item.name, item.beside)
  }

  #drop(item: Item): void {
    this.#level(item.sends).remove(item)
    this.#count(item, -1)
  }

  #count({ isPatient }: Item, by: 1 | -1): void {
    this.#size += by
    if (isPatient) this.#patient += by
  }

  #level(sends: number): Chain<Item> {
    while (this.#levels.length <= sends) this.#levels.push(new Chain())
    return this.#levels[sends] as Chain<Item>
  }
}

/** True if both accuse the same life at the same incarnation, by different accusers. */
function standBesides(held: Update, update: Update): boolean {
  return update.accuser !== undefined && held.accuser !== update.accuser && compareClaims(held.claim, update.claim) === 0
}

/** What every item of a chain carries; only its chain writes it. */
export interface Link<Item> {
  before: Item | undefined
  behind: Item | undefined
}

/**
 * A doubly linked list whose links are stored in its items: adding an item, or removing one from the middle, costs a few writes
 * and no memory. For items that constantly move from list to list, where hash tables would dominate the cost: with gossip's
 * levels as sets, starting 300 simulated members took a quarter longer.
 *
 * Keeps items in the order in which they were added. Bound: the caller's items, each in one chain at a time.
 */
export class Chain<Item extends Link<Item>> {
  #first: Item | undefined
  #last: Item | undefined

  /** The first item; {@link Link.behind} leads from it through the rest. */
  get first(): Item | undefined {
    return this.#first
  }

  add(item: Item): void {
    item.before = this.#last
    item.behind = undefined
    if (this.#last === undefined) this.#first = item
    else this.#last.behind = item
    this.#last = item
  }

  /** The item must be in this chain. */
  remove(item: Item): void {
    const { before, behind } = item
    if (before === undefined) this.#first = behind
    else before.behind = behind
    if (behind === undefined) this.#last = before
    else behind.before = before
    item.before = undefined
    item.behind = undefined
  }
}
