/** The tasks of one name on this member. It outlasts its handle until they have stopped, and a new handle takes it over. */
import type { TasksContext } from './transport/client.ts'
import type { Delivery, Role, StatementEvent, TasksCommand } from './transport/commands.ts'
import type { TaskStats } from './transport/stats.ts'
import { inStartContext, type Timer } from '../../runtime/surroundings.ts'
import type { Settings } from './arguments.ts'
import type { Directory, Place } from './calls.ts'
import { Claims } from './claims.ts'
import type { Id } from './keys.ts'
import { Peer } from './peer.ts'
import { Planner } from './planner.ts'
import { Reunions } from './reunions.ts'
import { Runner } from './runner.ts'
import { decodeStatement, encodeStatement, type Statement } from './statement.ts'
import type { Supervisor } from './supervisor.ts'
import type { TaskKey } from './types.ts'
import { WaitWarnings } from './wait-warnings.ts'

/** How long one turn of the event loop may compute, and then as long call tasks. */
const SLICE_MS = 10
/** What a start or an abort sets off runs after the slice, so their number is limited too. */
const TASKS_PER_SLICE = 256

/** What the names of one member share. */
export interface Shared {
  readonly context: TasksContext
  readonly hasMetAll: boolean
  readonly isLeaving: boolean
  /** Until then, a member that leaves still follows the hosts. */
  readonly hasEnded: boolean
  nextSerial(): number
  /** It has neither a handle nor a task. */
  onUnused(name: string): void
}

export class Group implements Directory {
  /** Those of its open handle. */
  settings: Settings | undefined
  readonly #name: string
  readonly #shared: Shared
  /** Key: listing. Bound: the members. */
  readonly #peers = new Map<number, Peer>()
  readonly #runner: Runner
  readonly #claims: Claims
  readonly #planner: Planner
  readonly #reunions: Reunions
  readonly #warnings: WaitWarnings
  #role: Role = 'closed'
  #nextStep: Timer | undefined

