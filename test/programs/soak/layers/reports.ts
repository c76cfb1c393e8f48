/** What the soak's processes exchange with their parent, and how it is judged. */
import type { Incident } from '../../../../src/index.ts'
import { median } from '../../bench/figures.ts'
import type { Removal } from '../evidence.ts'

/** A time on the machine's clock during which a process certainly held the lease. */
export interface Term {
  readonly token: number
  readonly fromMs: number
  readonly untilMs: number
}

export interface Subscription {
  /** The sequence number of the latest message from one publisher. */
  last: number
  /** A gap has come since that message. */
  hasGap: boolean
}

export interface Snapshot {
  readonly instance: string
  readonly members: string
  readonly published: number
  readonly received: number
  readonly gaps: number
  readonly replies: number
  /** By the publisher's instance. */
  readonly subscriptions: Readonly<Record<string, Subscription>>
  readonly presence: readonly string[]
  /** Its own stalls and isolations. */
  readonly incidents: readonly Incident[]
  readonly liveBytes: number
  readonly residentBytes: number
}

export type Command =
  | { readonly type: 'rest' }
  | { readonly type: 'snapshot' }
  | { readonly type: 'block'; readonly forMs: number }

export type Report =
  | { readonly type: 'started' }
  | { readonly type: 'term'; readonly term: Term }
  | { readonly type: 'violation'; readonly text: string }
  | { readonly type: 'removed'; readonly removal: Removal }
  | { readonly type: 'warning'; readonly code: string }
  | { readonly type: 'snapshot'; readonly snapshot: Snapshot }

export function leaseProblems(terms: readonly Term[]): string[] {
  const ordered = terms.toSorted((one, other) => one.fromMs - other.fromMs)
  if (ordered.length === 0) return ['the lease never had a holder']
  return ordered.slice(1).flatMap((term, index) => {
    const before = ordered[index]
    if (term.fromMs < before.untilMs)
      return [
        `two lease holders for ${Math.round(before.untilMs - term.fromMs)} ms: tokens ${before.token} and ${term.token}`,
      ]
    return term.token > before.token ? [] : [`the token went from ${before.token} to ${term.token}`]
  })
}

/** `finals` are the last snapshots of the members that have topics, and `killed` the instances that were killed while they published. */
export function endProblems(finals: ReadonlyMap<string, Snapshot>, killed: readonly string[]): string[] {
  const problems: string[] = []
  const [first] = finals.values()
  for (const [name, { instance, subscriptions, presence }] of finals) {
    if (presence.length === 0 || presence.join() !== first.presence.join())
      problems.push(`the presence of ${name} is empty or differs`)
    for (const [publisher, { instance: from, published }] of finals) {
      const { last = 0, hasGap = false } = subscriptions[from] ?? {}
      if (from !== instance && last < published && !hasGap)
        problems.push(`${name} lacks messages ${last + 1} to ${published} of ${publisher}, without a gap`)
    }
    for (const from of killed)
      if (subscriptions[from]?.hasGap === false)
        problems.push(`${name} had no gap after the instance ${from} was killed`)
  }
  return problems
}

/** The medians of the second and of the last fifth of the samples. The first fifth is warm-up. */
export function memoryTrend(samples: readonly number[]): readonly [early: number, late: number] {
  const fifth = Math.max(1, Math.floor(samples.length / 5))
  return [median(samples.slice(fifth, 2 * fifth)), median(samples.slice(-fifth))]
}
