/** Measures how the members reacted to each fault: who noticed it first, when it was removed, and how long the recovery took. */
import type { Band } from './bands.ts'
import { type Event, isAboutFlag, isAboutProcess, isRemoval, KIND } from './events.ts'
import { factAt, type Run, SEEN, Views } from './views.ts'

/** What some observers made of the members that a fault took from them. */
export interface Reaction {
  /** The first suspicion or removal. Undefined if there was none, or if a suspicion was older than the fault. */
  readonly first: Event | undefined
  /** When none of them listed any of those members any more. Undefined if that did not happen during the fault. */
  readonly goneMs: number | undefined
}

/** The reaction of all observers of a panel to the loss of one member. */
export interface RowReaction extends Reaction {
  readonly panel: number
  readonly subject: number
  /** When the member was listed again, or else the fault ended. */
  readonly untilMs: number
}

/** A process ended, or the network split. */
export interface Detection extends Reaction {
  readonly kind: 'down' | 'split'
  readonly label: string
  readonly fromMs: number
  readonly toMs: number
  readonly rows: readonly RowReaction[]
}

/** A fault ended while some lists were wrong. */
export interface Recovery {
  readonly kind: 'heal' | 'restart' | 'resume'
  /** Of the faults that ended. */
  readonly labels: readonly string[]
  readonly fromMs: number
  /** When all lists were correct; otherwise when the next fault began, or the run ended. */
  readonly toMs: number
  readonly outcome: 'agreed' | 'correct' | 'interrupted' | 'unfinished'
}

export interface Findings {
  readonly detections: readonly Detection[]
  readonly recoveries: readonly Recovery[]
}

interface Measured extends Run {
  readonly bands: readonly Band[]
  readonly panels: readonly (readonly number[])[]
  readonly endMs: number
}

export function findingsOf(run: Measured): Findings {
  return { detections: detectionsOf(run), recoveries: recoveriesOf(run) }
}

function detectionsOf(run: Measured): readonly Detection[] {
  const { bands, facts } = run
  const views = new Views(run)
  const splits = byTime(
    bands.filter(({ kind }) => kind === 'split'),
    ({ fromMs }) => fromMs,
  )
  return bands.flatMap((band) => {
    const { kind, fromMs } = band
    const together = kind === 'down' ? [band] : (splits.get(fromMs) ?? [])
    if ((kind !== 'down' && kind !== 'split') || together[0] !== band) return []
    views.moveTo(fromMs)
    const { sides } = views.fact
    const before = facts.findLast((fact) => fact.fromMs < fromMs)?.sides ?? []
    const isLost = (observer: number, subject: number): boolean =>
      kind === 'down'
        ? band.hosts.includes(subject)
        : views.up[subject] === 1 && sides[observer] !== sides[subject] && before[observer] === before[subject]
    const toMs = Math.min(...together.map((one) => one.toMs))
    const reactions = reactionsOf(run, views, isLost, toMs)
    const label = together.map((one) => one.label).join('; ')
    return reactions === undefined ? [] : [{ kind, label, fromMs, toMs, ...reactions }]
  })
}

/** Follows some views from the start of a fault until none of them lists its member. */
class Watch implements Reaction {
  first: Event | undefined
  goneMs: number | undefined
  listedAgainMs: number | undefined
  /** The views that list their member. */
  readonly listing = new Set<number>()
  wasSuspected = false
  #hasRemoval = false