  constructor(name: string, shared: Shared) {
    const { context } = shared
    const nextSerial = (): number => shared.nextSerial()
    const wake = (): void => this.wake()
    const runner = new Runner({
      ...context,
      name,
      onQueued: wake,
      onFailed: (id, count) => this.#planner.loans.onFailed(id, count),
      onStopped: (id) => this.#onStopped(id),
    })
    const parts = { ...context, name, self: context.view.self.name, peers: this.#peers, runner, nextSerial }
    const claims = new Claims(parts)
    const planner = new Planner({ ...parts, claims, wake, hasMetAll: () => shared.hasMetAll })
    this.#name = name
    this.#shared = shared
    this.#runner = runner
    this.#claims = claims
    this.#planner = planner
    this.#reunions = new Reunions({ ...parts, claims, planner })
    this.#warnings = new WaitWarnings({ ...parts, claims, planner })
  }

  get stats(): TaskStats {
    const [runner, claims, planner] = [this.#runner, this.#claims, this.#planner]
    const lent = planner.loans.lent
      .values()
      .reduce((count, id) => count + Number(!runner.holds(id) && !claims.has(id)), 0)
    const waiting = planner.unassigned + claims.waiting.size + runner.waiting + lent
    return { running: runner.counts.running, waiting, restarts: runner.counts.restarts }
  }

  runningOf(settings: Settings): readonly TaskKey[] {
    return this.#runner.runningOf(settings)
  }

  open(settings: Settings): void {
    this.settings = settings
    this.#planner.minHosts = settings.minHosts
    this.#planner.weight = settings.weight
    this.updateRole()
  }

  set(keys: readonly TaskKey[]): void {
    if (this.#shared.isLeaving) return
    const { minHosts } = this.#planner
    this.#shared.context.surroundings.onTask?.({ type: 'set', name: this.#name, keys, minHosts })
    this.#planner.set(keys)
    this.updateRole()
  }

  ownerOf(key: TaskKey): string | undefined {
    return this.#ownerOf(this.#planner.idOf(key))
  }

  locate(key: string): Place {
    const id = this.#planner.idOf(key)
    if (this.#runner.runs(id)) return { type: 'host', name: this.#shared.context.view.self.name }
    const peers = [...this.#peers.values()]
    // This member claims the key, and that peer has yet to give it up.
    const holder = peers.find(({ refused }) => refused.has(id))
    if (holder !== undefined) return { type: 'host', name: holder.name }
    const owner = this.#ownerOf(id)
    if (owner !== undefined)
      return { type: peers.some(({ name, isOld }) => isOld && name === owner) ? 'old-host' : 'host', name: owner }
    const hasHeardAll = this.#role !== 'closed' && this.#shared.hasMetAll && peers.every(({ isKnown }) => isKnown)
    return { type: hasHeardAll && this.#planner.hostCount >= this.#planner.minHosts ? 'unset' : 'unknown' }
  }

  supervisorOf(key: string): Supervisor | undefined {
    return this.#runner.supervisorOf(this.#planner.idOf(key), key)
  }

  close(): Promise<void> {
    const stopped = this.#runner.stopped()
    this.settings = undefined
    this.stop(false)
    return stopped
  }

  /** Gives up all keys. `atOnce`: no further turn may follow. */
  stop(atOnce: boolean): void {
    this.#shared.context.surroundings.onTask?.({ type: 'close', name: this.#name })
    this.#runner.stopAll(atOnce)
    this.#planner.clear()
    this.#warnings.update()
    this.updateRole()
    // First, so that the new owners ask the other hosts while these tasks stop.
    if (this.#role === 'host') this.#sendDue(0, () => true)
    this.#flush(atOnce)
  }

  onJoin(listing: number, name: string): void {
    const peer = new Peer(listing, name, this.#shared.nextSerial())
    this.#reunions.onJoin(peer)
    this.#peers.set(listing, peer)
    this.wake()
  }

  onLeave(listing: number): void {
    this.#reunions.onLeave(this.#peers.get(listing) as Peer)
    this.#peers.delete(listing)
    this.wake()
  }

  onAbsence(): void {
    this.#reunions.onAbsence()
  }

  onStatement(event: StatementEvent): void {
    const peer = this.#peers.get(event.listing)
    if (peer === undefined) return
    if (event.type === 'delivered') this.#onDelivered(peer, event.serial, event.idleAt)
    else this.#read(peer, event.serial, decodeStatement(event.bytes))
    this.wake()
  }

  /** All that happens in this turn is handled in one step. */
  wake(): void {
    const { surroundings, unref } = this.#shared.context
    if (this.#role === 'closed' || this.#nextStep !== undefined) return
    const step = (): void => inStartContext(surroundings, () => this.#step())
    this.#nextStep = surroundings.immediate?.(step) ?? surroundings.timer(0, step, { unref })
  }

  updateRole(): void {
    const before = this.#role
    const role = (this.#role = this.#wantedRole)
    if (role !== before) {
      // Two members that become hosts together must not rely on having seen each other idle.
      if (role === 'host') for (const peer of this.#peers.values()) peer.askAgain(this.#shared.nextSerial())
      // These do not wait for earlier statements, since the member may be about to end.
      const told = before === 'host' ? [...this.#peers.values()].filter(({ session }) => session !== undefined) : []
      const last = told.map((peer) => this.#write(peer, 0))
      this.#post({ type: 'role', name: this.#name, serial: this.#shared.nextSerial(), role, last })
    }
    if (role === 'closed' && this.settings === undefined) this.#shared.onUnused(this.#name)
    this.wake()
  }

  get #wantedRole(): Role {
    const { context, hasEnded } = this.#shared
    if (this.#runner.size > 0) return 'host'
    if (this.settings === undefined || hasEnded || !context.lifecycle.hasStarted) return 'closed'
    return this.#planner.hasKeys ? 'host' : 'watcher'
  }

  #ownerOf(id: Id): string | undefined {
    const planner = this.#planner
    if (this.#role === 'closed') return undefined
    if (planner.begin(this.#slice())) this.wake()
    // A step is due whenever the planner may be behind.
    if (this.#nextStep !== undefined && planner.ownerOf(id) === undefined) planner.advance(() => true)
    return planner.ownerOf(id)
  }

  #step(): void {
    this.#nextStep = undefined
    if (this.#role === 'closed') return
    const hasTime = this.#slice()
    if (!this.#planner.advance(hasTime)) this.wake()
    const answeredByAll = this.#shared.hasMetAll ? this.#claims.answeredByAll : 0
    // Each start wakes the group again, so the rest follows.
    for (const id of this.#claims.takeConfirmed(answeredByAll, TASKS_PER_SLICE))
      this.#runner.start(id, this.#planner.keysOf(id), this.settings as Settings)
    // Peers would take it for a member without keys, and claim its share.
    if (!this.#planner.isPreparing) this.#sendDue(answeredByAll, hasTime)
    this.#warnings.update()
    this.#flush(false)
  }

  #sendDue(answeredByAll: number, hasTime: () => boolean): void {
    const due = [...this.#peers.values()].filter(
      (peer) => peer.sending === undefined && (peer.isDue || this.#claims.hasNewsFor(peer, answeredByAll)),
    )
    for (const [index, peer] of due.entries()) {
      if (index > 0 && !hasTime()) return this.wake()
      this.#post({ type: 'send', name: this.#name, ...this.#write(peer, answeredByAll) })
    }
  }

  #write(peer: Peer, answeredByAll: number): Delivery {
    const serial = this.#shared.nextSerial()
    const bytes = encodeStatement({
      session: peer.ownSession,
      isHost: this.#role === 'host',
      ...this.#planner.write(peer),
      ...this.#claims.write(peer, serial, answeredByAll),
    })
    peer.isDue = false
    peer.sending = serial
    return { listing: peer.listing, serial, bytes }
  }

  #read(peer: Peer, serial: number, statement: Statement | undefined): void {
    if (statement === undefined || (statement.isHost && serial < peer.idleAt)) return
    const { session, isHost, answered } = statement
    if (session !== peer.session) {
      this.#reunions.onSession(peer, statement)
      peer.onSession(session, this.#shared.nextSerial())
    } else if (isHost && peer.isIdle) peer.askAgain(this.#shared.nextSerial())
    this.#planner.read(peer, statement)
    this.#reunions.compare(peer, statement)
    this.#claims.read(peer, statement)
    if (isHost) peer.hostAt = serial
    // A statement that answers nothing may be older than this member's question.
    else if (answered >= peer.validFrom) peer.onIdle()
    else peer.isDue ||= !peer.isIdle
  }

  #onDelivered(peer: Peer, serial: number, idleAt: number | undefined): void {
    // The layer may have replaced that statement by an empty one.
    if (serial >= (peer.sending ?? 0)) peer.sending = undefined
    if (idleAt === undefined || idleAt < peer.hostAt || serial < peer.validFrom) return
    peer.idleAt = idleAt
    peer.onIdle()
  }

  #onStopped(id: Id): void {
    this.#claims.onStopped(id)
    this.updateRole()
  }

  #flush(atOnce: boolean): void {
    const hasTime = this.#slice()
    this.#runner.flush((done) => atOnce || (done < TASKS_PER_SLICE && hasTime()))
  }

  #slice(): () => boolean {
    const { surroundings } = this.#shared.context
    const until = surroundings.now() + SLICE_MS
    return () => surroundings.now() < until
  }

  #post(command: TasksCommand): void {
    const { lifecycle, post } = this.#shared.context
    if (lifecycle.state !== 'closed') post(command)
  }
}
