/** A history to feed checkers with, written by hand: what one or several members hold, as their tables would tell of it. */
import type { CheckedWorld, Checker, SentPacket, Transition, WatchedCluster, WatchedLife } from '../../../sim/checks/checker.ts'
import { LifeRecorder, type RecordedMember } from '../../../sim/checks/life.ts'
import { Paths } from '../../../sim/checks/progress/paths.ts'
import { Faults } from '../../../sim/kernel/faults.ts'
import { type CauseSource, STARTED } from '../../../sim/kernel/scheduler.ts'
import type { MembershipKind } from '../../../sim/kernel/trace.ts'
import type { Member } from '../../../src/cluster/view/member.ts'
import { Entry, type Suspicion, type Verdict } from '../../../src/protocol/members/table.ts'
import type { LeaveReason } from '../../../src/protocol/outbox.ts'
import { suspicionSpan } from '../../../src/protocol/settings/formulas.ts'
import type { Claim, ClaimState, Incarnation, Instance, Instant, MessageKind } from '../../../src/protocol/types.ts'

/** The address in all claims. It leads to everybody. */
const CLAIMED_HOST = '10.0.0.1'

/** `alive 5` of the life `instance`, which is the name's own where none is given. */
export function claimOf(name: string, state: ClaimState, incarnation: number, instance: string = `${name}-1`): Claim {
  return {
    name, instance: instance as Instance, incarnation: incarnation as Incarnation, state,
    address: { host: CLAIMED_HOST, port: 7390 }, metadata: undefined, tail: undefined,
  }
}

export function memberOf(name: string, state: Member['state'] = 'alive', instance: string = `${name}-1`): Member {
  return { name, instance, host: CLAIMED_HOST, port: 7390, address: `${CLAIMED_HOST}:7390`, metadata: null, state, incarnation: 1, startedAtMs: 1, returns: 0 }
}

interface FakeCluster extends WatchedCluster {
  state: string
  readonly shown: Map<string, Member>
  readonly protocol: { probes: number }
}

/** One life whose table tells what the history says. */
export class Writer {
  readonly life: LifeRecorder
  readonly cluster: FakeCluster
  running = true
  ended = false
  reachable = true
  /** Its clock runs so many times as fast as the world's. */
  pace = 1
  /** How long its clock has been stopped. */
  suspendedMs = 0
  readonly #entries = new Map<string, Entry>()
  readonly #history: History

  constructor(history: History, name: string, options: RecordedMember['options']) {
    this.#history = history
    const shown = new Map<string, Member>()
    const protocol = { probes: 0 }
    const self = { name, instance: `${name}-1` }
    this.cluster = {
      state: 'running', shown, protocol, self,
      get size() {
        return shown.size + 1
      },
      member: (other) => shown.get(other),
      members: () => [...shown.values()],
      stats: () => ({}),
    }
    const subject = { host: name, cluster: this.cluster, options, now: () => (history.nowMs - this.suspendedMs) * this.pace, running: () => this.running, ended: () => this.ended, reachable: () => this.reachable }
    this.life = new LifeRecorder(subject, history, history)
    this.life.counts(protocol)
  }

  holds(claim: Claim): this {
    const held = this.#entries.get(claim.name)
    const entry = held ?? new Entry(claim.name, 0, claim, this.life.now() as Instant)
    const before = held?.claim
    this.#entries.set(claim.name, entry)
    entry.claim = claim
    this.life.claimed(entry, before)
    return this
  }

  /** `refusedBy` testify that nothing is there. */
  judges(name: string, verdict: Verdict, refusedBy: readonly string[] = []): this {
    const entry = this.#entries.get(name) as Entry
    if (verdict === 'alive') entry.shown = entry.claim
    entry.verdict = verdict
    const now = this.life.now() as Instant
    const suspicion: Suspicion = {
      since: now, span: suspicionSpan(this.life.settings, this.life.size), accusers: [], refusedBy: new Set(refusedBy),
      ownProbeFailed: false, asked: false, askedAnew: false, deadline: now, overdue: false,
    }
    entry.suspicion = verdict === 'suspect' ? suspicion : undefined
    this.life.judged(entry)
    return this
  }

  /** Holds it alive, and shows it. */
  joins(name: string, incarnation: number, instance?: string): this {
    return this.holds(claimOf(name, 'alive', incarnation, instance)).judges(name, 'alive')
  }

  forgets(name: string): this {
    this.life.forgotten(this.#entries.get(name) as Entry)
    this.#entries.delete(name)
    return this
  }

  /** The event is told, and what users read is as it says unless `shows` says otherwise. */
  tells(event: MembershipKind, member: Member, reason?: LeaveReason, shows: Member | undefined = event === 'leave' ? undefined : member): this {
    if (shows === undefined) this.cluster.shown.delete(member.name)
    else this.cluster.shown.set(member.name, shows)
    this.life.emitted(event, member, reason)
    return this
  }

  sends(kind: MessageKind, bytes = 100, to?: Writer, datagram: Uint8Array = new Uint8Array(bytes)): this {
    if (kind === 'ping') this.life.lookForUnread(this.#history.faults.changedTo(this.life.host))
    this.#history.sent(this.life, { kind, bytes, datagram, to: to?.life })
    return this
  }
}

export class History implements CheckedWorld {
  nowMs = 0
  doing: CauseSource = STARTED
  loss: number | undefined = 0
  /** No address leads to anybody. */
  isLost = false
  readonly paths: Paths = new Paths()
  readonly faults: Faults = new Faults()
  /** What the checker said. */
  readonly found: string[] = []
  readonly waived: string[] = []
  readonly writers: Writer[] = []
  readonly #checker: Checker

  constructor(checker: Checker) {
    this.#checker = checker
  }

  get lives(): readonly WatchedLife[] {
    return this.writers.map(({ life }) => life)
  }

  get everyLife(): readonly WatchedLife[] {
    return this.lives
  }

  hostsBehind(): readonly string[] {
    return []
  }

  hostsAt(_from: WatchedLife, address: string): readonly string[] {
    const names = this.writers.map(({ life }) => life.host)
    return this.isLost ? [] : address === CLAIMED_HOST ? names : names.filter((name) => name === address)
  }

  sourceFor(): undefined {
    return undefined
  }

  lifeOf(instance: string): WatchedLife | undefined {
    return this.writers.find(({ cluster }) => cluster.self.instance === instance)?.life
  }

  member(name: string, options: RecordedMember['options'] = {}): Writer {
    const writer = new Writer(this, name, options)
    this.writers.push(writer)
    return writer
  }

  waive(checker: string): undefined {
    this.waived.push(checker)
  }

  wait(ms: number): void {
    this.nowMs += ms
  }

  changed(transition: Transition): void {
    this.#found(this.#checker.take?.(transition, this))
  }

  sent(life: WatchedLife, packet: SentPacket): void {
    this.#found(this.#checker.sent?.(life, packet, this))
  }

  said(life: WatchedLife, number: number): void {
    this.#checker.said?.(life, number, this)
  }

  told(life: WatchedLife, instance: string, number: number): void {
    this.#found(this.#checker.told?.(life, instance, number, this))
  }

  quiet(): void {
    this.#found(this.#checker.quiet?.(this))
  }

  /** Of a scenario whose faults were over at that time. */
  end(quietMs: number): void {
    this.#found(this.#checker.end?.(this, quietMs))
  }

  #found(broken: string | undefined): void {
    if (broken !== undefined) this.found.push(broken)
  }
}
