/**
 * Who sees whom, at a moment that moves forward through the events of a run, and where a moment is drawn. The page of a report gets these
 * classes as source text, so that it shows exactly what was drawn: they refer to nothing outside themselves but types.
 */
import type { Event, RecordedHost } from './history.ts'

/** What is true for a while, whatever the members believe. */
export interface Fact {
  readonly fromMs: number
  /** By host: a number that is the same for hosts that reach one another, be it through others. */
  readonly sides: readonly number[]
  /** The hosts whose processes stand still. */
  readonly still: readonly number[]
}

export class Views {
  /** By observer, then by subject: 0 if not listed, 1 if alive, 2 if suspected. */
  readonly seen: Uint8Array
  /** By host: 1 if its process runs. */
  readonly up: Uint8Array
  /** The number of events that are in. */
  next = 0
  readonly #events: readonly Event[]
  readonly #hosts: readonly RecordedHost[]

  constructor(events: readonly Event[], hosts: readonly RecordedHost[]) {
    this.#events = events
    this.#hosts = hosts
    this.seen = new Uint8Array(hosts.length * hosts.length)
    this.up = new Uint8Array(hosts.length)
  }

  /** Applies the events until then, this time included. */
  advance(untilMs: number): void {
    for (let event = this.#events[this.next]; event !== undefined && event.atMs <= untilMs; event = this.#events[++this.next]) this.#apply(event)
  }

  /** Whether somebody who knows all would see it so; undefined where nobody can say: of and about processes that stand still. */
  isRight(observer: number, subject: number, { sides, still }: Fact): boolean | undefined {
    if (observer === subject || this.up[observer] === 0 || still.includes(observer) || still.includes(subject)) return undefined
    const [from, to] = [this.#hosts[observer], this.#hosts[subject]]
    const isThere = this.up[subject] === 1 && sides[observer] === sides[subject] && from?.cluster === to?.cluster && to?.observes === false
    return this.seen[observer * this.up.length + subject] === (isThere ? 1 : 0)
  }

  /** How many of all views are right, from 0 to 1. */
  shareRight(fact: Fact): number {
    let [right, all] = [0, 0]
    for (let observer = 0; observer < this.up.length; observer++) {
      if (this.up[observer] === 0) continue
      for (let subject = 0; subject < this.up.length; subject++) {
        const answer = this.isRight(observer, subject, fact)
        if (answer !== undefined) all++
        if (answer === true) right++
      }
    }
    return all === 0 ? 1 : right / all
  }

  #apply({ kind, observer, subject }: Event): void {
    const size = this.up.length
    if (kind >= 6) {
      this.up[observer] = kind === 6 ? 1 : 0
      this.seen.fill(0, observer * size, (observer + 1) * size)
    } else this.seen[observer * size + subject] = kind === 1 ? 2 : kind === 0 || kind === 2 ? 1 : 0
  }
}

/** A part of the run that is drawn from one share of the width to another, each from 0 to 1. */
export interface Stretch {
  readonly fromMs: number
  readonly toMs: number
  readonly from: number
  readonly to: number
  /** Nothing changes in it, and it is drawn much shorter than the others. */
  readonly isCut: boolean
}

export class TimeScale {
  readonly stretches: readonly Stretch[]

  /** They follow one another, and there is at least one. */
  constructor(stretches: readonly Stretch[]) {
    this.stretches = stretches
  }

  /** Where a time is drawn, from 0 to 1. */
  at(ms: number): number {
    const { fromMs, toMs, from, to } = this.stretches.find((one) => ms <= one.toMs) ?? this.stretches.at(-1) as Stretch
    return from + ((ms - fromMs) / (toMs - fromMs)) * (to - from)
  }

  /** The time that is drawn there. */
  ms(part: number): number {
    const { fromMs, toMs, from, to } = this.stretches.find((one) => part <= one.to) ?? this.stretches.at(-1) as Stretch
    return fromMs + ((part - from) / (to - from)) * (toMs - fromMs)
  }
}
