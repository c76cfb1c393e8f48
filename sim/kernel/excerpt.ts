/**
 * Chooses the events that a failure shows. Each kind of event has a bounded list of its own, and the kinds take turns
 * to fill the excerpt, so thousands of calls cannot displace one lease term.
 */
import { escaped } from '../../src/input/characters.ts'
import { HealMessages } from './heal-messages.ts'

/** By kind: how many lines it gets in each turn. Earlier kinds choose first. */
const SHARES = {
  fault: 3,
  lease: 3,
  task: 2,
  stall: 2,
  gap: 2,
  /** An `ask()` that failed. */
  request: 2,
  /** A presence key is set while another member has it. */
  'shared-key': 1,
  /** Joins, leaves, and the end of a member. */
  member: 2,
  /** Refused, reset or timed out. */
  connection: 1,
  'error-log': 2,
  'warning-log': 1,
  log: 2,
  presence: 1,
  call: 1,
  warning: 1,
  relay: 1,
  /** Suspicions, updates and messages. */
  gossip: 1,
} as const

export type EventKind = keyof typeof SHARES

/** These go on all the time, so the last of them say little about a fault. Those next to it are kept as well. */
const ROUTINE: ReadonlySet<EventKind> = new Set(['error-log', 'warning-log', 'log', 'presence', 'call'])
/** How many of those are kept on each side of a fault, and for how many faults. */
const NEAR_FAULT = 2
const FAULTS = 3
/** How many of the messages around heals are chosen in each turn. */
const HEAL_SHARE = 3
/** Lines per kind. */
const KEPT = 40
/** A repeat joins one of this many latest lines of its kind, if that had an event within this time. */
const LOOK_BACK = 8
const REPEAT_MS = 5000
/** A repeat this close to the failure may be its cause, so it gets a line of its own. */
const RECENT_MS = 100
const NAMED_HOSTS = 3
const LONGEST_DETAIL = 400

export interface JournalEvent {
  readonly kind: EventKind
  readonly atMs: number
  /** Empty for commands, which no host carries out. */
  readonly who: string
  readonly what: string
  readonly detail: string
  /** Events with the same `what` and `subject` are repeats, and may share a line. Undefined if this one must not. */
  readonly subject?: string | undefined
  /** Repeats must also agree in this, as the updates of one change do. */
  readonly variant?: string | undefined
  /** Only a message has this. */
  readonly crossesHealedLink?: (() => boolean) | undefined
}

/** An event and its repeats. */
interface Line {
  /** How many lines were begun before it. */
  readonly number: number
  readonly first: JournalEvent
  last: JournalEvent
  count: number
  /** Bound: one more than {@link NAMED_HOSTS}. */
  readonly hosts: string[]
}

export class Excerpt {
  /** Oldest first. Bound: {@link KEPT} for each kind. */
  readonly #byKind = new Map(Object.keys(SHARES).map((kind) => [kind as EventKind, [] as Line[]]))
  /** Bound: twice {@link NEAR_FAULT} for each of {@link FAULTS}. */
  #nearFaults: Line[] = []
  #wantedAfterFault = 0
  readonly #nearHeals = new HealMessages<Line>()
  /** Repeats do not join a line from before the last fault. */
  #firstOpenLine = 0
  #lineCount = 0

