/** Follows the lists that have a member which a fault has taken from them, until all have dropped it. */
import { type Event, isAboutProcess, isRemoval, KIND } from './events.ts'
import { SEEN, type Views } from './views.ts'

/** What some observers made of the members that a fault took from them. */
export interface Reaction {
  /** The first suspicion or removal. Undefined if there was none, or if a suspicion was older than the fault. */
  readonly first: Event | undefined
  /** When none of them listed any of those members any more. Undefined if that did not happen. */
  readonly goneMs: number | undefined
}

/** The reaction of all observers of a panel to the loss of one member. */
export interface RowReaction extends Reaction {
  readonly panel: number
  readonly subject: number
  /** When the member was listed again, or else the fault ended. */
  readonly untilMs: number
}

export interface Loss {
  readonly subjects: readonly number[]
  readonly isLost: (observer: number, subject: number) => boolean
  /** The end of a split. Infinity for an instance that has ended, since it does not return. */
  readonly toMs: number
}

/** The reaction of some views, so far. */
class Tally implements Reaction {
  first: Event | undefined
  goneMs: number | undefined
  /** How many of them list their member. */
  listing = 0
  wasSuspected = false
  #hasRemoval = false

  doubted(event: Event): void {
    if (!this.wasSuspected && this.goneMs === undefined) this.first ??= event
  }

  dropped({ kind, atMs }: Event): void {
    this.#hasRemoval ||= isRemoval(kind)
    if (--this.listing === 0 && this.#hasRemoval) this.goneMs ??= atMs
  }
}

interface Row {
  readonly tally: Tally
  /** Those that list the member. */
  readonly observers: Set<number>
  /** A row shows all of its panel's observers, so it has a delay only if all of them have lost the member. */
  readonly isWhole: boolean
  untilMs?: number
}

export class Removals {
  readonly subjects: readonly number[]
  readonly events: Event[] = []
  /** Whether anybody has listed a lost member. */
  wasListed: boolean = false
  readonly #loss: Loss
  readonly #all = new Tally()
  /** By host. */
  readonly #panelOf: readonly number[]
  /** By subject, then by panel. */
  readonly #rows = new Map<number, readonly Row[]>()
  /** The subjects whose instances have ended, and those of them that have a new one. */
  readonly #ended = new Set<number>()
  readonly #restarted = new Set<number>()

  /** `views` is at the start of the fault. */
  constructor(loss: Loss, views: Views, panels: readonly (readonly number[])[], panelOf: readonly number[]) {
    this.subjects = loss.subjects
    this.#loss = loss
    this.#panelOf = panelOf
    for (const subject of loss.subjects) {
      this.#rows.set(
        subject,
        panels.map((panel) => this.#rowOf(views, panel, subject)),
      )
    }
  }

  get reaction(): Reaction {
    return { first: this.#all.first, goneMs: this.#all.goneMs }
  }

  /** The observers that still list a lost member. */
  get laggards(): readonly number[] {
    const rows = this.#rows.values().flatMap((own) => own)
    return [...new Set(rows.flatMap(({ observers }) => observers))].sort((one, other) => one - other)
  }

  /** Empty unless one of them has finished. */
  rows(endMs: number): readonly RowReaction[] {
    const rows = [...this.#rows].flatMap(([subject, own]) =>
      own.flatMap(({ tally: { first, goneMs }, isWhole, untilMs = Math.min(this.#loss.toMs, endMs) }, panel) =>
        isWhole ? [{ panel, subject, first, goneMs, untilMs }] : [],
      ),
    )
    return rows.some(({ goneMs }) => goneMs !== undefined) ? rows : []
  }

  isOver(ms: number): boolean {
    return ms > this.#loss.toMs || (this.#all.listing === 0 && this.#restarted.size === this.subjects.length)
  }

  apply(event: Event): void {
    const { kind, observer, subject, atMs } = event
    if (isAboutProcess(kind)) return this.#applyProcess(event)
    const row = this.#rows.get(subject)?.[this.#panelOf[observer] as number]
    if (row === undefined || !this.#loss.isLost(observer, subject)) return
    if (kind === KIND.join && !this.#restarted.has(subject)) {
      if (row.tally.goneMs !== undefined) row.untilMs ??= atMs
      // A member that drains may be removed and listed again before it is gone for good.
      if (this.#loss.toMs === Infinity && !this.#ended.has(subject)) this.#all.goneMs = undefined
      this.#list(row, observer)
    } else if (row.observers.has(observer) && (kind === KIND.suspect || isRemoval(kind))) {
      for (const tally of [this.#all, row.tally]) tally.doubted(event)
      if (kind === KIND.suspect) return
      this.events.push(event)
      this.#drop(row, event)
    }
  }

  #rowOf(views: Views, panel: readonly number[], subject: number): Row {
    const { isLost } = this.#loss
    const others = panel.filter((observer) => observer !== subject && views.up[observer] === 1)
    const lost = others.filter((observer) => isLost(observer, subject))
    const listing = lost.filter((observer) => views.stateOf(observer, subject) !== SEEN.absent)
    const isWhole = lost.length === others.length && listing.length > 0
    const row = { tally: new Tally(), observers: new Set<number>(), isWhole }
    for (const observer of listing) this.#list(row, observer)
    row.tally.wasSuspected = listing.some((observer) => views.stateOf(observer, subject) === SEEN.suspect)
    this.#all.wasSuspected ||= row.tally.wasSuspected
    return row
  }

  #applyProcess(event: Event): void {
    const { kind, observer: host, atMs } = event
    for (const rows of this.#rows.values()) this.#drop(rows[this.#panelOf[host] as number] as Row, event)
    if (this.#loss.toMs !== Infinity || !this.#rows.has(host)) return
    if (kind !== KIND.start) this.#ended.add(host)
    else if (this.#ended.has(host)) {
      this.#restarted.add(host)
      for (const row of this.#rows.get(host) ?? []) row.untilMs ??= atMs
    }
  }

  #list({ observers, tally }: Row, observer: number): void {
    if (observers.has(observer)) return
    observers.add(observer)
    tally.listing++
    this.#all.listing++
    this.wasListed = true
  }

  #drop({ observers, tally }: Row, event: Event): void {
    if (!observers.delete(event.observer)) return
    tally.dropped(event)
    this.#all.dropped(event)
  }
}
