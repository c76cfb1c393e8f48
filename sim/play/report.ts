/** The result of a play, as plain data to print, to keep and to compare; and the {@link Measurement} that it comes from. */
import { normalizeOptions, type ProtocolOptions, resolveSettings } from '../../src/cluster/options.ts'
import { convergenceMs } from '../../src/protocol/settings/formulas.ts'
import type { Settings } from '../../src/protocol/settings/settings.ts'
import { longestSuspicionMs } from '../checks/promised.ts'
import { FAULT_KINDS, type FaultKind } from '../kernel/faults.ts'
import type { LatencyOptions } from '../kernel/latency.ts'
import { Trace } from '../kernel/trace.ts'
import type { SimulationStats } from '../simulation/observations.ts'
import type { Simulation } from '../simulation/simulation.ts'
import { metadataLagMs, RecentMetadata } from './checks/recent-metadata.ts'
import { endMs, endsProcess, hostsOf, type Scenario, type Step } from '../scenario/scenario.ts'

/**
 * - `safety`: something happened that must never happen.
 * - `liveness`: something that must happen did not happen in time.
 * - `crash`: code threw, could not start, or never came to rest.
 */
export type FailureKind = 'safety' | 'liveness' | 'crash'

export interface PlayFailure {
  readonly ok: false
  readonly kind: FailureKind
  /** What found it: the name of a checker or of an invariant. */
  readonly checker?: string | undefined
  /** The whole message, with seed, virtual time and the last events. */
  readonly message: string
  /** The stack of what was thrown; only for a crash. */
  readonly stack?: string | undefined
  readonly atMs: number
}

export type Outcome = { readonly ok: true } | PlayFailure

/**
 * How long it took until others knew that a process had ended without saying so; undefined where nobody noticed, or not all did.
 */
export interface Detection {
  readonly host: string
  readonly atMs: number
  /** Milliseconds from the end of the process to the first `leave`. */
  readonly firstMs: number | undefined
  /** Milliseconds from the end of the process until nobody listed that life any more. */
  readonly allMs: number | undefined
}

/** What a host sent, all its processes together. */
export interface Sent {
  readonly packets: number
  readonly bytes: number
}

export interface PlayReport {
  readonly outcome: Outcome
  /** When the last fault was over, in virtual milliseconds. */
  readonly quietFromMs: number
  /** Milliseconds from then until all saw each other as they are; undefined if they never did. */
  readonly convergedAfterMs: number | undefined
  /** The longest that this may take: `bounds` of the slowest member's settings, for all hosts that ever existed. */
  readonly boundMs: number
  /** `convergedAfterMs` divided by `boundMs`. */
  readonly ratio: number | undefined
  /** Virtual time at the end. */
  readonly endedAtMs: number
  readonly stats: SimulationStats
  /** By host. */
  readonly sent: Readonly<Record<string, Sent>>
  /** How often each kind of fault happened; kinds that never did are left out. */
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>
  /** One per crashed process and per vanished machine, where another member ran that could notice. */
  readonly detections: readonly Detection[]
  readonly traceHash: string
  /** Hash of the events that each member had about each other, without times: differs if a fault changed more than timing. */
  readonly outcomeHash: string
}

/** Probe rounds within which a member whose probes fail without a fault begins a suspicion that shows it. */
const CALM_ROUNDS = 20

/** Measures a play of a scenario while it goes on, and makes the report. */
export class Measurement<S, M> {
  quietFromMs: number
  readonly detections: Detections<S, M>
  convergedAfterMs: number | undefined
  readonly #sim: Simulation<S, M>
  readonly #members: number
  readonly #options: readonly ProtocolOptions[]
  readonly #events = new EventOrder()
  /** By host. */
  readonly #sent = new Map<string, { packets: number; bytes: number }>()

