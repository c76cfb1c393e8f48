/** Who sees whom, at a moment that moves through the events of a run. */
import { type Event, FLAGS, isAboutFlag, isAboutProcess, isRemoval, KIND } from './events.ts'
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
  return facts.findLast(({ fromMs }) => fromMs <= ms) ?? (facts[0] as Fact)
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
  #fact = 0
  #nowMs = -Infinity
  /** Counted on demand, and then kept up to date until a process or a fact changes. */
  #tally: { wrong: number; readonly all: number } | undefined

  constructor(run: Run) {
    const size = run.hosts.length
    this.#run = run
    this.seen = new Uint8Array(size * size)
    this.flags = new Uint8Array(size * size)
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
      for (const table of [this.seen, this.flags, this.up]) table.fill(0)
      this.#departed.clear()
      ;[this.next, this.#fact, this.#tally] = [0, 0, undefined]
    }
    this.#nowMs = ms
    for (; this.#fact + 1 < facts.length && (facts[this.#fact + 1] as Fact).fromMs <= ms; this.#fact++) this.#tally = undefined
    for (let event = events[this.next]; event !== undefined && event.atMs <= ms; event = events[++this.next]) this.#apply(event)
  }

  stateOf(observer: number, subject: number): number {
    return this.seen[observer * this.up.length + subject] as number
  }

  /** Only a member that is listed as alive shows its flags. */
  hasFlag(observer: number, subject: number, { bit }: { readonly bit: number }): boolean {
    const pair = observer * this.up.length + subject
    return this.seen[pair] === SEEN.alive && ((this.flags[pair] as number) & bit) !== 0
  }

  /** Whether the view matches the facts; undefined for the views of and about a member that is stalled or has just left, and about a host that never has one. */
  isRight(observer: number, subject: number): boolean | undefined {
    const { sides, still } = this.fact
    const [from, to] = [this.#run.hosts[observer], this.#run.hosts[subject]]
    if (observer === subject || this.up[observer] === 0 || to?.cluster === '' || still.includes(observer) || still.includes(subject)) return undefined
    if (this.#departed.has(observer) || this.#departed.has(subject)) return undefined
    const isThere = this.up[subject] === 1 && sides[observer] === sides[subject] && from?.cluster === to?.cluster && to?.observes === false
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

  #apply({ kind, observer, subject }: Event): void {
    const size = this.up.length
    const pair = observer * size + subject
    const departures = this.#departed.size
    if (kind === KIND.left && this.up[subject] === 1) this.#departed.add(subject)
    else if (kind === KIND.join || isAboutProcess(kind)) this.#departed.delete(subject)
    if (this.#departed.size !== departures) this.#tally = undefined
    if (isAboutProcess(kind)) {
      this.up[observer] = kind === KIND.start ? 1 : 0
      for (const table of [this.seen, this.flags]) table.fill(0, observer * size, (observer + 1) * size)
      this.#tally = undefined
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
