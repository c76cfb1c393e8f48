import { type Incident, type IncidentCause, REFUSAL_CAUSES } from './incident.ts'

/** Each kind has a bound of its own, so that a flood of one kind never pushes out another. */
export const HISTORY_LIMITS = { removals: 400, stalls: 40, cutOffs: 20, refusals: 40 } as const

type Kind = keyof typeof HISTORY_LIMITS

/** An incident as the log holds it. Plain data. */
export interface LogEntry {
  /** Gives the order. An incident that is still going on is written again under the same ID. */
  readonly id: number
  readonly incident: Incident
}

/** The latest incidents. The engine's side writes one log, and the service's side keeps a copy. */
export class IncidentLog<Entry extends LogEntry = LogEntry> {
  /** Key: the ID, or {@link refusalKey}. The entry written last comes last. Bound: {@link HISTORY_LIMITS}. */
  readonly #byKind: Readonly<Record<Kind, Map<number | string, Entry>>> = {
    removals: new Map(),
    stalls: new Map(),
    cutOffs: new Map(),
    refusals: new Map(),
  }
  /** {@link IncidentLog.entries}, until the log changes. */
  #incidents: readonly Incident[] | undefined

  /** Freezes the incident. It replaces the entry with the same ID, or the same refusal of the same address. */
  put(entry: Entry): void {
    const { cause, name, accusers } = Object.freeze(entry.incident)
    Object.freeze(accusers)
    const kind = kindOf(cause)
    const key = kind === 'refusals' ? refusalKey(name, cause) : entry.id
    const entries = this.#byKind[kind]
    entries.delete(key)
    entries.set(key, entry)
    if (entries.size > HISTORY_LIMITS[kind])
      entries.delete(kind === 'stalls' || kind === 'cutOffs' ? oldestOfCommonestLength(entries) : oldest(entries))
    this.#incidents = undefined
  }

  /** How many attempts of that address are on record with that cause. */
  attempts(address: string, cause: IncidentCause): number {
    return this.#byKind.refusals.get(refusalKey(address, cause))?.incident.count ?? 0
  }

  /** Oldest first, with the evidence that is not public. */
  records(): readonly Entry[] {
    return Object.values(this.#byKind)
      .flatMap((entries) => [...entries.values()])
      .sort((a, b) => a.id - b.id)
  }

  /** Oldest first. Frozen. */
  entries(): readonly Incident[] {
    return (this.#incidents ??= Object.freeze(this.records().map(({ incident }) => incident)))
  }
}

export function kindOf(cause: IncidentCause): Kind {
  if (cause === 'stalled') return 'stalls'
  if (cause === 'cut-off') return 'cutOffs'
  return REFUSAL_CAUSES.some((refusal) => refusal === cause) ? 'refusals' : 'removals'
}

function refusalKey(address: string, cause: IncidentCause): string {
  return `${cause} ${address}`
}

function oldest<Key>(entries: ReadonlyMap<Key, LogEntry>): Key {
  return entries.keys().next().value as Key
}

/** Lengths are classed by powers of two, so that many harmless episodes never evict the long one that caused a removal. */
function oldestOfCommonestLength<Key>(entries: ReadonlyMap<Key, LogEntry>): Key {
  const classes = new Map<number, Key[]>()
  for (const [key, { incident }] of entries) {
    const magnitude = Math.clz32(incident.forMs ?? 0)
    if (classes.get(magnitude)?.push(key) === undefined) classes.set(magnitude, [key])
  }
  return [...classes.values()].reduce((most, keys) => (keys.length > most.length ? keys : most))[0] as Key
}