  /** `options` are those of each member so far, and of its earlier lives; the list grows. */
  constructor(sim: Simulation<S, M>, scenario: Scenario, options: readonly ProtocolOptions[]) {
    this.#sim = sim
    this.#options = options
    this.quietFromMs = endMs(scenario)
    this.#members = Math.max(2, hostsOf(scenario).length)
    this.detections = new Detections(sim)
    this.#events.listen(sim)
    for (const host of hostsOf(scenario)) this.#sent.set(host, { packets: 0, bytes: 0 })
    sim.onEachDatagram((sender, _receiver, bytes) => this.#count(sender.name, bytes.length))
  }

  /** How long it may take until all see the same. */
  get boundMs(): number {
    return this.#slowest((settings) => convergenceMs(settings, this.#members))
  }

  /** How long the views must stay in agreement: some rounds of probes, and the suspicion that the last of them may begin. */
  get calmMs(): number {
    return this.#slowest((settings) => CALM_ROUNDS * settings.probeIntervalMs + longestSuspicionMs(settings, this.#members))
  }

  /** Follows the members' metadata from now on. The links must keep this latency, and have no faults. */
  watchMetadata(latencyMs: LatencyOptions | undefined): RecentMetadata<S, M> {
    const lagMs = (changing: number): number => this.#slowest((settings) => metadataLagMs(settings, { members: this.#members, changing, latencyMs }))
    return new RecentMetadata(this.#sim, { keptMs: this.boundMs + lagMs(this.#members), lagMs })
  }

  /** The slowest member determines how long all take. */
  #slowest(lastsMs: (settings: Settings) => number): number {
    // Programs choose their own options, and may have no member at all.
    const all = [...this.#options, ...this.#sim.hosts.flatMap((host) => this.#sim.memberOf(host)?.options ?? [])]
    return (all.length === 0 ? [{}] : all).reduce<number>((longest, options) => Math.max(longest, lastsMs(resolveSettings(normalizeOptions(options)))), 0)
  }

  get nowMs(): number {
    return this.#sim.now
  }

  report(outcome: Outcome): PlayReport {
    const { convergedAfterMs, boundMs } = this
    const { faults } = this.#sim.stats()
    return {
      outcome,
      quietFromMs: this.quietFromMs,
      convergedAfterMs,
      boundMs,
      ratio: convergedAfterMs === undefined ? undefined : convergedAfterMs / boundMs,
      endedAtMs: this.#sim.now,
      stats: this.#sim.stats(),
      sent: Object.fromEntries(this.#sent) satisfies Record<string, Sent>,
      faults: Object.fromEntries(FAULT_KINDS.flatMap((kind) => (faults[kind] === 0 ? [] : [[kind, faults[kind]]]))),
      detections: this.detections.found,
      traceHash: this.#sim.traceHash,
      outcomeHash: this.#events.hash,
    }
  }

  #count(host: string, bytes: number): void {
    const sent = this.#sent.get(host)
    if (sent === undefined) return
    sent.packets++
    sent.bytes += bytes
  }
}

/** A process that ended without saying so. */
interface EndedProcess {
  readonly host: string
  /** The name of its member. */
  readonly name: string
  readonly instance: string
  readonly atMs: number
  firstMs: number | undefined
  allMs: number | undefined
}

/** How long it takes until the others know of each process that ended without leaving. */
class Detections<S, M> {
  readonly #sim: Simulation<S, M>
  /** In the order of their ends; at most one per crash, exit and vanish of the scenario. */
  readonly #ended: EndedProcess[] = []

  constructor(sim: Simulation<S, M>) {
    this.#sim = sim
    sim.on('leave', (_observer, member) => {
      for (const ended of this.#ended) {
        if (ended.instance !== member.instance) continue
        ended.firstMs ??= sim.now - ended.atMs
        this.#look(ended)
      }
    })
  }

  /** Called before a step is carried out: afterwards nobody can tell whether it ended anything. */
  before(step: Step): void {
    if (!endsProcess(step) || step.do === 'leave') return
    const { running } = this.#sim
    const member = this.#sim.memberOf(step.host)
    if (member === undefined || !running.includes(step.host) || running.length === 1) return
    const { name, instance } = member.cluster.self
    this.#ended.push({ host: step.host, name, instance, atMs: step.atMs, firstMs: undefined, allMs: undefined })
  }

  /** Called after each step, as the last member that still listed the ended one may itself have ended. */
  after(): void {
    for (const ended of this.#ended) this.#look(ended)
  }

  get found(): readonly Detection[] {
    return this.#ended.map(({ host, atMs, firstMs, allMs }) => ({ host, atMs, firstMs, allMs }))
  }

  /** Looks whether any running member still lists it. */
  #look(ended: EndedProcess): void {
    if (ended.firstMs === undefined || ended.allMs !== undefined) return
    const isListed = this.#sim.running.some((host) => this.#sim.memberOf(host)?.cluster.member(ended.name)?.instance === ended.instance)
    if (!isListed) ended.allMs = this.#sim.now - ended.atMs
  }
}

/**
 * The events that each member had about each other, in order and without times. A fault that only shifts times does not change
 * them, so their hash shows whether a fault changed an outcome.
 */
class EventOrder {
  /** Key: observer and name, with a space between. Value: the events, in words. Bound: one per pair of hosts. */
  readonly #events = new Map<string, string>()

  listen<S, M>(sim: Simulation<S, M>): void {
    for (const kind of ['join', 'update', 'suspect', 'recover'] as const) {
      sim.on(kind, (observer, { name }) => this.#add(observer, name, kind))
    }
    sim.on('leave', (observer, { name }, reason) => this.#add(observer, name, reason))
  }

  get hash(): string {
    const trace = new Trace()
    for (const [pair, events] of [...this.#events].sort(([one], [other]) => (one < other ? -1 : 1))) trace.command(0, `${pair}:${events}`)
    return trace.hash
  }

  #add(observer: string, name: string, what: string): void {
    const pair = `${observer} ${name}`
    this.#events.set(pair, `${this.#events.get(pair) ?? ''} ${what}`)
  }
}