  apply(event: Event, pair: number): void {
    const { kind, atMs } = event
    if (this.goneMs !== undefined) {
      if (kind === KIND.join) this.listedAgainMs ??= atMs
      return
    }
    if (!this.wasSuspected && (kind === KIND.suspect || isRemoval(kind))) this.first ??= event
    if (kind === KIND.join) this.listing.add(pair)
    this.#hasRemoval ||= isRemoval(kind)
    const isDropped = (isRemoval(kind) || isAboutProcess(kind)) && this.listing.delete(pair)
    if (isDropped && this.listing.size === 0 && this.#hasRemoval) this.goneMs = atMs
  }
}

/** `views` is at the start of the fault. Undefined if the fault took no listed member from anybody. */
function reactionsOf(
  { hosts, events, panels }: Measured,
  views: Views,
  isLost: (observer: number, subject: number) => boolean,
  toMs: number,
): (Reaction & Pick<Detection, 'rows'>) | undefined {
  const size = hosts.length
  const all = new Watch()
  const rows: { readonly panel: number; readonly subject: number; readonly watch: Watch }[] = []
  /** By observer, then by subject. */
  const watches = hosts.map(() => new Map<number, readonly Watch[]>())
  panels.forEach((observers, panel) => {
    for (const subject of hosts.keys()) {
      const others = observers.filter((observer) => observer !== subject)
      // A row shows all of its panel's observers, so it has a delay only if all of them have lost the member.
      const isWholeRow = others.every((observer) => views.up[observer] === 0 || isLost(observer, subject))
      const row = new Watch()
      const both = [all, row]
      for (const observer of others.filter((other) => isLost(other, subject))) {
        watches[observer]?.set(subject, both)
        const state = views.stateOf(observer, subject)
        for (const watch of state === SEEN.absent ? [] : both) {
          watch.listing.add(observer * size + subject)
          watch.wasSuspected ||= state === SEEN.suspect
        }
      }
      if (isWholeRow && row.listing.size > 0) rows.push({ panel, subject, watch: row })
    }
  })
  if (all.listing.size === 0) return undefined
  for (let index = views.next; (events[index]?.atMs ?? Infinity) <= toMs; index++) {
    const event = events[index] as Event
    if (isAboutFlag(event.kind)) continue
    const own = watches[event.observer] as Map<number, readonly Watch[]>
    for (const subject of isAboutProcess(event.kind) ? own.keys() : [event.subject])
      for (const watch of own.get(subject) ?? []) watch.apply(event, event.observer * size + subject)
  }
  return {
    first: all.first,
    goneMs: all.goneMs,
    rows: rows.map(({ panel, subject, watch: { first, goneMs, listedAgainMs = toMs } }) => ({
      panel,
      subject,
      first,
      goneMs,
      untilMs: listedAgainMs,
    })),
  }
}

const RECOVERIES: ReadonlyMap<Band['kind'], Recovery['kind']> = new Map([
  ['split', 'heal'],
  ['down', 'restart'],
  ['still', 'resume'],
])

function recoveriesOf(run: Measured): readonly Recovery[] {
  const { facts, endMs } = run
  const faults = run.bands.filter(({ kind }) => RECOVERIES.has(kind))
  const ends = byTime(
    faults.filter(({ isOpen, fromMs, toMs }) => !isOpen && toMs > fromMs),
    ({ toMs }) => toMs,
  )
  const views = new Views(run)
  return [...ends]
    .sort(([one], [other]) => one - other)
    .flatMap(([fromMs, ended]): readonly Recovery[] => {
      // A partition that another replaces has not healed.
      const isReplaced = faults.some((band) => band.kind === 'split' && band.fromMs === fromMs)
      const over = ended.filter(({ kind }) => kind !== 'split' || !isReplaced)
      const kind = [...RECOVERIES].find(([of]) => over.some((band) => band.kind === of))?.[1]
      views.moveTo(fromMs)
      if (kind === undefined || views.shareRight === 1) return []
      const labels = over.map(({ label }) => label)
      const nextFaultMs = faults.find((band) => band.fromMs > fromMs)?.fromMs
      while (views.nextMs < (nextFaultMs ?? Infinity)) {
        const toMs = views.nextMs
        views.moveTo(toMs)
        if (views.shareRight < 1) continue
        const { sides, still } = factAt(facts, toMs)
        const isWhole = still.length === 0 && new Set(sides.filter((_, host) => views.up[host] === 1)).size <= 1
        return [{ kind, labels, fromMs, toMs, outcome: isWhole ? 'agreed' : 'correct' }]
      }
      const outcome = nextFaultMs === undefined ? 'unfinished' : 'interrupted'
      return [{ kind, labels, fromMs, toMs: nextFaultMs ?? endMs, outcome }]
    })
}

function byTime(bands: readonly Band[], timeOf: (band: Band) => number): ReadonlyMap<number, readonly Band[]> {
  const groups = new Map<number, Band[]>()
  for (const band of bands) groups.set(timeOf(band), [...(groups.get(timeOf(band)) ?? []), band])
  return groups
}
