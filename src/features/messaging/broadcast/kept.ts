/**
 * The broadcasts that are kept for those who have missed them, by who has said them. Where services say as much as members can
 * carry there are thousands, and others compare with them a hundred times a second.
 */
import { LONG_PARTITION_MS } from '../../../protocol/members/rules.ts'
import type { Entry } from '../../../protocol/members/table.ts'
import { firstWhere } from '../../../protocol/tools/lists.ts'
import { type Instance, type Instant, later } from '../../../protocol/types.ts'
import type { Broadcast } from './codec.ts'

/** Milliseconds for which a broadcast is kept: longer than a member can be cut off and still hear it. */
export const KEPT_MS: number = LONG_PARTITION_MS

/** What a held broadcast costs in memory beyond its data. */
const OVERHEAD_BYTES = 448

/** The share of an author's broadcasts that is evicted at once, so that the search for that author is rare. */
const EVICTED_SHARE = 1 / 64

/** Milliseconds after which a broadcast that somebody lacks counts as missed: before that it is probably on its way. */
export const MISSED_AFTER_MS = 500

/** A broadcast that this member has said or heard. */
export interface Kept {
  readonly said: Omit<Broadcast, 'ageMs'>
  bornAt: Instant
  /** It was read after a stall, and may be younger by the length of that. */
  readonly mayBeYounger?: boolean
  /** Until then whoever lacks it is told by others. */
  toldFrom: Instant
  /** It is so much older if a jump of the wall clock was a suspend. */
  jumpMs?: number
  /** Defined if it was too old to deliver while this member's own age was in doubt: when it was said, by the age it came with. */
  undeliveredFrom?: Instant | undefined
  /** Whom it is still to be sent to. Bound: `broadcastSends`, and those reminded of a question. */
  readonly targets: Entry[]
}

export function costOf({ data }: Pick<Broadcast, 'data'>): number {
  return data.length + OVERHEAD_BYTES
}

export function withAge({ said, bornAt }: Kept, now: Instant): Broadcast {
  return { ...said, ageMs: Math.min(KEPT_MS, Math.floor(now - bornAt)) }
}

/** One author's broadcasts. */
export interface Log {
  /** In the order of their numbers; never empty. */
  items: Kept[]
  bytes: number
  hasEvicted: boolean
}

export class KeptBroadcasts {
  /** Bound: `#limitBytes`. */
  readonly #logs = new Map<Instance, Log>()
  /** Its keys in order. */
  readonly #instances: Instance[] = []
  readonly #onEvicted: (count: number) => void
  /** Beyond this the author that takes most room loses its oldest, so nobody can push out the broadcasts of others. */
  readonly #limitBytes: number
  #size = 0
  #bytes = 0

  constructor(limitBytes: number, onEvicted: (count: number) => void) {
    this.#limitBytes = limitBytes
    this.#onEvicted = onEvicted
  }

  get size(): number {
    return this.#size
  }

  get bytes(): number {
    return this.#bytes
  }

  get logs(): ReadonlyMap<Instance, Readonly<Log>> {
    return this.#logs
  }

  /** The logs of the authors after that one, in the order of their instances. */
  *logsAfter(last: Instance): Generator<readonly [Instance, Readonly<Log>]> {
    for (let index = this.#placeBehind(last); index < this.#instances.length; index++) {
      const instance = this.#instances[index] as Instance
      yield [instance, this.#logs.get(instance) as Log]
    }
  }

  add(kept: Kept): void {
    const { instance, number } = kept.said
    const log = this.#logs.get(instance) ?? { items: [], bytes: 0, hasEvicted: false }
    if (log.items.length === 0) {
      this.#logs.set(instance, log)
      this.#instances.splice(this.#placeBehind(instance), 0, instance)
    }
    log.items.splice(
      firstWhere(log.items, ({ said }) => said.number > number),
      0,
      kept,
    )
    log.bytes += costOf(kept.said)
    this.#bytes += costOf(kept.said)
    this.#size++
    while (this.#bytes > this.#limitBytes) this.#evict()
  }

  /** All that is kept may be `jumpMs` older than it seems. Before `until`, it repairs only peers that are owed it either way. */
  withhold(until: Instant, jumpMs: number): void {
    for (const { items } of this.#logs.values()) {
      for (const kept of items) Object.assign(kept, { toldFrom: until, jumpMs })
    }
  }

  /** What is withheld until then is so much older. */
  ageWithheld(until: Instant, byMs: number): void {
    for (const { items } of this.#logs.values()) {
      for (const kept of items) if (kept.toldFrom === until) kept.bornAt = later(kept.bornAt, -byMs)
    }
  }

  /** Returns what was dropped, each author's in order. Looks at all that is kept. */
  dropOutdated(now: Instant): readonly Kept[] {
    return [...this.#logs].flatMap(([instance, log]) =>
      this.#drop(instance, log, ({ bornAt }) => now - bornAt >= KEPT_MS),
    )
  }

  /**
   * What is wanted and outside the ranges given for its author; authors without ranges are skipped. They take turns, so
   * a prolific one does not delay the others.
   */
  *missing(
    rangesOf: (instance: Instance) => readonly number[] | undefined,
    isWanted: (kept: Kept) => boolean,
  ): Generator<Kept> {
    let turns = [...this.#logs].flatMap(([instance, { items }]) => {
      const ranges = rangesOf(instance)
      return ranges === undefined ? [] : [outside(items, ranges, isWanted)]
    })
    while (turns.length > 0) {
      const round = turns
      turns = []
      for (const author of round) {
        const next = author.next()
        if (next.done === true) continue
        yield next.value
        turns.push(author)
      }
    }
  }

  #placeBehind(instance: Instance): number {
    return firstWhere(this.#instances, (other) => other > instance)
  }

  #evict(): void {
    const [instance, log] = [...this.#logs].reduce((largest, other) =>
      other[1].bytes > largest[1].bytes ? other : largest,
    )
    const count = Math.ceil(log.items.length * EVICTED_SHARE)
    log.hasEvicted = true
    this.#drop(instance, log, (_, index) => index < count)
    this.#onEvicted(count)
  }

  #drop(instance: Instance, log: Log, matches: (kept: Kept, index: number) => boolean): readonly Kept[] {
    const dropped = log.items.filter(matches)
    if (dropped.length === 0) return dropped
    const bytes = dropped.reduce((sum, { said }) => sum + costOf(said), 0)
    log.items = log.items.filter((kept, index) => !matches(kept, index))
    log.bytes -= bytes
    this.#bytes -= bytes
    this.#size -= dropped.length
    if (log.items.length === 0) {
      this.#logs.delete(instance)
      this.#instances.splice(this.#placeBehind(instance) - 1, 1)
    }
    return dropped
  }
}

/** Those whose numbers are in none of the ranges, which must rise. */
function* outside(
  items: readonly Kept[],
  ranges: readonly number[],
  isWanted: (kept: Kept) => boolean,
): Generator<Kept> {
  let place = 0
  for (let index = 0; index <= ranges.length; index += 2) {
    const [first = Infinity, last = Infinity] = ranges.slice(index, index + 2)
    for (let kept = items[place]; kept !== undefined && kept.said.number < first; kept = items[++place])
      if (isWanted(kept)) yield kept
    place = Math.max(
      place,
      firstWhere(items, ({ said }) => said.number > last),
    )
  }
}
