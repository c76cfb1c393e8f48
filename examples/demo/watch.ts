/** Waits until each process has reported what it was expected to see, or the time is up. */
import type { ClusterEvent } from 'rollcall'
import type { Status } from './messages.ts'
import { duration } from './screen.ts'

export type Told = ClusterEvent<Status>

export interface Sight {
  /** `web join`: the end of a sentence that begins with `api did not see`. */
  readonly what: string
  readonly isIt: (event: Told) => boolean
}

/** What one process must see. */
export interface Expectation {
  readonly observer: string
  readonly sights: readonly Sight[]
  /** What it must not see before it has seen all of that. */
  readonly never?: Sight | undefined
}

export interface Outcome {
  readonly observer: string
  /** Empty if everything was seen. */
  readonly unseen: readonly Sight[]
  /** What was seen although it must not be. */
  readonly seenAmiss: Sight | undefined
  /** The limit of the wait. */
  readonly limitMs: number
}

export class Watch {
  /** Resolves when all outcomes are known: one per expectation, in the order given. */
  readonly outcomes: Promise<readonly Outcome[]>
  readonly #expectations: readonly Expectation[]
  /** What has not been seen yet. Key: observer. Bound: the expectations, one per observer. */
  readonly #unseen = new Map<string, readonly Sight[]>()
  /** Key: observer. Bound: the same. */
  readonly #seenAmiss = new Map<string, Sight>()
  #timer: NodeJS.Timeout | undefined
  #limitMs = 0
  #resolve!: (outcomes: readonly Outcome[]) => void

  /** Events count from now on. There is no time limit until {@link Watch.limit} sets one. */
  constructor(expectations: readonly Expectation[]) {
    this.#expectations = expectations
    for (const { observer, sights } of expectations) this.#unseen.set(observer, sights)
    this.outcomes = new Promise((resolve) => (this.#resolve = resolve))
  }

  limit(ms: number): void {
    this.#limitMs = ms
    if (this.#unseen.size > 0) this.#timer = setTimeout(() => this.end(), ms)
  }

  /** Returns whether the event was awaited, or must not happen. */
  told(observer: string, event: Told): boolean {
    const waitedFor = this.#unseen.get(observer)
    if (waitedFor === undefined) return false
    const amiss = this.#expectations.find((expectation) => expectation.observer === observer)?.never
    const isAmiss = amiss?.isIt(event) === true
    if (isAmiss) this.#seenAmiss.set(observer, amiss)
    const unseen = waitedFor.filter((sight) => !sight.isIt(event))
    if (unseen.length > 0) this.#unseen.set(observer, unseen)
    else this.#unseen.delete(observer)
    if (this.#unseen.size === 0) this.end()
    return isAmiss || unseen.length < waitedFor.length
  }

  /** Ends the wait for whatever has not been seen by now. */
  end(): void {
    clearTimeout(this.#timer)
    this.#resolve(this.#expectations.map(({ observer }) => {
      return { observer, unseen: this.#unseen.get(observer) ?? [], seenAmiss: this.#seenAmiss.get(observer), limitMs: this.#limitMs }
    }))
  }
}

export function isGood({ unseen, seenAmiss }: Outcome): boolean {
  return unseen.length === 0 && seenAmiss === undefined
}

/** Of an outcome that is not good. Such as `api did not see web join within 500 ms`, without the first word. */
export function verdict({ unseen, seenAmiss, limitMs }: Outcome): string {
  if (seenAmiss !== undefined) return `SAW ${seenAmiss.what}, which must not happen`
  return `did not see ${listed(unseen)} within ${duration(limitMs)}`
}

/** Such as `web, mail and auth join` if all do the same. */
function listed(sights: readonly Sight[]): string {
  const halves = sights.map(({ what }) => /^(\S+) (.*)$/.exec(what) ?? ['', what, ''])
  const [first] = halves
  if (halves.length < 2 || !halves.every(([, , done]) => done === first?.[2])) return sights.map(({ what }) => what).join(' and ')
  const names = halves.map(([, name]) => name)
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)} ${first?.[2]}`
}
