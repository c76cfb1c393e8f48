/** Records incidents on the engine's side, where they can be read while the service is blocked. */
import type { Absence } from '../../protocol/detection/absences.ts'
import type { JoinRefusal, Layer, LayerContext, LayerDefinition } from '../../protocol/layer.ts'
import type { Removal } from '../../protocol/members/roster.ts'
import type { ServiceState } from '../../protocol/service-state.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import { TokenBucket } from '../../protocol/tools/bucket.ts'
import { type Address, addressText, type Instance, type Instant, startOf } from '../../protocol/types.ts'
import type { Incident } from './incident.ts'
import { HISTORY_LIMITS, IncidentLog, type LogEntry } from './log.ts'
import { type Episode, OwnHealth } from './own-health.ts'
import { describeRemoval } from './removal.ts'
import { type HistoryStats, noIncidents } from './stats.ts'

/** Anybody can cause refusals, so changes other than removals cross the port in batches, at this rate. */
const BATCHES_PER_SECOND = 2
const BATCHES_AT_ONCE = 8

/** An incident with the evidence that stays on the engine's side. */
export interface IncidentRecord extends LogEntry {
  /** `atMs` by the monotonic clock. */
  readonly at: Instant
  /** Of a removal: the instance that was removed, where it was, and when its process had started. */
  readonly peer?: { readonly instance: Instance; readonly address: string; readonly startedAtMs: number }
  /** Of a stall or an isolation: its end so far, by the monotonic clock. */
  readonly until?: Instant
  /** Of a stall: only the service's event loop was blocked, beside a protocol thread. */
  readonly isService?: true | undefined
}

/** Entries for the service's copy of the log, oldest first. */
export type HistoryEvent = readonly LogEntry[]

export class HistoryLayer implements Layer<never> {
  readonly tasks: Layer['tasks'] = []
  readonly log: IncidentLog<IncidentRecord> = new IncidentLog()
  /** Removals are counted by the client, which knows whom the view hides. */
  readonly stats: HistoryStats & { readonly incidents: Record<string, number> } = { incidents: noIncidents() }
  readonly #context: LayerContext<HistoryEvent>
  readonly #health: OwnHealth
  readonly #batches: TokenBucket
  /** The first record of each episode. Bound: the episodes that still last. */
  readonly #episodes = new WeakMap<Episode, IncidentRecord>()
  /** Key: the instance in a refused handshake. Value: the address that it came from first. */
  readonly #joiners = new BoundedMap<string, string>(HISTORY_LIMITS.refusals)
  /** What the service's copy lacks. */
  #unsent: IncidentLog | undefined
  #nextId = 0

  constructor(context: LayerContext<HistoryEvent>, now: Instant) {
    this.#context = context
    this.#health = new OwnHealth(context, (episode, at) => this.#onEpisode(episode, at), now)
    this.#batches = new TokenBucket(BATCHES_PER_SECOND, BATCHES_AT_ONCE, now)
  }

  command(): void {}

  beforeRemoval(removal: Removal, now: Instant): void {
    const { memberRules, emit } = this.#context
    const { claim } = removal
    const peer = { instance: claim.instance, address: addressText(claim.address), startedAtMs: startOf(claim) }
    const record = this.#newRecord(describeRemoval(removal, memberRules.self.name, now), now)
    this.log.put({ ...record, peer })
    emit([{ id: record.id, incident: record.incident }])
  }

  /** A joiner that gets no reply also tries from other ports. Those attempts count for its own address. */
  onJoinRefused({ from, instance, cause }: JoinRefusal, now: Instant): void {
    const name = this.#joinerName(instance, from)
    this.#count(cause)
    this.#write(this.#newRecord({ name, cause, count: this.log.attempts(name, cause) + 1 }, now))
    this.#flushIfAllowed(now)
  }

  onAbsence(absence: Absence, now: Instant): void {
    this.#health.onAbsence(absence, now)
  }

  onWakeUp(_lateMs: number, now: Instant): void {
    this.#health.onWakeUp(now)
    this.#flushIfAllowed(now)
  }

  onServiceState(state: ServiceState, now: Instant): void {
    this.#health.onServiceState(state, now)
    if (state === 'responsive') this.#flush()
  }

  onEnd(): void {
    this.#flush()
  }

  #joinerName(instance: string, from: Address): string {
    const key = `${instance} ${from.host}`
    return this.#joiners.getOrInsertComputed(key, () => addressText(from))
  }

  #onEpisode(episode: Episode, now: Instant): void {
    const { cause, forMs, cpuMs, isService } = episode
    let first = this.#episodes.get(episode)
    if (first === undefined) {
      first = this.#newRecord({ name: this.#context.memberRules.self.name, cause }, now)
      this.#episodes.set(episode, first)
      this.#count(cause)
    }
    const times = { forMs: Math.round(forMs), ...(cpuMs !== undefined && { cpuMs: Math.round(cpuMs) }) }
    this.#write({ ...first, until: now, isService, incident: { ...first.incident, ...times } })
  }

  #newRecord(incident: Omit<Incident, 'atMs'>, now: Instant): IncidentRecord {
    return { id: this.#nextId++, at: now, incident: { atMs: Math.floor(this.#context.wallClock()), ...incident } }
  }

  #count(cause: string): void {
    this.stats.incidents[cause] = (this.stats.incidents[cause] ?? 0) + 1
  }

  #write(record: IncidentRecord): void {
    this.log.put(record)
    this.#unsent ??= new IncidentLog()
    this.#unsent.put({ id: record.id, incident: record.incident })
  }

  /** Events for a blocked service would queue up without limit. */
  #flushIfAllowed(now: Instant): void {
    if (this.#unsent !== undefined && !this.#health.isServiceBlocked && this.#batches.take(now)) this.#flush()
  }

  #flush(): void {
    if (this.#unsent !== undefined) this.#context.emit(this.#unsent.records())
    this.#unsent = undefined
  }
}

export const HISTORY: LayerDefinition<HistoryLayer> = {
  name: 'history',
  bodies: {},
  create: (context, now) => new HistoryLayer(context, now),
}
