import { type Incident, type IncidentCause, OWN_CAUSES, REFUSAL_CAUSES } from './incident.ts'

/** Each kind has a bound of its own, so that a flood of one kind never pushes out another. */
export const HISTORY_LIMITS = { removals: 512, own: 64, refusals: 64 } as const

/** An incident as the log holds it. Plain data. */
export interface LogEntry {
  /** Rises with each incident. An entry with the same ID replaces the earlier one. */
  readonly id: number
  readonly incident: Incident
}

/** The latest incidents. The engine's side writes one log, and the service's side keeps a copy. */
export class IncidentLog<Entry extends LogEntry = LogEntry> {
  /** Key: the ID, in rising order. Bound: {@link HISTORY_LIMITS}. */
  readonly #byKind = {
    removals: new Map<number, Entry>(),
    own: new Map<number, Entry>(),
    refusals: new Map<number, Entry>(),
  }
  /** {@link IncidentLog.entries}, until the log changes. */
  #incidents: readonly Incident[] | undefined

  /** Freezes the incident. */
  put(entry: Entry): void {
    Object.freeze(entry.incident.accusers)
    const kind = kindOf(Object.freeze(entry.incident).cause)
    const entries = this.#byKind[kind].set(entry.id, entry)
    if (entries.size > HISTORY_LIMITS[kind]) entries.delete(entries.keys().next().value as number)
    this.#incidents = undefined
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

function kindOf(cause: IncidentCause): keyof typeof HISTORY_LIMITS {
  if (OWN_CAUSES.some((own) => own === cause)) return 'own'
  return REFUSAL_CAUSES.some((refusal) => refusal === cause) ? 'refusals' : 'removals'
}
