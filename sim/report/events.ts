/** The events of a run, from which a report derives all that it shows about the member lists. */

export const KIND = {
  // The observer's list changed.
  join: 0,
  suspect: 1,
  recover: 2,
  left: 3,
  failed: 4,
  replaced: 5,
  // The observer's own process runs a member, has ended, or runs without a member.
  start: 6,
  end: 7,
  memberless: 8,
  // A flag of a listed member changed.
  busy: 9,
  responsive: 10,
  indirect: 11,
  direct: 12,
  leaving: 13,
  staying: 14,
} as const

export type Flag = 'busy' | 'indirect' | 'leaving'

/** Each flag's bit, and the events that set and clear it. */
export const FLAGS: Readonly<Record<Flag, { readonly bit: number; readonly set: number; readonly cleared: number }>> = {
  busy: { bit: 1, set: KIND.busy, cleared: KIND.responsive },
  indirect: { bit: 2, set: KIND.indirect, cleared: KIND.direct },
  leaving: { bit: 4, set: KIND.leaving, cleared: KIND.staying },
}

export const FLAG_NAMES: readonly Flag[] = ['busy', 'indirect', 'leaving']

/** The cause of an event that no packet caused. For a packet, the cause is the number of its sender. */
export const BY = { timer: -1, refusal: -2, command: -3 } as const

/** Hosts are numbers, in the order in which they were added. */
export interface Event {
  readonly atMs: number
  /** See {@link KIND}. */
  readonly kind: number
  readonly observer: number
  readonly subject: number
  /** See {@link BY}. */
  readonly by: number
  /** When that packet was sent; otherwise the time of the event. */
  readonly sinceMs: number
}

/** Traffic is counted in bins of this length. */
export const TRAFFIC_BIN_MS = 500

export function isAboutProcess(kind: number): boolean {
  return kind >= KIND.start && kind <= KIND.memberless
}

export function isAboutFlag(kind: number): boolean {
  return kind > KIND.memberless
}

export function isRemoval(kind: number): boolean {
  return kind >= KIND.left && kind <= KIND.replaced
}

/** How many of these items, which are in the order of their times, have happened by then. */
export function countUntil(items: readonly { readonly atMs: number }[], ms: number): number {
  return countBy(items, ({ atMs }) => atMs, ms)
}

/** The same for items that have their times under another name. */
export function countBy<Item>(items: readonly Item[], timeOf: (item: Item) => number, ms: number): number {
  let [low, high] = [0, items.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (timeOf(items[middle] as Item) <= ms) low = middle + 1
    else high = middle
  }
  return low
}