  add(event: JournalEvent): void {
    const lines = this.#byKind.get(event.kind) as Line[]
    const repeated = this.#repeatedBy(event, lines)
    if (repeated !== undefined) {
      repeated.last = event
      repeated.count++
      if (repeated.hosts.length <= NAMED_HOSTS && !repeated.hosts.includes(event.who)) repeated.hosts.push(event.who)
      return
    }
    const line = lineOf(event, this.#lineCount++)
    if (lines.push(line) > KEPT) lines.shift()
    if (event.kind === 'fault') this.#firstOpenLine = this.#lineCount
    if (event.crossesHealedLink !== undefined) this.#nearHeals.add(line, event.crossesHealedLink)
    if (this.#wantedAfterFault > 0 && ROUTINE.has(event.kind)) {
      this.#wantedAfterFault--
      this.#keepNearFault([line])
    }
  }

  /** Keeps the routine events on both sides of this moment. */
  markFault(): void {
    const routine = [...ROUTINE].flatMap((kind) => this.#byKind.get(kind)?.slice(-NEAR_FAULT) ?? [])
    this.#keepNearFault(routine.sort((one, other) => one.number - other.number).slice(-NEAR_FAULT))
    this.#wantedAfterFault = NEAR_FAULT
  }

  markHeal(): void {
    this.#nearHeals.markHeal()
  }

  /** At most that many lines, the oldest first. Each states how many were left out before it. */
  lines(most: number, nowMs: number): string[] {
    const chosen = this.#choose(most, nowMs).sort((one, other) => one.number - other.number)
    const omitted = new Map(chosen.map((line, index) => [line, line.number - (chosen[index - 1]?.number ?? -1) - 1]))
    // A stall is noted when it has lasted, with the time at which it began.
    return chosen
      .flatMap((line) => partsOf(line, nowMs).map((part) => ({ part, omitted: omitted.get(part) ?? 0 })))
      .sort((one, other) => one.part.first.atMs - other.part.first.atMs)
      .map(({ part, omitted }) => `${textOf(part)}${omitted === 0 ? '' : `  [${omitted} omitted before]`}`)
  }

  #choose(most: number, nowMs: number): Line[] {
    const queues = [...this.#byKind].map(([kind, lines]) => ({
      share: SHARES[kind] as number,
      lines: byLastEvent(lines),
    }))
    queues.push({ share: NEAR_FAULT, lines: [...this.#nearFaults] }, { share: HEAL_SHARE, lines: this.#nearHeals.kept })
    const chosen = new Set<Line>()
    let room = most
    while (queues.some(({ lines }) => lines.length > 0)) {
      for (const line of queues.flatMap(({ share, lines }) => lines.splice(-share).reverse())) {
        const needed = partsOf(line, nowMs).length
        if (chosen.has(line) || needed > room) continue
        chosen.add(line)
        room -= needed
      }
    }
    return [...chosen]
  }

  #repeatedBy({ atMs, what, subject, variant }: JournalEvent, lines: readonly Line[]): Line | undefined {
    if (subject === undefined) return undefined
    for (let index = lines.length - 1; index >= Math.max(0, lines.length - LOOK_BACK); index--) {
      const line = lines[index] as Line
      if (line.number < this.#firstOpenLine) return undefined
      // What else happened to the subject in between must stay in order.
      const { last } = line
      if (last.subject === subject)
        return last.what === what && last.variant === variant && atMs - last.atMs <= REPEAT_MS ? line : undefined
    }
    return undefined
  }

  #keepNearFault(lines: readonly Line[]): void {
    this.#nearFaults = [...new Set([...this.#nearFaults, ...lines])].slice(-2 * NEAR_FAULT * FAULTS)
  }
}

export function timeText(ms: number): string {
  return `${ms.toFixed(3)} ms`
}

function lineOf(event: JournalEvent, number: number): Line {
  return { number, first: event, last: event, count: 1, hosts: [event.who] }
}

function byLastEvent(lines: readonly Line[]): Line[] {
  return lines.toSorted((one, other) => one.last.atMs - other.last.atMs)
}

/** The line, and its last event once more if that is recent and says something else. */
function partsOf(line: Line, nowMs: number): Line[] {
  const { first, last, count, number } = line
  if (last.detail === first.detail || nowMs - last.atMs > RECENT_MS) return [line]
  return [count === 2 ? lineOf(first, number) : line, lineOf(last, number)]
}

function textOf({ first: { atMs, who, what, detail }, last, count, hosts }: Line): string {
  const others = hosts.length > NAMED_HOSTS ? 'other hosts' : hosts.slice(1).join(' and ')
  const isOnceEach = count === hosts.length
  const repeats = isOnceEach ? `also ${others}` : `${count} times${others === '' ? '' : `, also ${others}`}`
  const shown = detail.length > LONGEST_DETAIL ? `${detail.slice(0, LONGEST_DETAIL)}…` : detail
  const event = `${timeText(atMs).padStart(14)}  ${who === '' ? '' : `${who}: `}${what} ${shown}`.trimEnd()
  return escaped(count === 1 ? event : `${event} (${repeats}, until ${last.atMs.toFixed(0)} ms)`)
}
