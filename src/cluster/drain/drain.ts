/**
 * The owner of a graceful leave, on the service's side: its phase, its deadline and its warning.
 *
 * A feature declares its kind of work, and gets a ticket that it keeps with that work in the registry (work.ts). The
 * ticket holds the stage that the table in stages.ts gives that kind in the present phase.
 *
 * | Phase       | Peers see | Waits for                                                                    |
 * |-------------|-----------|------------------------------------------------------------------------------|
 * | `fencing`   | `leaving` | each peer's fence, and the work that came before it                          |
 * | `finishing` | `leaving` | this member's calls and messages to itself                                   |
 * | `closing`   | `leaving` | each peer's last fence, the handlers that have begun, and their calls        |
 * | `departing` | `leave`   | the runtime's flush and announcement, and the handlers that have begun since |
 *
 * A member without handlers or open work begins at `departing`.
 *
 * Late messages reach their handlers while the drain has other work, so that a cache stays fresh for that work. `closing`
 * is the cutoff, after which none begins: it could no longer call or publish, and more may follow without end. A
 * `send()` must not be dropped, so the peers are told at the cutoff that it is refused from now on.
 *
 * Beside a hung handler, `closing` begins at the deadline, and waits only for the other handlers (overtime.ts).
 */
import { RollcallError } from '../../errors.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import type { Command, LeaveCommand } from '../../runtime/port.ts'
import { inStartContext, type Surroundings, type Timer } from '../../runtime/surroundings.ts'
import type { View } from '../view/view.ts'
import type { Warn } from '../client/warn.ts'
import { Deadline, DEPARTURE_MS, HANDLER_MS } from './deadline.ts'
import { Fences } from './fences.ts'
import { Overtime } from './overtime.ts'
import { AWAITED, type DrainPhase, STAGE, type Stage, stageOf, type WorkKind } from './stages.ts'
import type { Ticket } from './tickets.ts'
import { ANY_HANDLER, type Consumer, nameOf, Registry, type Work } from './work.ts'

/** No event says that a lease's job is no longer awaited. */
const RECHECK_MS = 1000
/** The runtime's deadline moves in steps of this time, so that not every call costs a command. */
const RUNTIME_STEP_MS = 100

const DROPPED = 'has dropped accepted messages that never reached their handler'
const LET_FINISH = 'let the leave finish, and do not await it in a handler that other messages wait for'
const NO_AWAIT = '; a handler must not await leave()'

interface DrainContext {
  readonly view: Pick<View<unknown>, 'self' | 'currentPeers'>
  readonly surroundings: Surroundings
  readonly unref: boolean
  readonly warn: Warn
}

/** What a leave needs of the rest of its cluster. */
export interface LeaveHost {
  /** Undefined for the default. */
  readonly timeoutMs: number | undefined
  /** `running` and `joining` are those of the lifecycle. No other member has work to finish. */
  readonly member: 'running' | 'joining' | 'other'
  /** Whether peers may hand the service work. */
  readonly hasHandler: boolean
  /** Whether a handler must learn of `leaving` while it can still act, even without peers. */
  readonly watchesSelf: boolean
  /** Whether anything reads what `send()` carries. */
  readsSends(): boolean
  /** Makes their `send()` to this member return false. Each answers with its last fence. */
  refuseSends(names: readonly string[]): void
  post(command: Command): void
  onDrain(): void
  onDepart(): void
  /** Keeps the member open after its announcement, while handlers run. */
  setWorking(isWorking: boolean): void
}

export class Drain {
  readonly #context: DrainContext
  readonly #work = new Registry()
  readonly #fences: Fences
  readonly #overtime: Overtime
  /** Bound: the service's own calls. */
  readonly #listeners = new Set<() => void>()
  #phase: DrainPhase = 'running'
  /** Both are undefined before leave(). */
  #host: LeaveHost | undefined
  #deadline: Deadline | undefined
  /** When the runtime ends the drain by itself, since a handler may block this thread. */
  #runtimeDeadline = Infinity
  #failure: RollcallError | undefined
  /** As the runtime knows it. */
  #isWorking = false
  #check: { readonly timer: Timer; readonly isSoon: boolean } | undefined

