/** Who sees whom, at a moment that moves through the events of a run. */
import { countBy, type Event, FLAGS, isAboutFlag, isAboutProcess, isRemoval, KIND } from './events.ts'
import type { RecordedHost } from './history.ts'

/** What is true for a while, whatever the members believe. */
export interface Fact {
  readonly fromMs: number
  /** By host: a number that is the same for hosts that reach one another, be it through other members. */
  readonly sides: readonly number[]
  /** The hosts whose processes are stalled. */
  readonly still: readonly number[]
}

export interface Run {
  readonly hosts: readonly RecordedHost[]
  readonly events: readonly Event[]
  /** The first is from 0. */
  readonly facts: readonly Fact[]
}

export const SEEN = { absent: 0, alive: 1, suspect: 2 } as const

export function factAt(facts: readonly Fact[], ms: number): Fact {
  return facts[Math.max(0, countBy(facts, ({ fromMs }) => fromMs, ms) - 1)] as Fact
}

export class Views {
  /** By observer, then by subject: see {@link SEEN}. */
  readonly seen: Uint8Array
  /** Likewise: the bits of {@link FLAGS}. */
  readonly flags: Uint8Array
  /** By host: 1 if it runs a member. */
  readonly up: Uint8Array
  /** The number of events that are in. */
  next = 0
  readonly #run: Run
  /** The members that have announced their end, while their processes still run. */
  readonly #departed = new Set<number>()
  /** By observer, then by subject: 1 if the instance that it last listed has ended. */
  readonly #outlived: Uint8Array
  #fact = 0
  #nowMs = -Infinity
  /** Counted on demand, and then kept up to date until the sides change. */
  #tally: { wrong: number; all: number } | undefined

  constructor(run: Run) {
    const size = run.hosts.length
    this.#run = run
    this.seen = new Uint8Array(size * size)
    this.flags = new Uint8Array(size * size)
    this.#outlived = new Uint8Array(size * size)
    this.up = new Uint8Array(size)
  }

  get fact(): Fact {
    return this.#run.facts[this.#fact] as Fact
  }

  /** When the next event or fact comes; infinite after the last. */
  get nextMs(): number {
    const { events, facts } = this.#run
    return Math.min(events[this.next]?.atMs ?? Infinity, facts[this.#fact + 1]?.fromMs ?? Infinity)
  }

  /** The events at that very time are included. Going back replays the run. */
  moveTo(ms: number): void {
    const { events, facts } = this.#run
    if (ms < this.#nowMs) {
      for (const table of [this.seen, this.flags, this.up, this.#outlived]) table.fill(0)
      this.#departed.clear()
      ;[this.next, this.#fact, this.#tally] = [0, 0, undefined]
    }
    this.#nowMs = ms
    while ((facts[this.#fact + 1]?.fromMs ?? NaN) <= ms) this.#nextFact()
    while ((events[this.next]?.atMs ?? NaN) <= ms) this.step()
  }

  /** Takes in the next event alone. */
  step(): void {
    this.#apply(this.#run.events[this.next++] as Event)
  }

  /** Whether the instance that the observer has last listed is the one that runs. */
  listsRunning(observer: number, subject: number): boolean {
    return this.up[subject] === 1 && this.#outlived[observer * this.up.length + subject] === 0
  }

  stateOf(observer: number, subject: number): number {
    return this.seen[observer * this.up.length + subject] as number
  }

  /** Only a member that is listed as alive shows its flags. */
  hasFlag(observer: number, subject: number, { bit }: { readonly bit: number }): boolean {
    const pair = observer * this.up.length + subject
    return this.seen[pair] === SEEN.alive && ((this.flags[pair] as number) & bit) !== 0
  }

  /** Whether the view matches the facts; undefined for the views of and about a stalled member, of one that has left, and about a host that never has one. */
  isRight(observer: number, subject: number): boolean | undefined {
    const { sides, still } = this.fact
    const [from, to] = [this.#run.hosts[observer], this.#run.hosts[subject]]
    if (observer === subject || this.up[observer] === 0 || to?.cluster === '' || still.includes(observer) || still.includes(subject)) return undefined
    if (this.#departed.has(observer)) return undefined
    const isThere = this.up[subject] === 1 && !this.#departed.has(subject) && sides[observer] === sides[subject] && from?.cluster === to?.cluster && to?.observes === false
    return this.stateOf(observer, subject) === (isThere ? SEEN.alive : SEEN.absent)
  }

  /** How many of all views are right, from 0 to 1. */
  get shareRight(): number {
    if (this.#tally === undefined) {
      let [wrong, all] = [0, 0]
      for (let observer = 0; observer < this.up.length; observer++) {
        for (let subject = 0; subject < this.up.length; subject++) {
          const answer = this.isRight(observer, subject)
          if (answer !== undefined) all++
          if (answer === false) wrong++
        }
      }
      this.#tally = { wrong, all }
    }
    const { wrong, all } = this.#tally
    return all === 0 ? 1 : (all - wrong) / all
  }

  #nextFact(): void {
    const [before, after] = [this.fact, this.#run.facts[this.#fact + 1] as Fact]
    if (before.sides.some((side, host) => side !== after.sides[host])) this.#tally = undefined
    const changed = new Set(before.still).symmetricDifference(new Set(after.still))
    this.#recount(changed, () => this.#fact++)
  }

  /** Makes a change that affects only the views of and about these hosts. */
  #recount(hosts: ReadonlySet<number>, change: () => unknown): void {
    this.#count(hosts, -1)
    change()
    this.#count(hosts, 1)
  }

  #count(hosts: ReadonlySet<number>, sign: 1 | -1): void {
    const tally = this.#tally
    if (tally === undefined) return
    const count = (answer: boolean | undefined): void => {
      if (answer !== undefined) tally.all += sign
      if (answer === false) tally.wrong += sign
    }
    for (const host of hosts) {
      for (let other = 0; other < this.up.length; other++) {
        count(this.isRight(host, other))
        if (!hosts.has(other)) count(this.isRight(other, host))
      }
    }
  }

  #apply({ kind, observer, subject }: Event): void {
    const size = this.up.length
    const pair = observer * size + subject
    if (kind === KIND.left && this.listsRunning(observer, subject) && !this.#departed.has(subject))
      this.#recount(new Set([subject]), () => this.#departed.add(subject))
    if (kind === KIND.join) this.#outlived[pair] = 0
    if (isAboutProcess(kind)) {
      if (kind !== KIND.start) for (let at = subject; at < size * size; at += size) this.#outlived[at] = 1
      this.#recount(new Set([subject]), () => {
        this.#departed.delete(subject)
        this.up[observer] = kind === KIND.start ? 1 : 0
        for (const table of [this.seen, this.flags]) table.fill(0, observer * size, (observer + 1) * size)
      })
    } else if (isAboutFlag(kind)) {
      for (const { bit, set, cleared } of Object.values(FLAGS)) {
        if (kind === set) this.flags[pair] = (this.flags[pair] as number) | bit
        if (kind === cleared) this.flags[pair] = (this.flags[pair] as number) & ~bit
      }
    } else {
      if (this.#tally !== undefined && this.isRight(observer, subject) === false) this.#tally.wrong--
      this.seen[pair] = isRemoval(kind) ? SEEN.absent : kind === KIND.suspect ? SEEN.suspect : SEEN.alive
      if (isRemoval(kind)) this.flags[pair] = 0
      if (this.#tally !== undefined && this.isRight(observer, subject) === false) this.#tally.wrong++
    }
  }
}
