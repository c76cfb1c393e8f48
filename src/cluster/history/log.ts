import { type Incident, type IncidentCause, OWN_CAUSES, REFUSAL_CAUSES } from './incident.ts'
import { RemovalIndex } from './removal-index.ts'

/** Each kind has a bound of its own, so that a flood of one kind never evicts another. Within a kind, see {@link classOf}. */
export const HISTORY_LIMITS = { failures: 400, leaves: 400, stalls: 40, cutOffs: 20, refusals: 40 } as const

type Kind = keyof typeof HISTORY_LIMITS

type Keyed<Key, Entry> = [[Key, Entry], ...[Key, Entry][]]

/** An incident as the log holds it. Plain data. */
export interface LogEntry {
  /** Gives the order. An incident that is still going on is written again under the same ID. */
  readonly id: number
  readonly incident: Incident
  /** Of a removal, on the engine's side. */
  readonly peer?: { readonly address: string }
}

/** The latest incidents. The engine's side writes one log, and the service's side keeps a copy. */
export class IncidentLog<Entry extends LogEntry = LogEntry> {
  /** Key: the ID, or {@link refusalKey}. The entry written last comes last. Bound: {@link HISTORY_LIMITS}. */
  readonly #byKind: Readonly<Record<Kind, Map<number | string, Entry>>> = {
    failures: new Map(),
    leaves: new Map(),
    stalls: new Map(),
    cutOffs: new Map(),
    refusals: new Map(),
  }
  readonly #byName = new RemovalIndex<Entry>()
  readonly #byAddress = new RemovalIndex<Entry>()
  /** {@link IncidentLog.entries}, until the log changes. */
  #incidents: readonly Incident[] | undefined
  #lastEvictedFailure: Entry | undefined

  /** The removals, oldest first. */
  get #removals(): readonly Entry[] {
    const { failures, leaves } = this.#byKind
    return [...failures.values(), ...leaves.values()].sort((a, b) => a.id - b.id)
  }

  /** Every later removal is on record, unless it was a graceful leave. */
  get lastEvictedFailure(): Entry | undefined {
    return this.#lastEvictedFailure
  }

  lastRemovalOf(name: string): Entry | undefined {
    return this.#byName.get(name).at(-1)
  }

  lastRemovalAt(address: string): Entry | undefined {
    return this.#byAddress.get(address).at(-1)
  }

  /** Freezes the incident. It replaces the entry with the same ID, or the same refusal of the same address. */
  put(entry: Entry): void {
    const { cause, name, accusers } = Object.freeze(entry.incident)
    Object.freeze(accusers)
    const kind = kindOf(cause)
    const key = kind === 'refusals' ? refusalKey(name, cause) : entry.id
    const entries = this.#byKind[kind]
    this.#delete(kind, key)
    entries.set(key, entry)
    if (isRemoval(kind)) this.#byName.add(name, entry)
    if (entry.peer !== undefined) this.#byAddress.add(entry.peer.address, entry)
    if (entries.size > HISTORY_LIMITS[kind]) this.#evict(kind)
    this.#incidents = undefined
  }

  #delete(kind: Kind, key: number | string): void {
    const entry = this.#byKind[kind].get(key)
    if (entry === undefined) return
    this.#byKind[kind].delete(key)
    if (isRemoval(kind)) this.#byName.delete(entry.incident.name, entry)
    if (entry.peer !== undefined) this.#byAddress.delete(entry.peer.address, entry)
  }

  #evict(kind: Kind): void {
    const entries = this.#byKind[kind]
    const candidates = largestClass(entries)
    const spared = isRemoval(kind) ? lastOfSeveral(kind === 'leaves' ? this.#removals : entries.values()) : undefined
    const [key, entry] = candidates.find(([, each]) => spared?.has(each) !== true) ?? candidates[0]
    this.#delete(kind, key)
    if (kind === 'failures') this.#onFailureEvicted(entry)
  }

  /** If it was its member's last removal, the earlier leaves go too, or one would pass for the member's present state. */
  #onFailureEvicted(failure: Entry): void {
    if (failure.id > (this.#lastEvictedFailure?.id ?? -1)) this.#lastEvictedFailure = failure
    const others = this.#byName.get(failure.incident.name)
    if (others.every(({ id }) => id < failure.id)) for (const { id } of others) this.#delete('leaves', id)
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
  if (cause === 'left') return 'leaves'
  if (cause === 'stalled') return 'stalls'
  if (cause === 'cut-off') return 'cutOffs'
  return REFUSAL_CAUSES.some((refusal) => refusal === cause) ? 'refusals' : 'failures'
}

export function isRemoval(kind: Kind): boolean {
  return kind === 'failures' || kind === 'leaves'
}

function refusalKey(address: string, cause: IncidentCause): string {
  return `${cause} ${address}`
}

/**
 * Frequent incidents evict only their like: a job's exits never the crash, and short stalls never the long one that caused
 * a removal. This member's own incidents are classed by their length, in powers of two.
 */
function classOf({ cause, forMs = 0 }: Incident): string | number {
  return OWN_CAUSES.some((own) => own === cause) ? Math.clz32(forMs) : cause
}

/** Oldest first. */
function largestClass<Key, Entry extends LogEntry>(entries: ReadonlyMap<Key, Entry>): Keyed<Key, Entry> {
  const classes = new Map<string | number, Keyed<Key, Entry>>()
  for (const keyed of entries) {
    const name = classOf(keyed[1].incident)
    if (classes.get(name)?.push(keyed) === undefined) classes.set(name, [keyed])
  }
  return classes.values().reduce((largest, each) => (each.length > largest.length ? each : largest))
}

/** The last removal of each member that has several. Without it, an earlier one would pass for the member's present state. */
function lastOfSeveral<Entry extends LogEntry>(removals: Iterable<Entry>): ReadonlySet<Entry | undefined> {
  const last = new Map<string, Entry | undefined>()
  for (const entry of removals) last.set(entry.incident.name, last.has(entry.incident.name) ? entry : undefined)
  return new Set(last.values())
}