  constructor(context: DrainContext) {
    this.#context = context
    this.#fences = new Fences(context.surroundings)
    this.#overtime = new Overtime(context.surroundings, this.#work)
  }

  // For the features.

  get work(): Work {
    return this.#work
  }

  /** From leave() on, and after the cluster's end. */
  get hasBegun(): boolean {
    return this.#phase !== 'running'
  }

  /** Calls the listener when a leave begins, once `self.leaving` shows a drain. Returns how to take that back. */
  onLeave(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** For work of that kind that appears now. */
  ticket(kind: WorkKind): Ticket {
    return stageOf(kind, this.#phase)
  }

  /** For a message from that member that arrives now. */
  ticketOfMessage(from: string): Ticket {
    if (!this.hasBegun) return this.ticket('message')
    if (from === this.#context.view.self.name) return this.ticket('own-message')
    return this.ticket(this.#fences.hasFirst(from) ? 'fenced-message' : 'message')
  }

  /** The same for a peer's `send()`. It is late only from a peer that has not heeded the refusal in time. */
  ticketOfSend(from: string): Ticket {
    const ticket = this.ticketOfMessage(from)
    return this.isLate(ticket) && (this.isBeforeCutoff || this.#fences.lacksLast(from))
      ? this.ticket('fenced-send')
      : ticket
  }

  /** Afterwards this member's `send()` to itself returns false. */
  get isBeforeCutoff(): boolean {
    return !this.#hasFenced || this.#phase === 'finishing'
  }

  /** For a method's call that this member makes now. */
  ticketOfCall(): Ticket {
    return this.ticket(this.#hasFenced && this.#work.has(STAGE.begun) ? 'handler-call' : 'call')
  }

  /** Runs a handler as work of that kind. `consumer` is what a warning calls it. `start` must neither throw nor reject. */
  run(kind: WorkKind, consumer: string, start: () => Promise<unknown> | undefined): void {
    void this.#work.run({ consumer, ticket: this.ticket(kind), hasCalledLeave: false }, start)
  }

  /** Whether a message with that ticket begins only if {@link admitLate} agrees at its turn. */
  isLate(ticket: Ticket): boolean {
    return ticket === STAGE.late
  }

  /** Whether the sender of a message with that ticket knew of the leave. */
  isFenced(ticket: Ticket): boolean {
    return ticket >= STAGE.begun
  }

  /** Whether a late call that takes so long may begin. The first to find no other work passes the cutoff for all. */
  admitLate(durationMs: number = -Infinity): boolean {
    this.#passCutoff()
    return this.isBeforeCutoff && durationMs <= this.#workLeftMs
  }

  // For the intake.

  /** A message of that peer has arrived, or has reached its handler. */
  onProgress(name: string): void {
    if (this.hasBegun) this.#fences.onProgress(name)
  }

  onFence(name: string, isLast: boolean): void {
    this.#fences.onFence(name, isLast)
    // That peer may have removed this member meanwhile, and forgotten the refusal.
    if (!isLast && this.#phase === 'closing') this.#refuseSends([name])
    this.#work.changed()
  }

  /** `isRevealed`: the service now lists that peer. */
  onPeer({ type, claim }: PeerEvent, isRevealed: boolean): void {
    if (type === 'leave') this.#fences.forget(claim.name)
    else if (isRevealed && this.#phase === 'fencing') this.#fences.awaitFirst([claim.name])
    else if (isRevealed && this.#phase === 'closing') this.#refuseSends([claim.name])
    this.#work.changed()
  }

  // For the streams, at the end of a leave.

  /** Peers that were owed messages have prolonged the departure by so much. */
  onFlushed(waitedMs: number): void {
    this.#deadline?.onFlushed(waitedMs)
  }

  /** Accepted sends to that peer have never left, although it answers. Those already have a warning. */
  onUnsent(name: string): void {
    const dropped = `has dropped accepted sends to ${JSON.stringify(name)} that it had yet to transmit`
    const remedy = 'pass leave() a longer timeoutMs, or check the handler of that member and the path to it'
    this.#failure ??= this.#isWorkOverdue
      ? new RollcallError('ROLLCALL_TIMEOUT', `the leave has run out of time, and ${dropped}; ${remedy}`)
      : new RollcallError('ROLLCALL_STATE', `the cluster has closed during its leave, and ${dropped}; let it finish`)
  }

  // For the session.

  /** Whether any handler runs, or any message waits for one. After the end, these are the handlers of `close`. */
  get hasWork(): boolean {
    return this.#work.has(STAGE.late)
  }

  /** No handler runs any more, so a new request would be cut off by the end. A late handler undoes that while it runs. */
  get isSpent(): boolean {
    return this.#hasFenced && !this.hasWork
  }

  /** Whether handlers keep the member open after its announcement. */
  get isWorking(): boolean {
    return this.#isWorking
  }

  /** Until the deadline of the leave. */
  get leftMs(): number {
    return this.#deadline?.leftMs ?? Infinity
  }

  get isOverdue(): boolean {
    return this.#deadline?.hasPassed === true
  }

  /** Set at the end of a leave that has dropped accepted messages. */
  get failure(): RollcallError | undefined {
    return this.#failure
  }

  /** What warnings call the open work. */
  get consumers(): Iterable<string> {
    return this.#work.unfinished.keys()
  }

  /** The handler that is running has called leave(), and may await it. */
  onLeaveCalled(): void {
    this.#work.onLeaveCalled()
  }

  /** After the cluster's end, it only sets the deadline. */
  begin(host: LeaveHost): void {
    const { surroundings } = this.#context
    this.#host = host
    this.#deadline = new Deadline(surroundings, host.timeoutMs)
    if (this.#isOver) return
    if (this.#needsDrain(host)) {
      this.#phase = 'fencing'
      this.#fences.begin(this.#peers)
      host.onDrain()
      this.#postDrain(this.#workLeftMs)
      if (!this.#deadline.isFixed) this.#work.onFinished = this.#onFinished
      this.#overtime.onLeave()
    } else this.depart()
    if (!this.#isOver) this.#work.onChange = this.#onChange
    inStartContext(surroundings, () => {
      for (const listener of [...this.#listeners]) listener()
    })
    if (this.#phase !== 'departing' || this.#isWorking) this.#onChange()
  }

  /** Ends the drain, if there is one. */
  depart(): void {
    const [host, deadline] = [this.#host, this.#deadline]
    if (host === undefined || deadline === undefined || this.#phase === 'departing' || this.#isOver) return
    const hasDrained = this.hasBegun
    this.#extend()
    const leftMs = hasDrained ? Math.max(deadline.departureMs, deadline.leftMs) : deadline.timeoutMs
    this.#phase = 'departing'
    this.#fences.giveUp()
    if (hasDrained && this.#isWorkOverdue) this.#work.onOverdue()
    host.onDepart()
    this.#reportWork()
    host.post(leaveCommand(host, leftMs))
  }

  /** The cluster has ended. Warns of the work that the leave has cut. */
  end(): void {
    const wasLeaving = this.hasBegun
    this.#phase = 'over'
    this.#check?.timer.cancel()
    this.#work.onChange = this.#work.onFinished = undefined
    const unfinished = [...this.#work.unfinished].map(([consumer, count]) => `${consumer} (${count})`).join(', ')
    if (wasLeaving && this.#work.hasMessage) this.#fail(unfinished)
    else if (unfinished !== '' && this.#isWorkOverdue) this.warnOfCut(unfinished, undefined, NO_AWAIT)
  }

  /** Follows the end of the features. The handlers of `close` are added after this. */
  forgetWork(): void {
    this.#work.end()
  }

  /** After the end: resolves once {@link hasWork} is false. */
  idle(): Promise<void> {
    return new Promise((resolve) => (this.#work.onChange = () => this.hasWork || resolve()))
  }

  warnOfCut(what: string, remedy?: string, note?: string): void {
    this.#context.warn({ kind: 'leave-cut', about: what }, 'ROLLCALL_TIMEOUT', cutMessage(what, remedy, note))
  }

  /** It warns too, for a caller that ignores the promise. */
  #fail(unfinished: string): void {
    const [code, message] = this.#isWorkOverdue
      ? ([
          'ROLLCALL_TIMEOUT',
          cutMessage(`${unfinished || 'its handlers'}, and ${DROPPED}`, undefined, NO_AWAIT),
        ] as const)
      : (['ROLLCALL_STATE', `the cluster has closed during its leave, and ${DROPPED}; ${LET_FINISH}`] as const)
    this.#failure = new RollcallError(code, message)
    this.#context.warn({ kind: 'leave-cut' }, code, message)
  }

  get #isOver(): boolean {
    return this.#phase === 'over'
  }

  get #hasFenced(): boolean {
    return this.#phase !== 'running' && this.#phase !== 'fencing'
  }

  get #isDraining(): boolean {
    return AWAITED[this.#phase] !== undefined
  }

  /** Whether `closing` has nothing more to wait for. */
  get #hasClosed(): boolean {
    if (this.#phase !== 'closing' || this.#awaitsFences) return false
    return !(this.#overtime.hasBegun ? this.#overtime.hasJobs : this.#work.awaits(STAGE.begun))
  }

  get #mayNeedOvertime(): boolean {
    return this.#isDraining && this.#deadline?.isFixed === false && (this.isBeforeCutoff || this.#overtime.hasBegun)
  }

  /** The time that handlers still have. */
  get #workLeftMs(): number {
    return this.#deadline?.workLeftMs ?? Infinity
  }

  get #isWorkOverdue(): boolean {
    return this.#deadline?.isWorkOverdue === true
  }

  get #hasWorkInTime(): boolean {
    return !this.#isWorkOverdue && this.hasWork
  }

  get #peers(): readonly string[] {
    return [...this.#context.view.currentPeers().keys()]
  }

  get #awaitsFences(): boolean {
    return this.#context.surroundings.now() < this.#fences.awaitedUntil
  }

  /** Peers may have sent a running member work that has yet to arrive. */
  #needsDrain({ member, timeoutMs, hasHandler, watchesSelf }: LeaveHost): boolean {
    if (member === 'other' || timeoutMs === 0) return false
    if (this.#hasWorkInTime) return true
    const mayGetWork = hasHandler && this.#peers.length > 0
    return member === 'running' && (watchesSelf || mayGetWork || this.#work.awaits(STAGE.own))
  }

  /** Passes it unless the drain would go on without late messages. */
  #passCutoff(): void {
    if (!this.hasBegun || !this.isBeforeCutoff || this.#awaitsFences || this.#work.awaits(STAGE.own)) return
    this.#cutOff()
  }

  #cutOff(): void {
    this.#phase = 'closing'
    this.#fences.giveUp()
    this.#refuseSends(this.#peers)
  }

  #refuseSends(names: readonly string[]): void {
    if (this.#host?.readsSends() !== true) return
    this.#fences.awaitLast(names)
    this.#host.refuseSends(names)
  }

  #postDrain(forMs: number): void {
    const [host, deadline] = [this.#host as LeaveHost, this.#deadline as Deadline]
    this.#runtimeDeadline = this.#context.surroundings.now() + forMs
    host.post({ type: 'drain', forMs, leave: leaveCommand(host, deadline.departureMs) })
  }

  readonly #onFinished = (consumer: Consumer, stage: Stage): void => {
    const isAwaited = stage <= (AWAITED[this.#phase] ?? -1)
    if (isAwaited && !this.#overtime.hasBegun) this.#deadline?.onFinished(nameOf(consumer))
    if ((this.#mayNeedOvertime && this.#overtime.onFinished(consumer, stage)) || isAwaited) this.#delayRuntime()
  }

  /** A handler may have earned its time from now on. */
  #delayRuntime(): void {
    if (this.#runtimeDeadline < this.#context.surroundings.now() + HANDLER_MS)
      this.#postDrain(HANDLER_MS + RUNTIME_STEP_MS)
  }

  /** Messages that have not come as far as a handler's queue may be for any handler. */
  #extend(): void {
    if (!this.#isDraining || this.#overtime.hasBegun) return
    this.#deadline?.extend(() => {
      const busy = this.#work.busy(STAGE.begun)
      const names = new Set(busy.values().map((consumer) => (consumer === ANY_HANDLER ? consumer : nameOf(consumer))))
      return (name) => this.#awaitsFences || names.has(ANY_HANDLER) || names.has(name)
    })
  }

  /** Begins the overtime at the deadline, and then lets the deadline follow the healthy handlers. */
  #followOvertime(): void {
    const overtime = this.#overtime
    if (this.#mayNeedOvertime && overtime.observe()) this.#delayRuntime()
    if (this.#mayNeedOvertime && this.isBeforeCutoff && this.#isWorkOverdue) {
      const since = this.#context.surroundings.now() - HANDLER_MS
      if (overtime.begin(AWAITED[this.#phase] as Stage, since)) this.#cutOff()
    }
    if (!overtime.hasBegun || !(this.#isDraining || this.#isWorking)) return
    this.#deadline?.countFrom(overtime.progressAt(this.#awaitsFences))
    if (!this.#isDraining && this.#isWorkOverdue) this.#work.onOverdue()
  }

  /** New work counts at once. Its end counts in a later turn, so that what a handler's end sets off comes first. */
  readonly #onChange = (): void => {
    const { surroundings, unref } = this.#context
    if (this.#phase === 'departing' && !this.#isWorking) this.#reportWork()
    if (this.#check?.isSoon || this.#isOver) return
    this.#check?.timer.cancel()
    const timer = surroundings.immediate?.(this.#advance) ?? surroundings.timer(0, this.#advance, { unref })
    this.#check = { timer, isSoon: true }
  }

  readonly #advance = (): void => {
    const { surroundings, unref } = this.#context
    this.#check = undefined
    if (this.#phase === 'fencing' && !this.#awaitsFences && !this.#work.has(STAGE.accepted)) {
      this.#phase = 'finishing'
      this.#fences.giveUp()
    }
    this.#passCutoff()
    this.#extend()
    this.#followOvertime()
    if (this.#isDraining && (this.#isWorkOverdue || this.#hasClosed)) inStartContext(surroundings, () => this.depart())
    if (this.#phase === 'departing') this.#reportWork()
    if (this.#isOver || (this.#phase === 'departing' && !this.#isWorking) || this.#check !== undefined) return
    const dueMs = [RECHECK_MS, this.#fences.awaitedUntil - surroundings.now(), this.#workLeftMs].filter((ms) => ms > 0)
    this.#check = { timer: surroundings.timer(Math.min(...dueMs), this.#advance, { unref }), isSoon: false }
  }

  #reportWork(): void {
    if (this.#hasWorkInTime === this.#isWorking) return
    this.#isWorking = !this.#isWorking
    this.#host?.setWorking(this.#isWorking)
  }
}

function cutMessage(what: string, remedy: string = 'let it end sooner', note: string = ''): string {
  return `the leave has run out of time for ${what}; ${remedy}, or pass leave() a longer timeoutMs${note}`
}

function leaveCommand({ timeoutMs }: LeaveHost, longestMs: number): LeaveCommand {
  const renewedMs = timeoutMs === undefined ? HANDLER_MS + DEPARTURE_MS : undefined
  return { type: 'leave', timeoutMs: Math.min(longestMs, timeoutMs ?? DEPARTURE_MS), longestMs, renewedMs }
}
